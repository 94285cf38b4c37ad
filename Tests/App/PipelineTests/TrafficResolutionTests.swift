import Environment
import Harness
import Scenarios
import Testing

@testable import Planning
@testable import Program

/// How traffic choices become a plan.
@Suite struct TrafficResolutionTests {
  private func options(_ traffic: String, workload: String = "queue") throws -> PlanOptions {
    let text = """
      name: mine
      summary: A test.
      workload: \(workload)
      traffic: {\(traffic)}
      load: 60s
      steps: []
      """
    return try PlanOptions(Scenario(yaml: text, file: "mine.yaml"))
  }

  private static let rates: [(String, Int, Int64)] = [
    ("rate: 100", 3, 30_000_000), ("rate: 100/s", 5, 50_000_000), ("rate: 2.5", 1, 400_000_000),
    ("rate: 30/min", 1, 2_000_000_000), ("rate: 100, producers: 7", 3, 70_000_000),
    ("rate: 0", 3, 0), ("rate: unlimited", 3, 0),
  ]

  @Test(arguments: rates)
  func theRateIsSharedByTheFinalPublishers(traffic: String, nodes: Int, interval: Int64) throws {
    var chosen = try options(traffic)
    chosen.cluster.nodes = nodes
    #expect(chosen.plan().workload.settings["publish-interval-ns"] == interval)
    chosen.set(WorkloadSettings.Entry("publishers-per-node", 2))
    let factor: Int64 = chosen.traffic.producers == nil ? 2 : 1
    #expect(chosen.plan().workload.settings["publish-interval-ns"] == interval * factor)
  }

  private static let slowRuns: [(String, Int, Int, Int)] = [
    ("rate: 5", 30, 37, 75), ("rate: 5, producers: 30", 30, 37, 75), ("rate: 1", 60, 15, 15),
  ]

  @Test(arguments: slowRuns)
  func slowRunsCanReachTheirMinimum(traffic: String, load: Int, control: Int, run: Int) throws {
    let chosen = try options(traffic)
    #expect(chosen.controlPlan().load == .seconds(load))
    #expect(chosen.controlPlan().criteria.minimumConfirmed == control)
    #expect(chosen.plan().criteria.minimumConfirmed == run)
  }

  @Test func sizeAndPrefetchBecomeParameters() throws {
    let settings = try options("size: 100..4KiB, prefetch: 0").plan().workload.settings
    #expect(settings["payload-min-bytes"] == 100)
    #expect(settings["payload-max-bytes"] == 4_096)
    #expect(settings["prefetch"] == 0)
  }

  @Test func laterChoicesOverrideTheScenario() throws {
    var chosen = try options("rate: 10, prefetch: 9, consumers: 4, resend: true, transient: true")
    var choice = TrafficChoice()
    choice.parameters.rate = 300
    choice.resend = false
    try chosen.apply(choice)
    chosen.dropTraffic(overriddenBy: [ParameterChoice("consumers-per-node", "2")])
    let plan = chosen.plan()
    #expect(plan.workload.settings["publish-interval-ns"] == 10_000_000)
    #expect(plan.workload.settings["prefetch"] == 9)
    #expect(plan.traffic.consumers == nil)
    #expect(plan.traffic.isTransient && !plan.traffic.resendsUnconfirmed)
  }

  private static let refusals: [(String, String, String)] = [
    ("rate: 5", "lock", "no parameter publish-interval-ns"),
    ("prefetch: 5", "linearizable", "no parameter prefetch"),
    ("producers: 2", "lock", "fixed number"), ("auto-ack: true", "requeue", "auto-ack"),
    ("rate: 0.001, producers: 4", "queue", "choose another rate"),
    ("size: 16MiB", "queue", "4GiB"),
    ("prefetch: 5", "{name: queue, set: {prefetch: 6}}", "conflicts with traffic.prefetch"),
  ]

  @Test(arguments: refusals)
  func aScenarioIsBlamedForWhatCannotRun(traffic: String, workload: String, part: String) throws {
    let chosen = try options(traffic, workload: workload)
    let failure = try #require(throws: CommandFailure.self) { try chosen.checkFit() }
    #expect(failure.status == 65)
    #expect(failure.message.hasPrefix("mine.yaml:") && failure.message.contains(part))
  }

  @Test(arguments: [
    "rate: -1", "rate: fast", "rate: 1e3", "rate: 5/day", "size: 23", "size: 17MiB",
    "size: 200..100", "producers: 0", "consumers: 289", "prefetch: 10001",
  ])
  func invalidValuesAreRefused(traffic: String) {
    #expect(throws: (any Error).self) { try options(traffic) }
  }
}
