import Environment

/// The part of a queue that lives on this node, whatever the queue's type.
protocol HostedQueue: Sendable {
  /// The queue's id in the catalogue, which is also its group in the journal.
  var id: UInt32 { get }
  /// When its next timer is due.
  var nextTick: Instant { get }
  /// The bytes that count towards the memory limit.
  var footprint: Int { get }
  /// How many messages are ready for delivery.
  var readyCount: Int { get }
  /// How many consumers it has.
  var consumerCount: Int { get }
  /// What it holds. A digest takes time linear in the queue's length.
  func report(withDigest: Bool) -> ReplicaReport
}

/// Lists of hosted queues are sorted by id.
extension Array where Element: HostedQueue {
  func place(of id: UInt32) -> Int? {
    let place = firstPlace { $0.id < id }
    return place < count && self[place].id == id ? place : nil
  }

  mutating func add(_ queue: Element) {
    let id = queue.id
    precondition(place(of: id) == nil, "queue \(id) is hosted twice")
    let position = firstPlace { $0.id < id }
    insert(queue, at: position)
  }

  var nextTick: Instant { reduce(Instant.never) { Swift.min($0, $1.nextTick) } }

  var footprint: Int { reduce(0) { $0 + $1.footprint } }

  /// The ids of the queues whose timer is due.
  func due(at now: Instant) -> [UInt32] { filter { $0.nextTick <= now }.map { $0.id } }
}
