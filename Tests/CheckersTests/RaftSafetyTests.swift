import Checkers
import Environment
import Harness
import Judging
import Operations
@testable import Stories
import Testing

@Suite struct RaftSafetyTests {
  private func traces(_ texts: [String]) -> ReplicaTraces {
    ReplicaTraces(of: Story.header.nodes) { Array(texts[Int($0.rawValue) - 1].utf8) }
  }

  /// The trace of a node, from lines with spaces for tabs and `-` for an empty field.
  private func trace(_ lines: String...) -> String { trace(lines) }

  private func trace(_ lines: [String]) -> String {
    let numbered = (["queue 0 / quorum"] + lines + ["end"]).enumerated().map { "\($0) \($1)\n" }
    return ("stoat-trace 2\n" + numbered.joined()).replacing(" -", with: " ").replacing(
      " ", with: "\t")
  }

  private func failures(_ texts: [String], corrupted: NodeID? = nil) throws -> Set<RaftFailure> {
    Set(try finding(texts, corrupted: corrupted).witnesses.compactMap(\.raftFailure))
  }

  private func finding(_ texts: [String], corrupted: NodeID? = nil) throws -> Finding {
    var criteria = Story.criteria
    criteria.traces = traces(texts)
    var story = Story()
    for stage in [FaultStage.began, .proved] {
      guard let corrupted else { break }
      story.add(
        .fault(
          FaultEvent(
            fault: FaultID(0), name: "corrupt-file", stage: stage, nodes: [corrupted], detail: "")))
    }
    story.drained()
    let report = CheckerSuite.check(
      story.history, criteria: criteria, checkers: [StateMachineSafety.self])
    return try #require(report.finding(.stateMachineSafety, of: QueueID(1)))
  }

  @Test func aCorrectGroupPassesWhereverItsTracesEnd() throws {
    for seed: UInt64 in 0..<200 {
      let group = TracedRaft(seed: seed, bug: nil)
      var random = SeededGenerator(seed: seed)
      let cut = group.traces.map { String($0.prefix(random.index(of: $0.utf8.count))) }
      #expect(group.broken == [])
      #expect(try failures(group.traces) == [] && failures(cut) == [], "seed \(seed)")
    }
  }

  @Test(arguments: TracedRaft.Bug.allCases)
  func itNamesTheRuleThatAGroupBroke(bug: TracedRaft.Bug) throws {
    var harmful = 0
    for seed: UInt64 in 0..<100 {
      let group = TracedRaft(seed: seed, bug: bug)
      let found = try failures(group.traces)
      if group.broken.isEmpty { continue }
      harmful += 1
      #expect(!found.isDisjoint(with: group.broken), "seed \(seed)")
      // Without voters, an old leader can also commit after its successor's election.
      #expect(bug == .electsAlone || found.isSubset(of: group.broken), "seed \(seed)")
    }
    #expect(harmful >= 10)
  }

  @Test(
    arguments: [
      ("hooks handle_leader,apply_to .", Verdict.invalid), ("hooks !process_pre_vote .", .invalid),
      ("hooks !handle_leader,apply_to .", .unknown), ("unread append_entries_reply .", .unknown),
    ])
  func aRuleWithoutItsHooksIsNotTested(line: String, expected: Verdict) throws {
    let leader = trace(line, "raft 0 commit 2 1 n1 0 0 5 4 0 n1,n2,n3 1,3,0,0 .")
      .replacing("!", with: "-").replacing("stoat-trace\t2", with: "stoat-trace\t3")
    #expect(try finding([leader, trace(), trace()]).judgement.verdict == expected)
  }

  @Test(arguments: [(1, false), (2, true)] as [(UInt32, Bool)])
  func onlyADamagedReplicaMayForgetItsTerm(corrupted: UInt32, isViolated: Bool) throws {
    let forgetful = trace(
      "raft 0 recover 1 0 - 0 0 0 0 0 n1,n2,n3 - .", "raft 0 follower 2 3 - 9 3 9 9 0 n1,n2,n3 - .",
      "raft 0 recover 3 1 - 4 1 0 0 0 n1,n2,n3 - .")
    let found = try failures([forgetful, trace(), trace()], corrupted: NodeID(corrupted))
    #expect(found == (isViolated ? [.forgottenVote] : []))
  }

