import DequeModule
import Environment

/// All that a quorum queue is at one point of its log: what is live, and nothing else.
///
/// A queue made of it goes on exactly as the first one does. Payloads are shared, not copied.
package struct QuorumSnapshot: Hashable, Sendable {
  /// A consumer or getter with what it holds.
  struct Member: Hashable, Sendable {
    var id: ConsumerID
    var priority: Int32
    var prefetch: UInt32
    var status: Subscriber.Status
    var rank: UInt64
    var held: [Delivery]
    var nextDelivery: UInt64
  }

  var settings: QuorumSettings
  var limits: QueueLimits
  var now: Instant
  var lastUse: Instant
  var nextNumber: UInt64
  var returned: [QueuedMessage]
  var arrived: [QueuedMessage]
  var sessions: [QuorumSession]
  var members: [Member]
  var lines: [ServiceLine]
  var nextRank: UInt64
  var active: ConsumerID?
  var isRefusing: Bool
  var deadLetters: [Delivery]
  var nextDeadLetter: UInt64
  var lastForwarded: UInt64
  var activatesByPriority = false
}

extension QuorumQueue {
  /// About how many bytes the messages take in an encoded snapshot.
  var snapshotSize: Int { bytes + 33 * (readyCount + heldCount + deadLetterCount) }

  /// The present state, to be kept in place of the log up to here.
  package func snapshot() -> QuorumSnapshot {
    QuorumSnapshot(
      settings: settings, limits: limits, now: now, lastUse: lastUse, nextNumber: nextNumber,
      returned: Array(ready.returned), arrived: Array(ready.arrived), sessions: sessions,
      members: consumers.members.map {
        QuorumSnapshot.Member(
          id: $0.id, priority: $0.priority, prefetch: $0.prefetch, status: $0.status,
          rank: $0.rank, held: $0.held.deliveries(), nextDelivery: $0.held.nextNumber)
      },
      lines: consumers.lines.filter { !$0.consumers.isEmpty },
      nextRank: consumers.nextRank, active: consumers.active, isRefusing: isRefusing,
      deadLetters: deadLetters.deliveries(), nextDeadLetter: deadLetters.nextNumber,
      lastForwarded: lastForwarded, activatesByPriority: consumers.activatesByPriority)
  }

  /// The queue that a snapshot was made of.
  package init(_ snapshot: QuorumSnapshot) {
    self.init(settings: snapshot.settings, limits: snapshot.limits)
    now = snapshot.now
    lastUse = snapshot.lastUse
    nextNumber = snapshot.nextNumber
    ready = ReadyMessages(returned: snapshot.returned, arrived: snapshot.arrived)
    sessions = snapshot.sessions
    consumers.nextRank = snapshot.nextRank
    consumers.active = snapshot.active
    consumers.activatesByPriority = snapshot.activatesByPriority
    isRefusing = snapshot.isRefusing
    consumers.lines = snapshot.lines
    consumers.members = snapshot.members.map { member in
      Subscriber(
        id: member.id, priority: member.priority, prefetch: member.prefetch,
        status: member.status, rank: member.rank,
        held: HeldMessages(member.held, nextNumber: member.nextDelivery))
    }
    for index in consumers.members.indices {
      let isInLine = consumers.canTake(consumers.members[index])
      consumers.members[index].isInLine = isInLine
    }
    deadLetters = HeldMessages(snapshot.deadLetters, nextNumber: snapshot.nextDeadLetter)
    lastForwarded = snapshot.lastForwarded
    forwardedCount = snapshot.deadLetters.count { $0.number <= snapshot.lastForwarded }
  }
}
