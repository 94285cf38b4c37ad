import Checkers
import Environment
import Harness
import Judging
import Operations
import Testing

@testable import Stories

/// The `step` lines of a trace: the rules that they name, their signs and their excerpts.
@Suite struct ReplicaStepTests {
  private static let repeatedEntries =
    "follower follower 2 9 2 4 append,n2,2,4,1,2,4 ack,n2,2,6,2 unwritten_ack"
  private static let newEntries =
    "follower follower 2 9 2 4 append,n2,2,7,2,2,4 ack,n2,2,9,2 unwritten_ack"
  private static let transfer = "leader await_condition 1 5 1 5 transfer,n2 - -"
  private static let preVote =
    "await_condition await_condition 2 5 1 5 pre_vote_request,n3,2,5,1 - -"
  private static let writerRestart = "follower follower 3 6 3 4 fault,,restart_writer,50,n1 - -"
  private static let resumption = "await_condition leader 2 5 1 5 timeout - unelected_leader"

  /// The steps are those of n1, 1 ms apart, with spaces for tabs and `-` for an empty field.
  private func traces(_ steps: [String]) -> ReplicaTraces {
    let own = steps.enumerated().map { "step 0 \($0 * 1_000) \($1) ." }
    return ReplicaTraces(of: Story.header.nodes) { Self.file(of: $0 == NodeID(1) ? own : []) }
  }

  private static func file(of lines: [String]) -> [UInt8] {
    let numbered = (["queue 0 / quorum"] + lines + ["end"]).enumerated().map { "\($0) \($1)\n" }
    let text = "stoat-trace 4\n" + numbered.joined()
    return Array(text.replacing(" -", with: " ").replacing(" ", with: "\t").utf8)
  }

  private func finding(_ steps: String...) throws -> Finding {
    var criteria = Story.criteria
    criteria.traces = traces(steps)
    var story = Story()
    story.drained()
    let report = CheckerSuite.check(
      story.history, criteria: criteria, checkers: [StateMachineSafety.self])
    return try #require(report.finding(.stateMachineSafety, of: QueueID(1)))
  }

  private func signs(_ steps: String...) throws -> StepSigns {
    try #require(TraceSigns.all(in: traces(steps), of: ["quorum"])["quorum"]).steps
  }

  /// The replica starts at 10 s, in this term. An operator's action takes 2 s.
  @Test(
    arguments: [
      (.delete, .ok, 9, 0, false), (.delete, .ok, 5, 0, true), (.delete, .ok, 11, 0, true),
      (.delete, .ok, 9, 1, true), (.purge, .info, 9, 0, true), (.declare, .info, 9, 0, false),
      (.declare, .ok, 9, 0, true),
    ] as [(OperatorAction, ChurnOperation.Stage, Int, Int, Bool)])
  func onlyADeleteInProgressMayEraseATerm(
    action: OperatorAction, outcome: ChurnOperation.Stage, second: Int, term: Int, isViolated: Bool
  ) {
    let start = "step 0 10000000 recovered follower \(term) 0 0 0 restart - forgotten_vote ."
    var criteria = Story.criteria
    criteria.traces = ReplicaTraces(of: Story.header.nodes) { _ in Self.file(of: [start]) }
    var story = Story()
    for (stage, seconds) in [(ChurnOperation.Stage.invoke, second), (outcome, 2)] {
      story.wait(.seconds(seconds))
      story.add(
        .broker(
          BrokerEvent(action, number: 0, stage: stage, removed: nil, on: NodeID(1), of: QueueID(1)))
      )
    }
    story.drained()
    let report = CheckerSuite.check(
      story.history, criteria: criteria, checkers: [StateMachineSafety.self])
    let judgement = report.finding(.stateMachineSafety, of: QueueID(1))?.judgement
    #expect((judgement == .violated) == isViolated)
  }

  @Test func eachBrokenRuleIsOneViolation() throws {
    let found = try finding(Self.repeatedEntries, Self.newEntries, Self.resumption)
    #expect(found.judgement == .violated)
    #expect(found.witnesses.map(\.raftFailure) == [.unwrittenAck, .unelectedLeader])
    #expect(try finding(Self.transfer).judgement != .violated)
  }

  @Test func onlyAnAckOfRepeatedEntriesIsTheKnownOne() throws {
    #expect(try signs(Self.repeatedEntries).known(withOutdatedAck: true) == [.unwrittenAck])
    #expect(try signs(Self.repeatedEntries, Self.newEntries).known(withOutdatedAck: true).isEmpty)
  }

