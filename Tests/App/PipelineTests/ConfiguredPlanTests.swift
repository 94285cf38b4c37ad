import Harness
import Scenarios
import TestSupport
import Testing

@testable import Planning

@Suite struct ConfiguredPlanTests {
  private static func options(policy: String, workload: String = "queue") throws -> PlanOptions {
    let yaml = """
      name: own
      summary: No faults.
      workload: \(workload)
      policy: {max-length: 50}
      steps: []
      expect: quorum:valid
      """
    var options = try PlanOptions(Scenario(yaml: yaml, file: "own.yaml"))
    var given = ConfigurationChoice()
    given.policy = [ConfigurationChoice.Entry(policy)]
    try options.configure(given)
    return options
  }

  @Test func theStoredPlanOfAKnownBugNeedsEveryFault() throws {
    let text = try ProjectFiles.text("Tests/Fixtures/plan-known-bug.json")
    #expect(try TestPlan(running: text, file: "plan.json").needsEveryFault)
  }

  @Test func theReleasedFileOpensWhole() throws {
    let text = try ProjectFiles.text("Tests/Fixtures/plan-configured.json")
    let plan = try TestPlan(running: text, file: "plan.json")
    #expect(plan.cluster.partitionHandling == .pauseIfAllDown)
    #expect(plan.cluster.partitionHandlingProblem == nil)
    let configuration = plan.cluster.configuration
    #expect(configuration.settings.last == ConfSetting("consumer_timeout", "600000"))
    #expect(configuration.advanced.map(\.term) == ["false"])
    #expect(configuration.plugins == ["rabbitmq_consistent_hash_exchange"])
    #expect(configuration.omitted.map(\.key) == ["listeners.tcp.default"])
    #expect(plan.queues.map(\.mirroring.promoteOnShutdown) == [.always, nil])
    #expect(plan.queues[1].options.arguments["x-max-length"] == .integer(5_000))
    #expect(plan.queues[1].policy["message-ttl"] == .integer(600_000))
    #expect(plan.queues[1].operatorPolicy["max-length-bytes"] == .integer(100_000_000))
    #expect(plan.traffic.producers == 2 && plan.traffic.resendsUnconfirmed)
  }

  @Test func onlyADifferenceFromTheScenarioSuspendsItsExpectation() throws {
    #expect(try Self.options(policy: "max-length=50").changes == [])
    var options = try Self.options(policy: "max-length=51")
    options.changeTraffic { $0.traffic.isTransient = true }
    #expect(options.changes == ["queue settings", "traffic"])
  }

  @Test func omissionsOfQueuesDoNotAskForAnotherCluster() throws {
    let first = try Self.options(policy: "message-ttl=9000").plan().cluster
    let other = try Self.options(policy: "message-ttl=9000", workload: "dead-letter")
    let second = other.plan().cluster
    #expect(first.configuration.omitted != second.configuration.omitted)
    #expect(first.hasSameNodes(as: second))
  }

  @Test func noLimitDropsTheLock() throws {
    let options = try Self.options(policy: "message-ttl=10,max-length-bytes=1", workload: "lock")
    let plan = options.plan()
    #expect(plan.queues.allSatisfy { $0.policy.isEmpty })
    let keys = plan.cluster.configuration.omitted.map(\.key)
    #expect(keys == ["max-length", "max-length-bytes", "message-ttl"])
  }

  @Test func eachNoticeIsGivenOnce() throws {
    let plan = try Self.options(policy: "federation-upstream-set=all").plan()
    var notices = PlanNotices()
    let (first, second) = (notices.add(plan), notices.add(plan))
    #expect(first.first?.contains("federation-upstream-set") == true)
    #expect(Array(first.dropFirst()) == plan.allowances.map { "note: \($0)" })
    #expect(second == [])
  }
}
