import Environment
import Raft

/// This node's replica of a quorum queue.
struct QueueReplica: HostedQueue {
  let id: UInt32
  var raft: ByteRaftNode
  var queue: QuorumQueue
  var applied = LogIndex.zero
  /// The term in which this replica leads, once all that came before is applied: from then on it
  /// speaks for the queue.
  var office: Term?
  /// What the node's clock lacks to the queue's time, which goes on from leader to leader.
  var clockOffset = Duration.zero
  /// Whether something was proposed that the member has not said the consequences of.
  var isDirty = false
  /// Whether the queue's time-out is in the log already.
  var isTimeoutAsked = false
  /// Whether Raft rejected a command of the node itself, under overload or during a handover.
  var hasRejectedCommand = false
  /// The first replica of a new group asks for votes when all nodes know the queue, that is when
  /// they have applied the catalogue's log up to here.
  var startsAt: UInt64?
  /// Bytes of the log since the last snapshot.
  var loggedBytes = 0

  /// The bytes of messages, log and snapshot. A message in the log shares its payload with the
  /// queue, while the snapshot is a copy.
  var footprint: Int { max(queue.bytes, raft.logBytes) + raft.snapshot.state.count }

  /// Whether a snapshot frees a good part of the footprint: afterwards it is twice the queue.
  var isWorthCompacting: Bool { footprint > 3 * queue.bytes }

  /// Sets the queue's clock for a new leader. It never goes back.
  ///
  /// In Unix time, the time without a leader counts towards TTLs. Where expiry times or the node's
  /// clock have another origin, that time is unknown and the clock resumes at the last command.
  mutating func startClock(at now: Instant) {
    let last = queue.now
    clockOffset = last.nanoseconds == .min ? .zero : last - now
    if now.isUnixTime, last.isUnixTime || !queue.hasExpiringMessages {
      clockOffset = max(clockOffset, .zero)
    }
  }

  /// The queue's time at an instant of the node.
  func time(at now: Instant) -> Instant { now + clockOffset }

  /// The new sessions whose `open` is in the log but not applied yet. A command that is proposed
  /// now takes effect after them. It decodes every unapplied entry.
  var pendingSessions: [SessionID] {
    var found: [SessionID] = []
    var index = applied
    while index < raft.last.index {
      index = index + 1
      guard let entry = raft.entry(at: index), case .command(let bytes) = entry.content,
        let order = try? QueueOrder(bytes), case .open(let session) = order.command
      else { continue }
      if !queue.search(session).isFound, !found.contains(session) { found.append(session) }
    }
    return found
  }

  /// Whether `timeout` may be proposed. It must not overtake a rejected renewal of the lease.
  var mayAskTimeout: Bool { office != nil && !isTimeoutAsked && !hasRejectedCommand }

  @inline(__always) var nextTick: Instant {
    guard mayAskTimeout, let due = queue.nextTimeout else { return raft.nextTick }
    return min(raft.nextTick, due + (.zero - clockOffset))
  }

  var readyCount: Int { queue.readyCount }
  var consumerCount: Int { queue.consumerCount }

  /// Dead letters that await their confirms count as ready, so that the queue is not taken for
  /// empty.
  func report(withDigest: Bool) -> ReplicaReport {
    ReplicaReport(
      term: UInt64(raft.term.number), applied: UInt64(applied.number),
      ready: queue.readyCount + queue.deadLetterCount, held: queue.heldCount,
      digest: withDigest ? queue.digest() : nil)
  }
}

/// A plain queue that lives on this node.
struct PlainHome: HostedQueue {
  let id: UInt32
  var queue: PlainQueue
  /// Whether a conditional delete has passed its check. From then on publishes are nacked.
  var isBeingDeleted = false

  var nextTick: Instant { queue.nextTimeout ?? .never }
  var footprint: Int { queue.bytes }
  var readyCount: Int { queue.readyCount }
  var consumerCount: Int { queue.consumerCount }

  func report(withDigest: Bool) -> ReplicaReport {
    ReplicaReport(
      term: 0, applied: 0, ready: queue.readyCount, held: queue.heldCount,
      digest: withDigest ? queue.digest : nil)
  }
}

/// Orders of one session that were done one after the other.
struct AppliedRun: Sendable {
  var queue: UInt32
  var session: SessionID
  var numbers: ClosedRange<UInt64>
}

/// Who leads a quorum queue, as far as a node has heard.
struct QueueLeader: Sendable {
  var term: UInt64
  var node: UInt32?
}
