import Harness
import Judging
import Operations
import Testing

@testable import Diagnosis
@testable import Exploration

/// Crashes are named, grouped by cause, and matched against the track record.
@Suite struct TriageTests {
  private func report(
    _ error: String, of process: String = "ra_server_proc", queue: String = "a", node: UInt32 = 1,
    second: Int = 10
  ) throws -> CrashReport {
    let detail =
      "crash-report: 2026-01-01 10:00:\(second).5+00:00 [error] <0.7.0> crasher: "
      + "initial call: \(process):init/1 registered_name: '%2F_stoat.\(queue)' exception " + error
    return try #require(
      CrashReport(
        BrokerEvent(kind: .logged, node: NodeID(node), detail: detail),
        queues: ["stoat.a", "stoat.b"]))
  }

  private func finding(
    _ guarantee: String = "clean-logs", at site: String? = nil, in type: QueueKind? = .quorum
  ) -> TrialFinding {
    TrialFinding(
      FindingSignature(queueType: type, guarantee: guarantee, crashSite: site), detail: "")
  }

  @Test(arguments: [
    (
      "error: bad key: 7 in function  maps:get/2 … in call from rabbit_fifo:apply/3 (a.erl)",
      "rabbit_fifo:apply/3", "bad key: 7"
    ),
    (
      "exit: {{badmatch,-1}, [{lists,foldl,3, [{file,\"a\"}]}, {gm,leave,2, [{file,\"b\"}]}]}",
      "gm:leave/2", "{badmatch,-1}"
    ),
    (
      "error: no function clause matching ra_log:read(1,2) in function  ra_server:go/1",
      "ra_log:read", "function_clause"
    ),
    (
      "error: {bad_return,{wait,#{a => 1, … in function  gen_statem:loop/11", "ra_server_proc",
      "{bad_return,{wait,#{_}}}"
    ),
    (
      "exit: {{badkey,3}, [{erlang,map_get, [3, #{4 => … {rabbit_variable_queue,ack,2, … in "
        + "function  gen_server2:terminate/3", "rabbit_variable_queue:ack/2", "{badkey,3}"
    ),
    ("exit: {a,b,c,d,{e}} in function  ra:go/1", "ra:go/1", "{a,b,c,_}"),
  ])
  func aCrashIsNamedByItsInnermostBrokerFrame(error: String, frame: String, reason: String) throws {
    let crash = try report(error)
    #expect(crash.frame == frame)
    #expect(crash.reason == reason)
  }

  @Test(arguments: [
    ("exit: {{badmatch,true}, [{a,init,1, [{file,\"a\"}]}]}", true),
    ("error: no match of right hand side value true in function  a:init/1", true),
    ("error: badarith in function  a:init/1 trap_exit: true", false),
  ])
  func aReasonEndsAtItsStackTrace(error: String, isFound: Bool) throws {
    #expect(try report(error).hasInReason("true") == isFound)
  }

  @Test func allFramesOfTheBrokerAreKept() throws {
    let crash = try report(
      "error: x in function  maps:get/2 in call from ra_log:a/1 in call from ra_server:b/2")
    #expect(crash.frames == ["ra_log:a/1", "ra_server:b/2"])
  }

  @Test func aCrashOfAChurnedQueueConcernsItsGroup() throws {
    let crash = try report("error: x in function  ra:a/1", queue: "b.churn.n2.4")
    #expect(["stoat.a", "stoat.b"].filter(crash.concerns) == ["stoat.b"])
    #expect(crash.quotedQueue == "'stoat.b.churn.n2.4'")
  }

  @Test(
    arguments: [
      ("ra_server_proc", "a", 2, 11, 1), ("ra_server_proc", "b", 1, 11, 2),
      ("ra_server_proc", "a", 1, 30, 2),
      ("ra_log_wal", "b", 1, 11, 1), ("ra_log_wal", "b", 2, 11, 2),
    ] as [(String, String, UInt32, Int, Int)])
  func onlyADependentCrashJustAfterAnotherJoinsIt(
    process: String, queue: String, node: UInt32, second: Int, count: Int
  ) throws {
    let reports = try [
      report("error: x in function  ra:a/1", of: process),
      report("error: y in function  ra:b/1", queue: queue, node: node, second: second),
    ]
    let grouped = Triage.grouping([finding(at: "ra:b/1"), finding(at: "ra:a/1")], by: reports)
    #expect(grouped.count == count && grouped.last?.signature.crashSite == "ra:a/1")
    #expect(grouped.flatMap(\.signatures).count == 2)
    // A loss is never hidden behind another crash.
    #expect(
      Triage.grouping([finding("at-least-once", at: "ra:b/1"), finding(at: "ra:a/1")], by: reports)
        .count == 2)
  }

  @Test func aChannelThatExitsWithItsQueuesErrorIsTheSameFinding() throws {
    let (queue, channel) = (finding(at: "ra:caller/5"), finding(at: "ra:tick", in: nil))
    let reports = try [
      report("error: no function clause matching ra:tick(a) in function  ra:caller/5"),
      report(
        "exit: {{{function_clause, [{ra,tick, [a], [{file,\"ra\"}]}]}, b}, c}", of: "rabbit_channel"
      ),
    ]
    #expect(reports.map(\.reason) == ["function_clause", "function_clause"])
    let grouped = Triage.grouping([channel, queue], by: reports)
    #expect(grouped.map(\.signature) == [queue.signature])
    let alone = [queue, channel].flatMap { Triage.grouping([$0], by: reports) }
    #expect(alone[1].repeats(alone[0]))
  }

  @Test(
    arguments: [
      (
        "4.0.5", [.nodeFailure, .leaderChange, .manyConsumers],
        ["many-consumers", "uncommitted-tail"]
      ),
      ("4.0.5", [.leaderChange], ["uncommitted-tail"]), ("4.0.5", [.nodeFailure], []),
      ("4.1.0", [.nodeFailure, .manyConsumers], ["many-consumers"]),
      ("4.1.1", [.nodeFailure, .manyConsumers], []),
    ] as [(String, [KnownBug.Condition], [String])])
  func aLossMatchesByVersionAndRun(version: String, met: [KnownBug.Condition], bugs: [String]) {
    let match = KnownMatch(finding("at-least-once"), version: version, holds: met.contains)
    #expect(match.bugs.map(\.scenario) == bugs + ["outdated-ack"])
    let untraced = KnownMatch(
      finding("at-least-once"), version: version, holds: met.contains,
      explains: { $0.signs.isEmpty })
    #expect(untraced.bugs.isEmpty && untraced.leads == match.bugs)
    #expect(
      match.text.contains("matches #13971, fixed in 4.1.1") == bugs.contains("many-consumers"))
    #expect(untraced.text.contains("no known match"))
  }

  @Test(arguments: [("delete_and_terminate", ["restart-during-delete"]), ("other", [])])
  func aCrashWithoutABrokerFrameMatchesByItsReason(value: String, bugs: [String]) throws {
    var found = finding(at: "gen_statem:loop/11")
    found.crash = try report("error: {bad_return,{\(value),a}} in function  gen_statem:loop/11")
    let match = KnownMatch(found, version: "4.3.6") { _ in true }
    #expect(match.bugs.map(\.scenario) == bugs)
  }

  @Test(arguments: [("einval", ["stream-stale-iterator"]), ("badarith", [])])
  func aKnownCrashSiteDoesNotCoverAnotherReason(reason: String, bugs: [String]) {
    let found = finding(at: "osiris_log:iter_read_ahead/7", in: nil)
    let match = KnownMatch(found, version: "4.3.6") { $0 == .crashReason(reason) }
    #expect(match.bugs.map(\.scenario) == bugs)
  }

  @Test func anotherReasonInTheSameFunctionIsAnotherFinding() throws {
    let found = try ["{badmatch,1}", "no match of right hand side value 2", "badarith"].flatMap {
      Triage.grouping([finding(at: "ra:a/1")], by: [try report("error: \($0) in function  ra:a/1")])
    }
    #expect(found.map { $0.repeats(found[0]) } == [true, true, false])
  }

  @Test func twoCallersOfALibraryFunctionAreTwoFindings() throws {
    let reports = try [("rabbit_fifo:apply/3", 10), ("ra_server:go/1", 40)].map {
      try report("error: bad key: 7 in function  maps:get/2 … in call from \($0)", second: $1)
    }
    let grouped = Triage.grouping([finding(at: "maps:get/2")], by: reports)
    #expect(grouped.map(\.crash?.frame) == ["rabbit_fifo:apply/3", "ra_server:go/1"])
  }

  @Test func aCrashOfTheLogDoesNotExplainOneOfTheStateMachine() throws {
    let log = try report("error: x in function  ra:a/1", of: "ra_log_wal")
    #expect(
      try !report("error: y in function  rabbit_fifo:apply/3", queue: "b", second: 11).follows(log))
  }

  @Test func aKnownBugDoesNotHideAnUnknownOneOrALoss() {
    func matched(_ others: [String], isKnown: Bool) -> TrialFinding {
      var found = finding("replicas-agree")
      found.others = others
      found.known = KnownMatch(
        found, version: "4.1.0", holds: { _ in true }, explains: { _ in isKnown })
      return found
    }
    let first = matched([], isKnown: true)
    let later = [first, matched([], isKnown: false), matched(["at-least-once"], isKnown: true)]
    #expect(later.map { $0.repeats(first) } == [true, false, false])
  }

  @Test func anotherStallIsNoReproduction() {
    var (starved, unconfirmed) = (finding("progress"), finding("progress"))
    (starved.stalls, unconfirmed.stalls) = ([.starvedConsumer], [.noConfirms])
    let count = VersionCount(
      version: "4.3.6", of: starved, in: [result(starved), result(unconfirmed)])
    #expect([count.reproductions, count.runs] == [1, 2])
  }

  @Test(arguments: [
    ("no-orphans", true), ("no-resurrection", false), ("no-internal-errors", false),
  ])
  func aKnownStallExplainsNoOtherViolation(other: String, isComplete: Bool) {
    var stall = finding("progress")
    (stall.others, stall.hasErrorWithoutCrash) = ([other], other == "no-internal-errors")
    let match = KnownMatch(stall, version: "4.3.6") {
      ![.fewMembers, .redeclares, .resubscriptions, .fault(.storm)].contains($0)
    } explains: {
      !$0.sharesViolations
    }
    #expect(match.isComplete == isComplete)
  }

  @Test func aKnownLossDoesNotExplainAStallBesideIt() {
    var loss = finding("at-least-once", in: .mirrored)
    #expect(KnownMatch(loss, version: "3.8.9") { _ in true }.isComplete)
    loss.others = ["eventual-drain"]
    let match = KnownMatch(loss, version: "3.8.9", holds: { _ in true }) {
      $0.scenario == "drain-master"
    }
    #expect(!match.isComplete)
  }

  @Test func aKnownCrashDoesNotExplainALossBesideIt() {
    let match = KnownMatch(finding("at-least-once", at: "ra_lib:unwrap/1"), version: "4.3.6") {
      ![.transactions, .redeclares, .resubscriptions, .fault(.storm)].contains($0)
    } explains: {
      !$0.sharesViolations
    }
    #expect(match.text.hasSuffix("at-least-once has no known match."))
  }

  @Test(arguments: QueueKind.allCases) func aRoutingBugMatchesAnyQueueType(kind: QueueKind) {
    let match = KnownMatch(finding("binding-routes", in: kind), version: "4.0.5") { $0 == .khepri }
    #expect(match.bugs.map(\.scenario) == ["sibling-unbind"])
  }

  @Test func aCrashMatchesOnlyByItsSite() {
    let sites = ["rabbit_channel:handle_deliver0/4", "rabbit_channel:other/1"]
    let bugs = sites.map { site in
      KnownMatch(finding(at: site, in: nil), version: "3.10.8") { _ in true }.bugs.map(\.scenario)
    }
    #expect(bugs == [["resubscribe"], []])
  }

  @Test(arguments: [
    ("{stop,normal,_}", "terminating-follower"), ("{keep_state,_,[]}", "terminating-follower"),
    ("{next_state,leader,_}", nil),
  ])
  func aTerminatingFollowerMatchesOnlyByTheResultsThatWereSeen(result: String, bug: String?) throws
  {
    let site = "ra_server_proc:terminating_follower/3"
    let crash = try report("error: no case clause matching \(result) in function  \(site)")
    let match = KnownMatch(finding(at: site), version: "4.3.6") { condition in
      if case .crashReason(let text) = condition { crash.hasInReason(text) } else { true }
    }
    #expect(match.bugs.map(\.scenario) == [bug].compactMap(\.self))
  }

  @Test(
    arguments: [
      "rabbit_mirror_queue_slave:init_it_in_mnesia/4", "rabbit_prequeue:init/2",
      "{duplicate_live_master,r1@n1}",
    ], [false, true])
  func aMirrorThatCannotStartMatchesOnlyAfterItsQueueRestarted(site: String, hasRestarted: Bool) {
    let crash = finding(at: site, in: .mirrored)
    let match = KnownMatch(crash, version: "3.13.7") { _ in
      true
    } explains: {
      hasRestarted && $0.signs == [.logged("Restarting crashed queue")]
    }
    #expect(match.bugs.map(\.scenario) == (hasRestarted ? ["restart-beside-mirror"] : []))
  }

  @Test(arguments: [false, true])
  func aMirrorThatIsDeeperThanItsLeaderMatchesOnlyWithPriorities(hasPriorities: Bool) {
    let crash = finding(at: "rabbit_mirror_queue_slave:set_delta/2", in: .mirrored)
    let match = KnownMatch(crash, version: "3.13.7") { $0 != .priorities || hasPriorities }
    #expect(match.isComplete == hasPriorities)
  }

  @Test func aSuspectedConsumerAlsoExplainsTheFailedDrainOfAQueueWithoutBehaviours() {
    let match = KnownMatch(finding("eventual-drain"), version: "4.3.6") {
      $0 == .nodeFailure
    } explains: {
      $0.signs == [.state(.suspectedConsumer)]
    }
    #expect(match.isComplete && match.causes.map(\.scenario) == ["leader-change-while-down"])
  }

  private func result(_ findings: TrialFinding...) -> DraftResult {
    var result = DraftResult()
    result.findings = findings
    return result
  }

  @Test func anInconclusiveRunDoesNotClearAVersion() {
    let results = [
      result(finding("at-least-once", at: "ra:a/1")), result(), DraftResult(error: "no boot"),
    ]
    let count = VersionCount(version: "4.2.5", of: finding("at-least-once"), in: results)
    #expect([count.reproductions, count.runs, count.inconclusive] == [1, 2, 1])
  }

  @Test func aRunThatSkippedAFaultDoesNotClearAVersion() {
    var (whole, partial) = (result(), result())
    (whole.injectedFaults, partial.injectedFaults) = (["kill", "isolate"], ["kill"])
    let count = VersionCount(
      version: "4.2.5", of: finding(), in: [whole, partial], faults: whole.injectedFaults)
    #expect(count.text == "0 of 1 run on 4.2.5 (1 more inconclusive: every isolate was skipped)")
  }

  @Test func aVersionThatNeverBootedHasNoCountOfCrashes() {
    var crash = finding(at: "ra:a/1")
    crash.crashIdentities = ["ra:a x"]
    let counts = [("4.0.5", result(crash)), ("4.2.5", DraftResult(error: "no boot"))].map {
      VersionCount(version: $0, of: crash, in: [$1])
    }
    #expect(
      VersionCount.comparingCrashes(counts) == ["The crash ra:a x occurred in 1 of 1 run on 4.0.5."]
    )
  }

  @Test func everyCrashIsComparedBetweenVersions() {
    var (original, other) = (finding(at: "ra:a/1"), finding(at: "ra:b/1"))
    (original.crashIdentities, other.crashIdentities) = (["ra:a x", "ra:c y"], ["ra:b z"])
    let count = VersionCount(
      version: "4.2.5", of: original, in: [result(original, other), result(other), result()])
    #expect(count.crashes == ["ra:a x": 1, "ra:c y": 1, "ra:b z": 2])
    #expect(VersionCount.comparingCrashes([count]).count == 3)
  }

  @Test func aCrashIsChosenBeforeTheLogViolationThatItCaused() throws {
    let run = result(finding(in: .stream), finding(at: "osiris_log:a/1", in: nil))
    #expect(try ShrinkTarget(choosing: nil, in: run).signature.crashSite == "osiris_log:a/1")
  }

  @Test func theLogOfASharedClusterBeginsWithTheRun() {
    let log = [
      "1970-01-01 00:00:01.000000+00:00 a", " b", "1970-01-01 00:00:03.000000+00:00 c", " d",
    ]
    #expect(LogFile.lines(log, since: 2_000_000_000) == Array(log[2...]))
    #expect(LogFile.lines(log, since: nil) == log)
  }

  @Test func shrinkingKeepsALossALoss() throws {
    var original = finding("replicas-agree", at: "ra:a/1")
    original.others = ["at-least-once", "flagged-redelivery"]
    let target = try ShrinkTarget(choosing: nil, in: result(original))
    #expect(
      target.isShown(by: result(finding("at-least-once"))) && target.isShown(by: result(original)))
    #expect(
      !target.isShown(
        by: result(finding("replicas-agree", at: "ra:a/1"), finding("flagged-redelivery"))))
  }

  private func crashes(_ reasons: [String]) throws -> DraftResult {
    var run = result()
    run.findings = Triage.grouping(
      [finding(at: "lists:a/1")],
      by: try reasons.map { try report("error: \($0) in function  lists:a/1") })
    return run
  }

  @Test(arguments: [(["badarith"], true), (["undef"], false), (["undef", "badarith"], true)])
  func shrinkingKeepsTheReasonOfACrash(reasons: [String], isShown: Bool) throws {
    let target = try ShrinkTarget(choosing: nil, in: crashes(["badarith"]))
    #expect(try target.isShown(by: crashes(reasons)) == isShown)
  }

  @Test func eachOfTwoCrashesAtOneSiteCanBeShrunk() throws {
    let reasons = ["{bad_return, {stop,1}}", "{bad_return, {wait,1}}"]
    let run = try crashes(reasons)
    let shown = try run.findings.map { found in
      let target = try ShrinkTarget(choosing: found.selector, in: run)
      return try reasons.filter { try target.isShown(by: crashes([$0])) }
    }
    #expect(shown == reasons.map { [$0] })
  }

  @Test func aLogExcerptEndsBeforeTheShutdown() {
    let log = [
      "stoat.a: leader in term 2", "stoat.b: leader", "stoat.a: leader in term 3",
      "SIGTERM received", "stoat.a: stops",
    ]
    #expect(LogExcerpt.relevant(in: log, queues: ["stoat.a"]) == [log[0]])
  }
}

extension KnownMatch {
  /// For a run that shows every sign.
  fileprivate init(_ finding: TrialFinding, version: String, holds: (KnownBug.Condition) -> Bool) {
    self.init(finding, version: version, holds: holds, explains: { _ in true })
  }
}
