import Environment
import Operations

extension ReplicaStep {
  /// For example `n1 got entry 6 in term 2 from n3, and sent an ack up to index 6 of term 2`.
  package var action: String {
    let sender = received.peer.map { " from \($0)" } ?? ""
    let event = received.isRemote ? "got \(received.words)\(sender)" : received.words
    let answers = sent.map(\.words).uniqued().joined(separator: " and ")
    return "\(node) \(event)" + (answers.isEmpty ? "" : ", and sent \(answers)")
  }

  /// The action, and the replica's state after it.
  package var sentence: String {
    "\(action) (\(nextRole.words) in term \(term), log to index \(lastIndex))"
  }
}

extension ReplicaStep.Role {
  package var words: String {
    switch self {
    case .leader, .follower, .candidate: rawValue
    case .recover, .recovered: "starting"
    case .preVote: "pre-candidate"
    case .awaitCondition: "waiting"
    case .receiveSnapshot: "receiver of a snapshot"
    case .terminatingLeader, .terminatingFollower: "being deleted"
    }
  }
}

extension ReplicaStep.Message {
  /// Whether it passes between replicas. Its words are then a noun, and otherwise a verb.
  package var isRemote: Bool {
    switch kind {
    case .append, .ack, .reject, .snapshot, .snapshotAck, .voteRequest, .vote, .noVote,
      .preVoteRequest, .preVote, .noPreVote:
      true
    case .written, .timeout, .suspicion, .transfer, .unsuspend, .nodeup, .restart, .killed,
      .crashed, .flushed, .gap, .fault, .other:
      false
    }
  }

  package var words: String {
    let (term, index) = (number(at: 0) ?? 0, number(at: 1) ?? 0)
    let position = "index \(index) of term \(number(at: 2) ?? 0)"
    let other = peer.map(\.description) ?? "a peer"
    return switch kind {
    case .append: entries(after: index) + " in term \(term)"
    case .ack: "an ack up to \(position)"
    case .reject: "a rejection at \(position)"
    case .snapshot: "a part of the snapshot at \(position)"
    case .snapshotAck: "an ack of the snapshot at index \(index)"
    case .voteRequest: "a vote request for term \(term), with \(position)"
    case .vote: "a vote in term \(term)"
    case .noVote: "a refused vote in term \(term)"
    case .preVoteRequest: "a pre-vote request in term \(term)"
    case .preVote: "a pre-vote in term \(term)"
    case .noPreVote: "a refused pre-vote in term \(term)"
    case .written: "wrote entries"
    case .flushed: "learned that its segments end at \(position)"
    case .gap: "found a gap in its log at index \(number(at: 0) ?? 0)"
    case .timeout: "timed out"
    case .suspicion: "suspected \(other)"
    case .transfer: "was asked to hand over to \(other)"
    case .unsuspend: "learned that its link to \(other) has room again"
    case .nodeup: "learned that \(other) is connected"
    case .restart: "started"
    case .killed: "was killed"
    case .crashed: "crashed with \(details.first ?? "an unknown reason")"
    case .fault: "began the fault \(faultWords)"
    case .other: "took a command or another event"
    }
  }

  /// For example `cut (n1, n2) for 300 ms`.
  private var faultWords: String {
    let name = fault?.name ?? "unknown"
    let time = number(at: 1).flatMap { $0 > 0 ? " for \($0) ms" : nil } ?? ""
    return "\(name) (\(details.dropFirst(2).joined(separator: ", ")))\(time)"
  }

  private func entries(after index: Int) -> String {
    let count = number(at: 3) ?? 0
    let first = index &+ 1
    return count == 0
      ? "no entries after \(index)"
      : count == 1 ? "entry \(first)" : "entries \(first) to \(index &+ count)"
  }
}
