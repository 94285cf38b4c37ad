package import Environment
package import Harness
package import Operations

/// What the steps of one queue in a storm show of the known bugs of Ra.
package struct StepSigns {
  private let steps: [ReplicaStep]
  /// The start of the history in Unix nanoseconds.
  private let origin: Int64

  init(_ steps: [ReplicaStep], origin: Int64) {
    self.steps = steps
    self.origin = origin
  }

  /// The rules that only known bugs have broken. `withOutdatedAck` says whether the version has
  /// that bug.
  package func known(withOutdatedAck: Bool) -> Set<RaftFailure> {
    let signs: [(RaftFailure, (ReplicaStep) -> Bool)] = [
      (.unwrittenAck, Self.acksRepeatedEntries), (.unelectedLeader, leadsTermOfPreVote),
      (.unverifiedAck, Self.acksAfterWrite),
      (.falseAck, { acksFlushedEntry($0) || withOutdatedAck && Self.acksReplacedEntry($0) }),
    ]
    return Set(
      signs.filter { rule, isKnown in
        let breaches = steps.filter { $0.broken.contains(rule) }
        return !breaches.isEmpty && breaches.allSatisfy(isKnown)
      }.map(\.0))
  }

  package var hasFlushedAck: Bool {
    steps.contains { $0.broken.contains(.falseAck) && acksFlushedEntry($0) }
  }

  package func hasWriterRestart(on node: NodeID) -> Bool {
    steps.contains { $0.node == node && $0.received.fault == .restartWriter }
  }

  /// Whether a replica started with a gap in its log, after it had received part of a snapshot.
  package var hasInterruptedSnapshot: Bool {
    steps.contains(where: Self.isSnapshotGap)
  }

  /// The first index of each other such gap that a replica found after its log writer's restart.
  package var gapsAfterWriterRestarts: [Int] {
    sinceWriterRestarts.joined().map(\.received)
      .filter { $0.kind == .gap && !$0.details.contains("partial") }.compactMap { $0.number(at: 0) }
  }

  /// Whether a replica did not find an entry at its start, after its log writer had restarted.
  package var hasFailedStartAfterWriterRestart: Bool {
    sinceWriterRestarts.contains { own in
      own.indices.contains { place in
        own[place].received.kind == .crashed && own[place].received.details == ["unwrap"]
          && own[..<place].last { [.killed, .crashed, .restart].contains($0.received.kind) }
            .map { $0.received.kind != .restart } == true
      }
    }
  }

  /// Whether a replica crashed on the contents of its mem tables, after it had failed to write one.
  package var hasCrashAfterFailedWrite: Bool {
    let reasons = ["missing_key", "unwrap", "unexpected_sparse_stage", "unexpected_sparse_insert"]
    return withWriterRestarts.contains { own in
      own.drop { !Self.failsToWrite($0) }
        .contains {
          $0.received.kind == .crashed && $0.received.details.contains(where: reasons.contains)
        }
    }
  }

  /// Whether a follower could not write the entry that a later term has at this index.
  func hasFailedWrite(on node: NodeID, at index: Int, after term: Int) -> Bool {
    withWriterRestarts.joined().contains { step in
      guard step.node == node, step.received.kind == .append, step.term > term,
        let previous = step.received.number(at: 1), let count = step.received.number(at: 3)
      else { return false }
      return Self.failsToWrite(step) && previous < index && index <= previous &+ count
    }
  }

  /// Whether a replica removed this index for a snapshot, and had it again when it next started.
  func hasRestoredTail(on node: NodeID, at index: Int) -> Bool {
    let own = steps.filter { $0.node == node }
    return own.indices.contains { place in
      let step = own[place]
      guard step.role == .follower, step.nextRole == .receiveSnapshot, step.lastIndex < index,
        let start = own[place...].first(where: { $0.received.kind == .restart })
      else { return false }
      return start.commitIndex < index && index < start.lastIndex
        && step.received.number(at: 1).map { start.lastIndex <= $0 } == true
    }
  }

  /// The first index of each gap that part of a snapshot left, and that the replica then kept.
  var keptSnapshotGaps: [Int] {
    steps.grouped(by: \.node).flatMap { own in
      zip(own, own.dropFirst()).compactMap { gap, start in
        guard Self.isSnapshotGap(gap), start.received.kind == .restart,
          let index = gap.received.number(at: 0)
        else { return nil }
        return index < start.lastIndex ? index : nil
      }
    }
  }

  /// The steps of each replica whose log writer restarted. A write can fail before it learns that.
  private var withWriterRestarts: [[ReplicaStep]] {
    steps.grouped(by: \.node).filter { $0.contains { $0.received.fault == .restartWriter } }
  }

  /// The steps of each replica, from the first restart of its log writer.
  private var sinceWriterRestarts: [ArraySlice<ReplicaStep>] {
    steps.grouped(by: \.node).map { $0.drop { $0.received.fault != .restartWriter } }
  }

  /// Whether a replica started with a state beyond the end of its log, and crashed afterwards.
  package var hasCheckpointBeyondLog: Bool {
    steps.grouped(by: \.node).contains { own in
      own.drop { $0.received.kind != .restart || $0.commitIndex <= $0.lastIndex }
        .contains { $0.received.kind == .crashed }
    }
  }

  /// The nodes of which the last leader before an instant ignored such news, while it waited for a
  /// transfer that failed.
  package func ignored(_ news: ReplicaStep.Message.Kind, before end: Instant) -> [NodeID] {
    let earlier = steps.prefix { $0.instant(origin: origin) <= end }
    guard let last = earlier.last(where: { $0.role != .leader && $0.nextRole == .leader }),
      last.role == .awaitCondition
    else { return [] }
    return earlier.filter {
      $0.node == last.node && $0.term == last.term && $0.role == .awaitCondition
        && $0.received.kind == news
    }.compactMap(\.received.peer).uniqued()
  }

  private static func isSnapshotGap(_ step: ReplicaStep) -> Bool {
    step.received.kind == .gap && step.received.details.contains("partial")
  }

  /// `failed-write`: the replica got entries or a command, and then waited without an answer.
  private static func failsToWrite(_ step: ReplicaStep) -> Bool {
    step.role != .awaitCondition && step.nextRole == .awaitCondition && step.sent.isEmpty
      && [.append, .other].contains(step.received.kind)
  }

  /// `unwritten-ack`: the follower had these entries and more, and acked exactly these.
  private static func acksRepeatedEntries(_ step: ReplicaStep) -> Bool {
    guard step.received.kind == .append, let previous = step.received.number(at: 1),
      let count = step.received.number(at: 3), count > 0, previous &+ count < step.lastIndex
    else { return false }
    return step.sent.allSatisfy { $0.kind == .ack && $0.number(at: 1) == previous &+ count }
  }

  /// `unverified-ack`: the follower did not answer its leader, but its own log writer.
  private static func acksAfterWrite(_ step: ReplicaStep) -> Bool {
    step.received.kind == .written
  }

  /// `outdated-ack`: the follower named an entry from before the term in which its log now ends.
  private static func acksReplacedEntry(_ step: ReplicaStep) -> Bool {
    step.sent.contains {
      [.ack, .reject].contains($0.kind) && $0.number(at: 2).map { $0 < step.lastTerm } == true
    }
  }

  /// `flushed-ack`: the follower named the entry with which its last flush to segments had ended.
  private func acksFlushedEntry(_ step: ReplicaStep) -> Bool {
    let flush = steps.last {
      $0.node == step.node && $0.unixMicroseconds <= step.unixMicroseconds
        && $0.received.kind == .flushed
    }
    return step.sent.contains { reply in
      [.ack, .reject].contains(reply.kind)
        && flush?.received.details.dropFirst() == reply.details.dropFirst()
    }
  }

  /// `two-leaders`: the replica got its term from a pre-vote while it waited for a transfer.
  private func leadsTermOfPreVote(_ step: ReplicaStep) -> Bool {
    let first = steps.first { $0.node == step.node && $0.term == step.term }
    return step.role == .awaitCondition && first?.role == .awaitCondition
      && first?.received.kind == .preVoteRequest
  }
}
