package import Operations

/// What clients tried with each queue while a fault was in force: without that it broke nothing
/// that could have been seen.
package struct FaultTraffic: Hashable, Sendable {
  /// The fault.
  package var fault: FaultID
  /// What kind of fault, as in plans and histories.
  package var name: String
  /// The queues of the history, in its order.
  package var queues: [QueueTraffic]

  /// What was tried under a fault.
  package init(fault: FaultID, name: String, queues: [QueueTraffic]) {
    self.fault = fault
    self.name = name
    self.queues = queues
  }

  /// Why nothing about a queue was put to the test by the fault; nil if something was.
  package func shortcoming(for queue: QueueID) -> String? {
    let traffic = queues.first { $0.queue == queue }
    if let traffic, traffic.publishes + traffic.deliveries > 0 { return nil }
    return "fault \(fault) (\(name)) saw no traffic on the queue: no client that it affects "
      + "published or consumed while it was active"
  }
}

/// What clients tried with one queue while a fault was in force.
package struct QueueTraffic: Hashable, Sendable {
  /// The queue.
  package var queue: QueueID
  /// Publishes that were unanswered when it began, or that began while it was in force. Whether
  /// they were answered does not matter: under some faults none is.
  package var publishes: Int
  /// Messages that consumers held when it began, or got while it was in force.
  package var deliveries: Int

  /// What was tried.
  package init(queue: QueueID, publishes: Int, deliveries: Int) {
    self.queue = queue
    self.publishes = publishes
    self.deliveries = deliveries
  }
}
