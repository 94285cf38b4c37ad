import Harness
import Operations
import Scenarios
import Testing

@testable import Execution
@testable import Planning
@testable import RunFiles
@testable import Judging

/// When the expectation of a scenario decides the exit code, and which runs are pooled.
@Suite struct ScenarioExpectationTests {
  /// A valid run of these options, or one in which the mirrored queue lost messages.
  private static func result(
    _ options: PlanOptions, lost: Int = 0, version: String = "3.10.8"
  ) -> CompareResult {
    let spec = RunSpec(options, withControl: false, system: SystemSpec(.rabbitmq))
    let queues = spec.plan.queues.map { queue -> QueueResult in
      let count = queue.kind == .mirrored ? lost : 0
      let finding = Finding(
        guarantee: .atLeastOnce, queue: queue.id, judgement: count > 0 ? .violated : .held,
        violations: count, witnesses: [])
      return QueueResult(
        description: queue.description, required: [.atLeastOnce], findings: [finding],
        measures: [
          Measure(.confirmed, queue: queue.id, .count(500)),
          Measure(.lost, queue: queue.id, .count(count)),
        ])
    }
    let identity = RunIdentity(
      name: spec.plan.name, seed: options.seed, systemName: "rabbitmq", systemVersion: version,
      directory: "", planDigest: "", startedAtUnixNanoseconds: 0, duration: .zero)
    let judgement = RunJudgement(
      queues: queues, schedule: PlannedSchedule(name: spec.plan.name, steps: []),
      timeline: RunTimeline())
    var result = CompareResult(
      run: RunResult(
        identity: identity, cluster: spec.plan.cluster, judgement: judgement, reproduce: ""))
    result.setOrigin(plan: spec.plan, control: nil, spec: spec)
    return result
  }

  private static func losing(
    _ change: (inout PlanOptions) -> Void = { _ in }
  ) throws -> PlanOptions {
    var options = try PlanOptions(ScenarioLibrary.losing)
    change(&options)
    return options
  }

  private static func own(at time: String = "2s", seed: UInt64 = 1) throws -> PlanOptions {
    let yaml = """
      name: own
      summary: Kill a node.
      steps:
        - {at: \(time), fault: kill, target: n1}
        - {after: 1s, fault: start, target: step 0}
      expect: mirrored:lost>0 control:valid
      """
    var options = try PlanOptions(Scenario(yaml: yaml, file: "own.yaml"))
    options.seed = seed
    return options
  }

  /// The exit codes of a run without a loss and of one with a loss.
  private static func codes(
    _ options: PlanOptions, on broker: SystemSpec.Broker = .rabbitmq, version: String = "3.10.8"
  ) throws -> [Int32] {
    let scenario = try #require(try ScenarioExpectation(options, on: SystemSpec(broker)))
    return [0, 9].map { lost -> Int32 in
      var result = Self.result(options, lost: lost, version: version)
      let decision = scenario.decide(result)
      #expect((decision.expectation == nil) == (decision.remark != nil))
      result.expectation = decision.expectation
      return RunRequest.Outcome(result: result, isExpectationExplicit: false).exitCode
    }
  }

  @Test func aLibraryScenarioAppliesUnderItsOwnSettings() throws {
    #expect(try Self.codes(Self.losing()) == [1, 0])
    #expect(try Self.codes(Self.losing { $0.seed = 77 }) == [1, 0])
    #expect(try Self.codes(Self.losing(), on: .attached) == [0, 1])
    let changes: [(inout PlanOptions) -> Void] = [
      { $0.cluster.partitionHandling = .pauseMinority }, { $0.cluster.nodes = 5 },
      { $0.mirroring.promoteOnFailure = .whenSynced }, { $0.load = .seconds(90) },
      { $0.set(WorkloadSettings.Entry("prefetch", 7)) },
    ]
    for change in changes {
      let codes = try Self.codes(Self.losing(change))
      #expect(codes == [0, 1])
    }
  }

  @Test func anotherReleaseOrFewerQueuesMayLoseButNeedNot() throws {
    #expect(try Self.codes(Self.losing(), version: "3.13.7") == [0, 0])
    #expect(try Self.codes(Self.losing { $0.kinds = [.mirrored] }) == [0, 0])
    #expect(try Self.codes(Self.losing { $0.kinds = [.plain] }) == [0, 0])
  }

  @Test func theEmbeddedBrokersMirroredQueuesMayLoseButNeedNot() throws {
    #expect(try Self.codes(Self.losing(), on: .embedded) == [0, 0])
    #expect(try Self.codes(Self.losing { $0.cluster.nodes = 5 }, on: .embedded) == [0, 1])
  }

  @Test func aUsersScenarioAppliesOnAnyBroker() throws {
    #expect(try Self.codes(Self.own(), on: .attached, version: "3.13.7") == [1, 0])
  }

  /// Without `hasDigest` the runs are those of releases that wrote no spec.json.
  private static func labels(_ all: [PlanOptions], hasDigest: Bool = true) -> [String] {
    let runs = all.map { options -> RunResult in
      var run = Self.result(options).run
      run.schedule = PlannedSchedule(options.plan().schedule)
      if !hasDigest { run.origin?.seedlessDigest = nil }
      return run
    }
    return ConfigurationIndex(runs).columns.map(\.label)
  }

  @Test(arguments: [true, false])
  func drawnTimesArePooledAndChosenSettingsAreNot(hasDigest: Bool) throws {
    var seeds: [PlanOptions] = []
    for seed in UInt64(1)...4 { seeds.append(try Self.losing { $0.seed = seed }) }
    #expect(Set(Self.labels(seeds, hasDigest: hasDigest)) == ["losing"])
    let synced = try Self.losing { $0.mirroring.promoteOnFailure = .whenSynced }
    #expect(
      Self.labels([seeds[1], synced], hasDigest: hasDigest) == [
        "losing (promote on failure always)", "losing (promote on failure when-synced)",
      ])
    let longer = try Self.losing { $0.load = .seconds(90) }
    #expect(
      Self.labels([seeds[1], seeds[2], longer], hasDigest: hasDigest) == [
        "losing (tail 12 s)", "losing (tail 12 s)", "losing (load 90 s)",
      ])
  }

  @Test func labelsNameTheConfigurationAndTrafficThatDiffer() throws {
    let beats = try ["10", "20"].map { value in
      try Self.losing { $0.cluster.configuration.settings = [ConfSetting("heartbeat", value)] }
    }
    #expect(Self.labels(beats) == ["losing (heartbeat 10)", "losing (heartbeat 20)"])
    let (standard, two) = (try Self.losing(), try Self.losing { $0.traffic.consumers = 2 })
    #expect(
      Self.labels([standard, two]) == ["losing (consumers default)", "losing (consumers 2)"])
  }

  @Test func aUsersScenarioDoesNotApplyToOtherTraffic() throws {
    var options = try Self.own()
    options.changeTraffic { $0.traffic.isTransient = true }
    #expect(try Self.codes(options) == [0, 1])
  }

  @Test func anEditedScenarioIsAnotherConfiguration() throws {
    let expected = ["own (steps at 2 s / 3 s)", "own (steps at 4 s / 5 s)"]
    let first = try Self.own()
    let (edited, reseeded) = (try Self.own(at: "4s"), try Self.own(at: "4s", seed: 2))
    #expect(Self.labels([first, reseeded]) == expected)
    #expect(Self.labels([first, edited], hasDigest: false) == expected)
  }
}
