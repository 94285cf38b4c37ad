import Raft

/// Something rare that happens inside a node. The simulator reports each case as a situation,
/// which `SituationName.init(_:)` names.
package enum Transition: Int, CaseIterable, Sendable {
  // Raft.
  case election, electionWon, voteRefused, leaderStepDown, leadershipTransfer
  case logMismatch, logTruncation, membershipChange, proposalOverload
  case snapshotTaken, snapshotWithUnacked, snapshotInstalled, snapshotRecovered, multiPartSnapshot
  // Queues and channels.
  case resend, duplicatePublish, deliveryRecall, consumerCancel, activeConsumerChosen
  case purge, messageExpiry, deliveryLimit, lengthLimitDrop, lengthLimitReject
  case atLeastOnceDeadLetter, transaction, multiQueueRouting
  // Nodes.
  case queueDeletion, catalogueSnapshot, tornTail, rolledBackDisk, diskFull, memoryAlarm
}

/// How often each transition has happened. A node's behaviour never depends on it.
package struct TransitionCounts: Sendable {
  private var counts = [Int](repeating: 0, count: Transition.allCases.count)

  package init() {}

  package subscript(transition: Transition) -> Int { counts[transition.rawValue] }

  package mutating func merge(_ other: TransitionCounts) {
    for index in counts.indices { counts[index] += other.counts[index] }
  }

  mutating func record(_ transition: Transition, count: Int = 1) {
    counts[transition.rawValue] += count
  }

  mutating func record(sent message: RaftMessage<[UInt8]>) {
    switch message.body {
    case .vote(let vote): if !vote.isGranted { record(.voteRefused) }
    case .appended(let answer): if case .differs = answer.result { record(.logMismatch) }
    case .snapshotPart(let part): if part.isLast, part.offset > 0 { record(.multiPartSnapshot) }
    case .standForElection: record(.leadershipTransfer)
    default: break
    }
  }

  mutating func record(drop reason: DropReason) {
    switch reason {
    case .expired: record(.messageExpiry)
    case .maxLength: record(.lengthLimitDrop)
    case .deliveryLimit: record(.deliveryLimit)
    case .rejected: break
    }
  }
}

extension BrokerNode {
  /// The transitions since the node started, with those that its replicas count themselves.
  package var transitionCounts: TransitionCounts {
    var all = transitions
    for replica in hosted.replicas {
      all.record(.logTruncation, count: replica.raft.truncations)
      all.record(.duplicatePublish, count: replica.queue.duplicatePublishes)
    }
    return all
  }
}
