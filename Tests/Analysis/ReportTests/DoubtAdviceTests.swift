import Environment
import Harness
import Operations
import Testing

@testable import Judging
@testable import Report

@Suite struct DoubtAdviceTests {
  private static let mirrorCrash =
    "crash-report: crasher: initial call: rabbit_prequeue:init/1 exception exit: {{badmatch,true},"
    + "[{rabbit_mirror_queue_slave,update_delta,2,[{file,\"x.erl\"}]}]}"

  /// The mirrored queue of the sample, on three hosts, with these events besides its own.
  private func result(isDrained: Bool, _ events: [(Double, BrokerEvent)] = []) -> CompareResult {
    var run = SampleResult.faulted
    var queue = SampleResult.quorum
    queue.description = SampleResult.mirrored.description
    queue.required = [.atLeastOnce]
    queue.findings = [
      SampleResult.finding(
        1, .atLeastOnce, isDrained ? .held : .unknown("the queue was not confirmed empty")),
      SampleResult.finding(1, .cleanLogs, .violated, violations: 1),
      SampleResult.finding(1, .exclusiveHold, .violated, violations: 1),
    ]
    run.queues = [queue]
    run.environment += (1...3).map {
      EnvironmentSetting("host of n\($0)", "mq\($0), 192.0.2.\($0), /d")
    }
    for (seconds, event) in events {
      run.timeline.observe(TimedEvent(at: SampleResult.at(seconds), .broker(event)))
    }
    return CompareResult(run: run)
  }

  @Test(arguments: [(90.0, true), (25, false), (60, false)])
  func onlyAFailureOutsideTheFaultsIsUnplanned(seconds: Double, isUnplanned: Bool) throws {
    let events = [BrokerEvent(kind: .nodeDown, node: NodeID(2)), BrokerEvent(kind: .partitioned)]
    let advice = try #require(DoubtAdvice(result(isDrained: false, events.map { (seconds, $0) })))
    #expect(
      (advice.cause.contains("host mq2") && advice.cause.contains("partition")) == isUnplanned)
    #expect(
      advice.step.contains("mq2") == isUnplanned
        && advice.cause.contains("at-least-once is unknown"))
  }

  @Test func aViolationOfTheSameQueueComesFirst() throws {
    var failed = result(isDrained: false)
    failed.run.queues[0].claimed = [.exclusiveHold]
    #expect(
      try #require(DoubtAdvice(failed)).cause.hasPrefix("The same queue violated exclusive-hold"))
  }

  @Test(arguments: [false, true])
  func aChannelsCrashIsBlamedOnlyIfTheQueueViolatedNothing(hasViolation: Bool) throws {
    let line =
      "crash-report: crasher: initial call: rabbit_channel:init/1 exception exit: {{badkey,1},"
      + "[{rabbit_channel,consumer_monitor,2,[{file,\"x.erl\"}]}]}"
    var open = result(isDrained: false, [(90, BrokerEvent(kind: .logged, detail: line))])
    if hasViolation { open.run.queues[0].claimed = [.exclusiveHold] }
    #expect(try #require(DoubtAdvice(open)).cause.contains("consumer_monitor") == !hasViolation)
  }

  @Test func aCrashIsNamedWithItsKnownSite() throws {
    let crash = BrokerEvent(kind: .logged, node: NodeID(3), detail: Self.mirrorCrash)
    let open = result(isDrained: false, [(50, crash)])
    let advice = try #require(DoubtAdvice(open))
    #expect(
      advice.cause.contains("update_delta/2 on n3 (host mq3)")
        && advice.cause.contains("It resembles"))
    #expect(RunReport(open).markdown.contains("Next step"))
    let headline = RunSummary(result(isDrained: true, [(50, crash)])).headline
    #expect(headline.hasPrefix("Mirrored queues lost none") && headline.contains("update_delta"))
  }

  @Test(arguments: [
    ("{badkey,<<\"a\">>}, [{erlang,map_get,[a],[]}, {rabbit_channel,consumer_monitor,2,", true),
    ("{other,<<\"a\">>}, [{rabbit_channel,consumer_monitor,2,", false),
  ])
  func aCrashResemblesOnlyABugWithItsReason(error: String, isKnown: Bool) throws {
    let line = "crash-report: crasher: initial call: rabbit_channel:init/1 exception exit: {"
    var run = result(isDrained: true, [(90, BrokerEvent(kind: .logged, detail: line + error))]).run
    run.identity.systemVersion = "3.13.7"
    let bugs = try #require(run.unexplainedCrashes.first).resembledBugs
    #expect(bugs.map { $0.contains("repeated-consume-ok") } == (isKnown ? [true] : []))
  }

  @Test(arguments: [
    ("inconsistent-database: running_partitioned_network", true),
    ("partition: Partial partition detected", true), ("global-hang: Global hang workaround", false),
    ("error: [error] a write failed", false), (mirrorCrash, false),
  ])
  func faultsExplainOnlyTheirNotices(line: String, isExplained: Bool) {
    let event = BrokerEvent(kind: .logged, node: NodeID(3), detail: line)
    #expect(result(isDrained: true, [(25, event)]).run.logsOnlyNotices == isExplained)
  }

  @Test(arguments: [
    RunWarning.Kind.historyWrite, .truncated, .shortLoad, .skippedStep, .hostFailure,
  ])
  func everySpoiledRunHasACauseAndAStep(kind: RunWarning.Kind) throws {
    var spoiled = result(isDrained: true)
    spoiled.run.warnings = [RunWarning(kind, "mq2 was away")]
    let advice = try #require(DoubtAdvice(spoiled))
    #expect(advice.cause.lowercased().contains("mq2 was away") && !advice.step.isEmpty)
  }

  @Test func aValidRunOpensWithWhatHeld() {
    let notice = BrokerEvent(
      kind: .logged, node: NodeID(1), detail: "inconsistent-database: Mnesia")
    let valid = result(isDrained: true, [(20, notice)])
    #expect(DoubtAdvice(valid) == nil)
    let text = TerminalSummary(valid, style: TerminalStyle(colour: false)).text
    #expect(RunSummary(valid).headline.hasPrefix("Mirrored queues lost none"))
    #expect(!text.contains("logged a crash") && !text.contains("Broker errors"))
  }
}