  @Test func onlyAnUnverifiedAckAfterAWriteIsTheKnownOne() throws {
    let written = "follower follower 3 9 2 4 written ack,n2,3,9,2 unverified_ack"
    let answer = written.replacing("written", with: "append,n2,3,4,1,0,4")
    #expect(try signs(written).known(withOutdatedAck: true) == [.unverifiedAck])
    #expect(try signs(written, answer).known(withOutdatedAck: true).isEmpty)
  }

  @Test func onlyAFalseAckOfAnEarlierTermIsTheKnownOne() throws {
    let replaced = "follower follower 3 6 3 4 append,n2,3,6,3,0,4 ack,n2,3,9,2 false_ack"
    let invented = replaced.replacing("ack,n2,3,9,2", with: "ack,n2,3,9,3")
    #expect(try signs(replaced).known(withOutdatedAck: true) == [.falseAck])
    #expect(try signs(replaced, invented).known(withOutdatedAck: true).isEmpty)
  }

  @Test func withoutTheOutdatedAckOnlyTheEndOfAFlushIsAKnownFalseAck() throws {
    let flush = "await_condition await_condition 3 6 3 4 flushed,,3,9,2 - -"
    let ack = "follower follower 3 6 3 4 append,n2,3,6,3,0,4 ack,n2,3,9,2 false_ack"
    let other = ack.replacing("ack,n2,3,9,2", with: "ack,n2,3,8,2")
    #expect(try signs(flush, ack).known(withOutdatedAck: false) == [.falseAck])
    #expect(try signs(flush, ack).hasFlushedAck)
    #expect(try signs(flush, ack, other).known(withOutdatedAck: false).isEmpty)
    #expect(try signs(ack, flush).known(withOutdatedAck: false).isEmpty)
    #expect(try !signs(ack, flush).hasFlushedAck)
  }

  @Test func aWriterRestartCountsOnItsOwnNode() throws {
    let restart = Self.writerRestart
    #expect(try signs(restart).hasWriterRestart(on: NodeID(1)))
    #expect(try !signs(restart).hasWriterRestart(on: NodeID(2)))
    let crash = restart.replacing("restart_writer", with: "crash")
    #expect(try !signs(crash).hasWriterRestart(on: NodeID(1)))
  }

  /// n1 applies index 1 in each of these terms, and n2 in term 3.
  @Test(arguments: [([3, 2], true), ([2, 3], false), ([2], false), ([3, 3], false)])
  func aReplicaRevertsOnlyFromTheLaterEntryToTheEarlier(terms: [Int], isReverted: Bool) throws {
    let traces = ReplicaTraces(of: Story.header.nodes) { node in
      let entries = (node == NodeID(1) ? terms : [3]).map { "other 0 1 \($0) 0 \($0) 0 - {noop,8}" }
      return Self.file(of: entries)
    }
    let signs = try #require(TraceSigns.all(in: traces, of: ["quorum"])["quorum"])
    #expect(signs.revertedReplica == (isReverted ? NodeID(1) : nil))
  }

  /// Message 7 is enqueued at index 2 in term 3. n1's log has ended at this position before.
  @Test(
    arguments: [
      ("2 2", "{settle,1,[0]}", true), ("1 2", "{settle,1,[0]}", false),
      ("2 3", "{settle,1,[0]}", false), ("2 2", "{purge}", false),
    ])
  func anAckIsSuspectOnlyAtAnOverwrittenIndex(end: String, removal: String, isSuspect: Bool) throws
  {
    let entries = [
      "other 0 1 1 0 1 0 - {noop,8}", "enqueue 0 2 3 0 2 0 - 7", "other 0 3 3 0 3 0 - \(removal)",
      "other 0 4 3 0 4 0 2 {garbage_collection}",
    ]
    let traces = ReplicaTraces(of: Story.header.nodes) { node in
      let role = "raft 0 follower 0 3 - \(node == NodeID(1) ? end : "1 1") 1 1 0 n1,n2,n3 0 ."
      return Self.file(of: [role] + entries)
    }
    let signs = try #require(TraceSigns.all(in: traces, of: ["quorum"])["quorum"])
    let acks = signs.acksAtOverwrittenIndexes(of: [MessageID(client: ClientID(0), sequence: 7)])
    #expect(acks.map(\.node) == (isSuspect ? [NodeID(1)] : []))
  }

