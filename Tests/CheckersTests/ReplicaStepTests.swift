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
    let restart = "follower follower 3 6 3 4 fault,,restart_writer,50,n1 - -"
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

  @Test func aSnapshotCountsAsInterruptedUntilTheReplicaStarts() throws {
    let part = "follower receive_snapshot 2 5 1 5 snapshot,n2,2,90,2 - -"
    let kill = "receive_snapshot receive_snapshot 2 5 1 5 killed - -"
    let crash = "recover recover 0 0 0 0 crashed,,corrupt_log - -"
    let start = "recovered follower 2 5 1 5 restart - -"
    #expect(try signs(part, kill, crash).hasInterruptedSnapshot)
    #expect(try !signs(part, kill, crash, start).hasInterruptedSnapshot)
    #expect(try !signs(start, "follower follower 2 5 1 5 killed - -", crash).hasInterruptedSnapshot)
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
