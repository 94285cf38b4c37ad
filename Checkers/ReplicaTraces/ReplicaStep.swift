import Environment
package import Harness
package import Operations

/// What one replica did with one event during a storm: a `step` line of a trace.
package struct ReplicaStep: Hashable, Sendable {
  /// A message between replicas, or something else that happens to one.
  package struct Message: Hashable, Sendable {
    /// The first word of a message in a trace.
    package enum Kind: String, Hashable, Sendable {
      case append, ack, reject, snapshot, vote
      case snapshotAck = "snapshot_ack"
      case voteRequest = "vote_request"
      case noVote = "no_vote"
      case preVoteRequest = "pre_vote_request"
      case preVote = "pre_vote"
      case noPreVote = "no_pre_vote"
      case written, timeout, suspicion, transfer, unsuspend, nodeup, restart, killed, crashed
      case flushed, gap, fault, other
    }

    package let kind: Kind
    /// The sender of a received message, or the receiver of a sent one; nil if it does not say.
    package let peer: NodeID?
    /// docs/reference/traces.md lists them for each kind.
    package let details: [String]

    package func number(at place: Int) -> Int? {
      place < details.count ? Int(details[place]) : nil
    }

    /// The fault that it began.
    var fault: StormFault.Kind? {
      kind == .fault ? details.first.flatMap(StormFault.Kind.init(atom:)) : nil
    }

    fileprivate init(_ field: ArraySlice<UInt8>) {
      let words = field.split(separator: UInt8(ascii: ","), omittingEmptySubsequences: false)
      kind = Kind(rawValue: words[0].text) ?? .other
      peer = words.dropFirst().first?.dropFirst().number.flatMap { UInt32(exactly: $0) }
        .map { NodeID($0) }
      details = words.dropFirst(2).map(\.text)
    }
  }

  /// A state of Ra. A replica that waits for entries, or for the end of a transfer, has its own.
  package enum Role: String, Hashable, Sendable {
    case leader, follower, candidate, recover, recovered
    case preVote = "pre_vote"
    case awaitCondition = "await_condition"
    case receiveSnapshot = "receive_snapshot"
    case terminatingLeader = "terminating_leader"
    case terminatingFollower = "terminating_follower"
  }

  package let node: NodeID
  /// By the node's clock.
  package let unixMicroseconds: Int
  package let role: Role
  /// This and the following describe the replica after the step.
  package let nextRole: Role
  package let term: Int
  package let lastIndex: Int
  package let lastTerm: Int
  package let commitIndex: Int
  package let received: Message
  package let sent: [Message]
  /// The rules that the replica breaks with it, for the first time in this term.
  package let broken: [RaftFailure]

  /// `fields` are those of a line after its queue. Nil if they are malformed.
  init?(_ fields: [ArraySlice<UInt8>], on node: NodeID) {
    guard fields.count == 11, let role = Role(rawValue: fields[1].text),
      let nextRole = Role(rawValue: fields[2].text)
    else { return nil }
    let numbers = [0, 3, 4, 5, 6].compactMap { fields[$0].number }
    let rules = fields[9].split(separator: UInt8(ascii: ","))
    broken = rules.compactMap { RaftFailure(rawValue: $0.text.replacing("_", with: "-")) }
    guard numbers.count == 5, broken.count == rules.count else { return nil }
    self.node = node
    self.role = role
    self.nextRole = nextRole
    (unixMicroseconds, term, lastIndex) = (numbers[0], numbers[1], numbers[2])
    (lastTerm, commitIndex) = (numbers[3], numbers[4])
    received = Message(fields[7])
    sent = fields[8].split(separator: UInt8(ascii: ";")).map(Message.init)
  }
}

extension ReplicaStep {
  /// `origin` is the start of the history in Unix nanoseconds.
  func instant(origin: Int64) -> Instant {
    Instant(unixMilliseconds: unixMicroseconds / 1_000, origin: origin)
  }
}

extension [ReplicaStep] {
  /// The first step that breaks each rule, in the order of time. `origin` is the start of the
  /// history in Unix nanoseconds.
  func violations(in queue: String, origin: Int64) -> [Witness] {
    var seen: Set<RaftFailure> = []
    return flatMap { step in
      step.broken.filter { seen.insert($0).inserted }.map { failure in
        let at = step.instant(origin: origin)
        let text = "in \(queue), \(failure.clause): \(step.sentence)"
        var witness = Witness(from: at, to: at, text: WitnessText(text))
        witness.raftFailure = failure
        return witness
      }
    }
  }
}