  @Test func onlyATermFromAPreVoteIsTheKnownSecondLeader() throws {
    #expect(
      try signs(Self.transfer, Self.preVote, Self.resumption).known(withOutdatedAck: true) == [
        .unelectedLeader
      ])
    let vote = Self.preVote.replacing("pre_vote_request", with: "vote_request")
    #expect(try signs(Self.transfer, vote, Self.resumption).known(withOutdatedAck: true).isEmpty)
  }

  @Test func aGapFollowsFromAPartialSnapshotOrFromAWriterRestart() throws {
    let gap = "recover recover 0 0 0 0 gap,,6 - -"
    let partial = gap.replacing(",6", with: ",6,partial")
    #expect(try signs(partial).hasInterruptedSnapshot)
    #expect(try !signs(Self.writerRestart, gap).hasInterruptedSnapshot)
    #expect(try signs(Self.writerRestart, gap).gapsAfterWriterRestarts == [6])
    #expect(try signs(Self.writerRestart, partial).gapsAfterWriterRestarts.isEmpty)
    #expect(try signs(gap, Self.writerRestart).gapsAfterWriterRestarts.isEmpty)
  }

  @Test func aStartFailsByTheWriterOnlyAfterItsRestart() throws {
    let (kill, start) = (
      "follower follower 3 6 3 4 killed - -", "recovered follower 3 6 3 4 restart - -"
    )
    let crash = "follower follower 3 6 3 4 crashed,,unwrap - -"
    #expect(try signs(Self.writerRestart, kill, crash).hasFailedStartAfterWriterRestart)
    #expect(try !signs(kill, crash, Self.writerRestart).hasFailedStartAfterWriterRestart)
    #expect(try !signs(Self.writerRestart, kill, start, crash).hasFailedStartAfterWriterRestart)
  }

  @Test func aMissingEntryIsKnownOnlyAfterAFailedWrite() throws {
    let write = "follower await_condition 3 6 3 4 append,n2,3,6,3,1,4 - -"
    let crash = "follower follower 3 9 3 9 crashed,,missing_key - -"
    #expect(try signs(Self.writerRestart, write, crash).hasCrashAfterFailedWrite)
    #expect(try signs(write, Self.writerRestart, crash).hasCrashAfterFailedWrite)
    #expect(try !signs(write, crash).hasCrashAfterFailedWrite)
    #expect(try !signs(Self.writerRestart, crash, write).hasCrashAfterFailedWrite)
    #expect(try !signs(Self.writerRestart, Self.transfer, crash).hasCrashAfterFailedWrite)
  }

  /// n1 has these steps, and applies this entry. The others apply index 2 in term 3.
  private func divergence(_ steps: [String], entry: String) throws -> TraceSigns {
    let traces = ReplicaTraces(of: Story.header.nodes) { node in
      let own = steps.enumerated().map { "step 0 \($0 * 1_000) \($1) ." } + [entry]
      return Self.file(of: node == NodeID(1) ? own : ["other 0 2 3 0 3 8 - {noop,8}"])
    }
    return try #require(TraceSigns.all(in: traces, of: ["quorum"])["quorum"])
  }

  @Test(
    arguments: [
      ("append,n2,3,1,1,4,1 -", true), ("append,n2,3,2,1,4,1 -", false),
      ("append,n2,3,1,1,4,1 reject,n2,3,1,1", false),
    ])
  func anOutdatedEntryNeedsAFailedWriteOfItsIndex(messages: String, isKnown: Bool) throws {
    let (write, old) = (
      "follower await_condition 3 6 2 1 \(messages) -", "other 0 2 2 0 2 0 - {purge}"
    )
    #expect(
      try divergence([Self.writerRestart, write], entry: old).divergesAtFailedWrite == isKnown)
    #expect(try !divergence([write], entry: old).divergesAtFailedWrite)
  }

  @Test(
    arguments: [
      (1, "3 0 3 9 - {noop,8}", true), (5, "3 0 3 9 - {noop,8}", false),
      (1, "2 0 2 8 - {purge}", false),
    ])
  func aGapExplainsOnlyLaterDifferencesOfState(gap: Int, entry: String, isKnown: Bool) throws {
    let steps = [Self.writerRestart, "recover recover 0 0 0 0 gap,,\(gap) - -"]
    #expect(try divergence(steps, entry: "other 0 2 \(entry)").divergesAfterGap == isKnown)
  }

  @Test(arguments: [("5 3 1", true), ("5 3 5", false), ("9 3 1", false), ("1 1 1", false)])
  func aTailCountsAsRestoredOnlyUpToTheInterruptedSnapshot(log: String, isKnown: Bool) throws {
    let steps = [
      "follower receive_snapshot 3 1 1 1 snapshot,n2,3,5,3 - -",
      "recovered follower 3 \(log) restart - -",
    ]
    let entry = "other 0 2 2 0 2 0 - {purge}"
    #expect(try divergence(steps, entry: entry).divergesAtPartialSnapshot == isKnown)
    #expect(try !divergence(steps.reversed(), entry: entry).divergesAtPartialSnapshot)
  }

  @Test(arguments: [
    ("1,partial", 5, true), ("1,partial", 0, false), ("1", 5, false), ("3,partial", 5, false),
  ])
  func aSnapshotsGapExplainsLaterStatesOnlyIfTheLogKeepsIt(gap: String, last: Int, isKnown: Bool)
    throws
  {
    let steps = [
      "recover recover 0 0 0 0 gap,,\(gap) - -", "recovered follower 3 \(last) 3 0 restart - -",
    ]
    let signs = try divergence(steps, entry: "other 0 2 3 0 3 9 - {noop,8}")
    #expect(signs.divergesAtPartialSnapshot == isKnown)
  }

  @Test(
    arguments: [
      ("nodedown nodeup down", true), ("nodedown down nodeup", false),
      ("nodedown down nodeup down", false), ("nodedown nodeup down nodeup", false),
      ("nodedown nodeup other down", false),
    ])
  func aDownIsLateOnlyDirectlyAfterItsNodesReconnection(order: String, isLate: Bool) throws {
    let commands = [
      "nodedown": "{nodedown,r2@n2}", "nodeup": "{nodeup,r2@n2}", "other": "{nodedown,r3@n3}",
      "down": "{down,<7.1.0>,noconnection}",
    ]
    let entries = order.split(separator: " ").enumerated().map { place, name in
      "other 0 \(place + 1) 1 0 1 0 - \(commands[String(name), default: ""])"
    }
    let traces = ReplicaTraces(of: Story.header.nodes) { _ in Self.file(of: entries) }
    let signs = try #require(TraceSigns.all(in: traces, of: ["quorum"])["quorum"])
    #expect(signs.nodesWithLateDowns(before: .never) == (isLate ? [NodeID(2)] : []))
  }

  @Test func aCheckpointIsBeyondTheLogOnlyAtAStartBeforeACrash() throws {
    let (short, whole) = (
      "recovered follower 1 2 1 13 restart - -", "recovered follower 1 13 1 13 restart - -"
    )
    let crash = "follower follower 1 2 1 13 crashed,,assert - -"
    #expect(try signs(short, crash).hasCheckpointBeyondLog)
    #expect(try !signs(whole, crash).hasCheckpointBeyondLog)
    #expect(try !signs(crash, short).hasCheckpointBeyondLog)
  }

  @Test func newsCountsAsIgnoredOnlyIfTheSameLeaderResumes() throws {
    let news = "await_condition await_condition 1 5 1 5 nodeup,n3 - -"
    let resumed = "await_condition leader 1 5 1 5 timeout - -"
    let elected = "candidate leader 3 5 1 5 vote,,3 - -"
    #expect(try signs(Self.transfer, news, resumed).ignored(.nodeup, before: .never) == [NodeID(3)])
    #expect(try signs(Self.transfer, news, resumed).ignored(.unsuspend, before: .never).isEmpty)
    #expect(try signs(Self.transfer, news, resumed, elected).ignored(.nodeup, before: .never) == [])
  }

  @Test func anExcerptEndsWithTheFirstBrokenStepAndSkipsRoutine() throws {
    let routine = Array(repeating: "leader leader 1 5 1 5 ack,n2,1,5,1 - -", count: 100)
    let election = "candidate leader 1 0 0 0 vote,,1 - -"
    let steps = [election] + routine + [Self.transfer, Self.preVote, Self.resumption] + routine
    let failure = (Story.header.queues[1], Instant.never)
    let excerpt = try #require(
      StepExcerpt.all(in: traces(steps), before: [failure], origin: 0).first)
    #expect(
      excerpt.value.steps.map(\.received.kind) == [
        .vote, .ack, .transfer, .preVoteRequest, .timeout,
      ])
  }
}