  @Test func tracesWithoutElectionsProveNothing() throws {
    let node = trace("other 0 1 1 1 1 1 - {noop}")
    #expect(
      try finding([node, node, node]).judgement == .unknown("the traces lack elections or commits"))
  }

  /// The trace of another queue has every kind of event.
  @Test(arguments: ["none", "recover", "vote_request", "voted", "leader", "commit"])
  func eachQueueNeedsItsOwnEvents(missing: String) throws {
    let events = [
      "recover 1 0 - 0 0 0 0 0 n1,n2,n3 0", "vote_request 2 1 - 0 0 0 0 0 n1,n2,n3 n2,1,0,0",
      "voted 3 1 n2 0 0 0 0 0 n1,n2,n3 -", "leader 4 2 n1 0 0 0 0 0 n1,n2,n3 2,3",
      "commit 5 2 n1 0 0 1 0 0 n1,n2,n3 2,3,0,0",
    ]
    let entry = "other 0 1 2 1 1 1 - {noop}"
    let own = events.filter { !$0.hasPrefix(missing + " ") }.map { "raft 0 \($0) ." }
    let leader = trace(["queue 1 / other"] + events.map { "raft 1 \($0) ." } + own + [entry])
    let found = try finding([leader, trace(entry), trace(entry)]).judgement
    #expect(found == (missing == "none" ? .held : .unknown("the traces lack elections or commits")))
  }

  @Test func aQueueThatWasDeclaredAgainStillNeedsMajorities() throws {
    let leader = trace(
      "other 0 1 1 1 1 1 - {noop}", "raft 0 commit 8 1 n1 0 0 1 0 0 n1,n2,n3 1,3 .",
      "other 0 1 1 9 1 1 - {noop}")
    #expect(try failures([leader, trace(), trace()]) == [.minorityCommit])
  }

  @Test func sampledStatesThatDifferAreAViolation() throws {
    let nodes = [5, 5, 6].map {
      trace("other 0 1 1 1 1 0 - {noop}", "other 0 2 1 1 1 \($0) ? {settle}")
    }
    #expect(try finding(nodes).judgement == .violated)
  }

  @Test(arguments: [("n2", true), ("n1", false)])
  func aVoteThatAPreVoteReplacedShowsNoDurability(recovered: String, isShown: Bool) {
    let voter = trace(
      "raft 0 voted 1 2 n2 9 1 9 9 0 n1,n2,n3 - .",
      "raft 0 recover 2 2 \(recovered) 9 1 9 9 0 n1,n2,n3 - .")
    let found = TraceEvidence(traces([voter, trace(), trace()])).situations(of: "quorum")
    #expect((found[.durableVote] != nil) == isShown)
  }

  @Test(
    arguments: [
      ("recover 1 2 - 9 1 7 7 0 n1,n2,n3 4", [.snapshotRequeued]),
      ("recover 1 2 - 9 1 7 7 50 n1,n2,n3 0", [.snapshotUnacked]),
      ("recover 1 2 - 9 1 7 7 0 n1,n2,n3 -", []), ("follower 1 2 - 9 1 7 7 0 n1,n2,n3 4", []),
      ("commit 8 2 n1 0 0 9 8 0 n1,n2,n3 2,2,0,1", [.nonVoter]),
      ("commit 8 2 n1 0 0 9 8 0 n1,n2,n3 2,2,0,0", []),
    ] as [(String, [ReplicationRule])])
  func anEventExercisesARuleOnlyWithItsEvidence(event: String, rules: [ReplicationRule]) {
    let replica = trace("raft 0 \(event) .")
    let found = TraceEvidence(traces([replica, trace(), trace()])).situations(of: "quorum")
    #expect(Array(found.keys) == rules)
  }

  @Test(
    arguments: [
      ("1,3,1,0", [.outdatedAck]), ("1,2,0,1", [.minorityCommit]),
      ("1,3,1", [.outdatedAck]), ("1,3,0", [.minorityCommit]), ("1,5,1", [.minorityCommit]),
      ("2,3,1", []),
    ] as [(String, Set<RaftFailure>)])
  func anOutdatedAckIsNamedOnlyIfItMadeTheMajority(copies: String, found: Set<RaftFailure>) throws {
    let leader = trace("raft 0 commit 8 2 n1 0 0 9 8 0 n1,n2,n3 \(copies) .")
    #expect(try failures([leader, trace(), trace()]) == found)
  }

  @Test(arguments: [("n1,n2", false), ("n1", false), ("n1,n2,n3", true)])
  func aSnapshotBringsTheMembersOfItsIndexOrLater(members: String, isViolated: Bool) throws {
    let leader = trace(
      "other 0 7 1 1 1 1 - {members,[r1@n1,r2@n2]}", "other 0 8 1 1 1 1 - {members,[r1@n1]}",
      "other 0 9 2 1 1 1 - {members,[r1@n1,r2@n2,r3@n3]}")
    let follower = trace(
      "raft 0 receive_snapshot 1 1 - 3 1 3 3 0 n1,n2,n3 - .",
      "raft 0 follower 2 1 - 7 1 7 7 0 \(members) - .")
    #expect(try failures([leader, follower, trace()]) == (isViolated ? [.staleMembers] : []))
  }

  @Test(
    arguments: [(2, 3, []), (2, 2, [.doubleVote]), (1, 3, [.forgottenVote])]
      as [(Int, Int, Set<RaftFailure>)])
  func aVoteBelongsToOneCurrentTerm(asked: Int, led: Int, found: Set<RaftFailure>) throws {
    let voter = trace(
      "raft 0 vote_request 1 2 - 9 1 9 9 0 n1,n2,n3 n2,\(asked),9,1 .",
      "raft 0 voted 2 2 n2 9 1 9 9 0 n1,n2,n3 - .",
      "raft 0 leader 3 \(led) n1 9 1 9 9 0 n1,n2,n3 2,3 .")
    #expect(try failures([voter, trace(), trace()]) == found)
  }

  /// The damaged n1 votes in term 5.
  @Test(arguments: [(4, true), (5, false)])
  func damageExcusesOnlyElectionsFromItsFirstVote(term: Int, isViolated: Bool) throws {
    let start = "raft 0 recover 1 0 - 0 0 0 0 0 n1,n2,n3 - ."
    let damaged = trace(start, start, "raft 0 voted 2 5 n2 0 0 0 0 0 n1,n2,n3 - .")
    let leaders = ["n2", "n3"].map {
      trace("raft 0 leader 3 \(term) \($0) 9 1 9 9 0 n1,n2,n3 2,3 .")
    }
    #expect(
      try failures([damaged] + leaders, corrupted: NodeID(1)) == (isViolated ? [.twoLeaders] : []))
  }

  /// The only member is elected and adds another. It then waits in vain for a transfer.
  @Test(arguments: [(2, false), (3, true)])
  func aLeaderThatResumesItsTermNeedsNoVotes(term: Int, isViolated: Bool) throws {
    let leader = trace(
      "raft 0 leader 1 2 n1 9 1 9 9 0 n1 1,1 .", "raft 0 leader 2 \(term) n1 9 1 9 9 0 n1,n2 1,2 .")
    #expect(try failures([leader, trace(), trace()]).contains(.minorityElection) == isViolated)
  }

  @Test(arguments: [("1,1", false), ("1,2", true), ("2,3", false), ("2,4", true), ("3,5", false)])
  func aLeaderNeedsMoreThanHalfOfTheVotes(votes: String, isViolated: Bool) throws {
    let leader = trace("raft 0 leader 1 2 n1 9 1 9 9 0 n1,n2,n3 \(votes) .")
    #expect(try failures([leader, trace(), trace()]) == (isViolated ? [.minorityElection] : []))
  }

  @Test(arguments: ["recover", "recovered", "voted"]) func aLeaderKeepsItsOwnVote(event: String)
    throws
  {
    let leader = trace(
      "raft 0 follower 1 1 - 9 1 9 9 0 n1,n2,n3 - .",
      "raft 0 leader 1 2 n1 9 1 9 9 0 n1,n2,n3 2,3 .",
      "raft 0 \(event) 2 2 - 9 1 9 9 0 n1,n2,n3 - .")
    #expect(try failures([leader, trace(), trace()]) == [.forgottenVote])
  }

  /// The leader's term began after index 9.
  @Test(
    arguments: [
      (10, "4,1", false), (12, "12,2", false), (11, "12,2", true), (9, "4,1", true),
      (10, "12,1", false),
    ])
  func aChangeOfMembersWaitsForCommits(commit: Int, previous: String, isEarly: Bool) throws {
    let leader = trace(
      "raft 0 leader 1 2 n1 9 1 9 9 0 n1,n2,n3 2,3 .",
      "raft 0 change 2 2 n1 14 2 \(commit) \(commit) 0 n1,n2,n3 \(previous) .")
    #expect(try failures([leader, trace(), trace()]) == (isEarly ? [.earlyChange] : []))
  }

  @Test(arguments: ["n2,n3", "n1,n2,n3"]) func aLeaderHasTheMembersOfItsLog(members: String) throws
  {
    let leader = trace(
      "other 0 7 1 1 1 1 - {members,[r2@n2,r3@n3]}",
      "raft 0 leader 2 2 n2 7 1 7 7 0 \(members) - .",
      "other 0 8 2 1 1 1 - {noop}")
    #expect(
      try failures([trace(), leader, trace()]) == (members == "n2,n3" ? [] : [.staleMembers]))
  }

  /// The voter is in term 2, and has applied 8 of its 9 entries.
  @Test(
    arguments: [
      ("2,5,2", [.laggingCandidate]), ("2,8,2", []), ("2,12,1", [.longerOlderLog]), ("1,12,1", []),
      ("2,12,2", []),
    ] as [(String, [ReplicationRule])])
  func aCandidateExercisesARuleOnlyIfItsLogDecides(request: String, rules: [ReplicationRule]) {
    let voter = trace("raft 0 pre_vote_request 1 2 - 9 2 8 8 0 n1,n2,n3 n2,\(request) .")
    let found = TraceEvidence(traces([voter, trace(), trace()])).situations(of: "quorum")
    #expect(Array(found.keys) == rules)
  }

  @Test(
    arguments: [
      ("raft 0 crashed 1 2 - 9 2 8 8 0 n1,n2,n3 badmatch .", .crashedReplica),
      ("ignored 0 41 1 1 1 1 - 7", .missingResend), ("other 0 5 1 1 1 1 - {noop}", .stuckReplica),
      ("other 0 39 1 1 1 1 - {noop}", nil),
    ] as [(String, RaftFailure?)])
  func aDrainThatFailsGetsItsCause(line: String, cause: RaftFailure?) {
    let leader = trace("raft 0 leader 1 1 n1 0 0 0 0 0 n1,n2,n3 - .", "other 0 40 1 1 1 1 - {noop}")
    let finding = Finding(
      guarantee: .eventualDrain, queue: QueueID(1), judgement: .violated, violations: 1,
      witnesses: [Witness(from: .zero, to: .zero, text: "not drained")], exercises: [])
    var report = CheckerReport(findings: [finding], measures: [])
    TraceEvidence(traces([leader, trace(line), trace()])).explain(&report, of: Story.header.queues)
    #expect(report.findings[0].witnesses[0].raftFailure == cause)
  }

  /// The log ends at index 40, and n2 has applied it up to `applied`.
  @Test(
    arguments: [
      (5, 2, true, .invalid), (39, 2, true, .unknown), (5, 3, true, .unknown),
      (5, 2, false, .unknown),
    ] as [(Int, UInt32, Bool, Verdict)])
  func aDrainThatANodeCannotCountFailsIfItsReplicaIsStuck(
    applied: Int, uncounted: UInt32, isWell: Bool, expected: Verdict
  ) {
    let last = "other 0 40 1 1 1 1 - {noop}"
    var criteria = Story.criteria
    criteria.traces = traces([
      trace("raft 0 leader 1 1 n1 0 0 0 0 0 n1,n2,n3 - .", last),
      trace("other 0 \(applied) 1 1 1 1 - {noop}"), trace(last),
    ])
    let counts = Story.header.nodes.map { node in
      let count = node == NodeID(uncounted) ? nil : 0
      return QueueCount(seenBy: node, ready: count, unacknowledged: count)
    }
    let evidence = EmptinessEvidence(looks: 0, isOpen: true, isWell: isWell, queues: counts)
    var story = Story()
    story.wait(.seconds(20))
    story.add(
      .broker(BrokerEvent(kind: .undrained, queue: QueueID(1), evidence: .emptiness(evidence))))
    let report = CheckerSuite.check(
      story.history, criteria: criteria, checkers: [EventualDrain.self])
    #expect(report.finding(.eventualDrain, of: QueueID(1))?.judgement.verdict == expected)
  }

  @Test func aSampledStateDoesNotSayWhereAMessageWent() {
    let node = trace("enqueue 0 1 1 1 1 1 - 7", "other 0 2 1 1 1 1 ? {settle}")
    let locator = LossLocator(traces([node, node, node]))
    #expect(locator.locate([MessageID(rawValue: 7)], in: "quorum") == [nil])
  }

  @Test func aLaterLogDoesNotDenyAMessageThatAnEarlierOneMayHaveRemoved() {
    let node = trace(
      "enqueue 0 1 1 1 1 1 - 7", "other 0 2 1 1 1 1 ? {settle}", "other 0 1 1 9 1 1 - {noop}")
    let found = LossLocator(traces([node, node, node]))
      .locate([MessageID(rawValue: 7), MessageID(rawValue: 8)], in: "quorum")
    #expect(found == [nil, .neverApplied])
  }
}
