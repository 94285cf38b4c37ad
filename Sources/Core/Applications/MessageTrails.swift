import Environment
import Harness
package import Operations

/// Follows each message of an application through a history.
package struct MessageTrails: Sendable {
  /// One copy of a publish, in one queue.
  struct Trail {
    let id: MessageID
    let queue: QueueID
    let publishedAt: Instant
    /// Nil if its body never reached the proxy completely.
    var facts: PublishFacts?
    var outcome = Outcome.info(.runEnded)
    var completedAt = Instant(nanoseconds: .max)
    var deliveries = 0
    /// The program that last received it and did not give it back.
    var receiver: Int?
    /// A program that received it while it had a `receiver`.
    var secondReceiver: Int?
    var isSettled = false
    var isRequeued = false
    var isDeadLettered = false
    var isReturned = false
    /// False after a rollback, or if its body was cut off.
    var wasSent: Bool { outcome != .fail(.notWritten) }
  }

  /// The publish times of the messages that may have been in flight under automatic acks.
  struct Exposure {
    let queue: QueueID
    let program: Int
    let from: Instant
    let interruptedAt: Instant
    var capacity: Int
    /// False if a node failed but the consumer stayed connected.
    var isDisconnect = true
  }

  private struct Tag: Hashable {
    let session: SessionID
    let number: UInt64
  }

  let header: HistoryHeader
  let record: ApplicationRecord
  private(set) var trails: [Trail] = []
  private(set) var exposures: [Exposure] = []
  /// The events of faults that stop or separate nodes, and of nodes that were seen down.
  private(set) var nodeFailures: [(at: Instant, nodes: [NodeID])] = []
  private(set) var drainedAt: [QueueID: Instant] = [:]
  private(set) var purgedAt: [QueueID: Instant] = [:]
  private(set) var idleness = QueueIdleness()
  /// When Stoat began to stop the programs.
  private(set) var stoppedAt = Instant(nanoseconds: .max)
  private var positions: [MessageID: Int] = [:]
  private var open: [OperationID: Invocation] = [:]
  private var held: [Tag: Int] = [:]
  private var clients: [SessionID: ClientID] = [:]
  /// The sessions that subscribe with automatic acks.
  private var automatic:
    [(session: SessionID, client: ClientID, queue: QueueID, horizon: Instant)] = []
  /// The publish time of the latest message that each queue has delivered.
  private var horizons: [QueueID: Instant] = [:]

  package init(header: HistoryHeader, record: ApplicationRecord) {
    self.header = header
    self.record = record
  }

  func program(of client: ClientID) -> Int {
    record.owners.dropFirst(Int(client.rawValue)).first ?? 0
  }

  /// Takes entries of apps/publishes.bin, after all events.
  package mutating func add(publishes bytes: [UInt8]) {
    for end in stride(from: PublishFacts.size, through: bytes.count, by: PublishFacts.size) {
      let facts = PublishFacts(bytes[end - PublishFacts.size..<end])
      if let position = positions[facts.message] { trails[position].facts = facts }
    }
  }

  package mutating func observe(_ timed: TimedEvent) {
    let at = timed.at
    idleness.observe(timed)
    switch timed.event {
    case .invoked(let invocation):
      open[invocation.operation] = invocation
      if invocation.action == .drain { purgedAt[invocation.queue] = at }
      guard case .publish(let id) = invocation.action else { return }
      positions[id] = trails.count
      trails.append(Trail(id: id, queue: invocation.queue, publishedAt: at))
    case .written(let written):
      guard let invocation = open[written.operation], case .consume = invocation.action,
        record.automaticClients.contains(invocation.client.rawValue)
      else { return }
      automatic.append(
        (written.session, invocation.client, invocation.queue, horizons[invocation.queue] ?? .zero))
    case .completed(let operation, let outcome): complete(operation, outcome, at: at)
    case .delivered(let delivery): receive(delivery.receipt)
    case .settled(let settlement):
      guard
        let position = held.removeValue(
          forKey: Tag(session: settlement.session, number: settlement.tag))
      else { return }
      if settlement.kind.isFinal {
        trails[position].isSettled = true
      } else {
        trails[position].isRequeued = true
      }
      if settlement.kind != .ack { trails[position].receiver = nil }
    case .returned(_, let id):
      if let position = positions[id] { trails[position].isReturned = true }
    case .sessionOpened(let opening): clients[opening.session] = opening.client
    case .sessionLost(let session, _):
      expose(at: at, isDisconnect: true) { $0 == session }
      automatic.removeAll { $0.session == session }
    case .fault(let fault)
    where fault.stage == .began && FaultKind(rawValue: fault.name)?.stopsOrSeparatesNodes == true:
      nodeFailures.append((at, fault.nodes))
      expose(at: at, isDisconnect: false) { _ in true }
    case .broker(let event):
      if event.kind == .nodeDown, let node = event.node { nodeFailures.append((at, [node])) }
      if event.kind == .drained, let queue = event.queue { drainedAt[queue] = at }
      if case .dropped(let id)? = event.dropReport, let position = positions[id] {
        trails[position].isDeadLettered = true
      }
    case .phase(.recovery): stoppedAt = at
    default: break
    }
  }

  private mutating func complete(_ operation: OperationID, _ outcome: Outcome, at: Instant) {
    guard let invocation = open.removeValue(forKey: operation) else { return }
    switch (invocation.action, outcome) {
    case (.publish(let id), _):
      if let position = positions[id] {
        (trails[position].outcome, trails[position].completedAt) = (outcome, at)
      }
    case (_, .ok(.message(let receipt))): receive(receipt)
    case (.get, .info) where record.automaticClients.contains(invocation.client.rawValue):
      exposures.append(
        Exposure(
          queue: invocation.queue, program: program(of: invocation.client), from: .zero,
          interruptedAt: at, capacity: 1))
    default: break
    }
  }

  private mutating func receive(_ receipt: Receipt) {
    guard let position = positions[receipt.message], let client = clients[receipt.session] else {
      return
    }
    held[Tag(session: receipt.session, number: receipt.tag)] = position
    trails[position].deliveries += 1
    trails[position].isRequeued = false
    horizons[trails[position].queue] = trails[position].publishedAt
    for index in automatic.indices where automatic[index].session == receipt.session {
      automatic[index].horizon = trails[position].publishedAt
    }
    guard program(of: client) < record.programs.count else { return }
    if trails[position].receiver != nil { trails[position].secondReceiver = program(of: client) }
    trails[position].receiver = program(of: client)
  }

  private mutating func expose(
    at: Instant, isDisconnect: Bool, where isAffected: (SessionID) -> Bool
  ) {
    for entry in automatic where isAffected(entry.session) {
      exposures.append(
        Exposure(
          queue: entry.queue, program: program(of: entry.client), from: entry.horizon,
          interruptedAt: at, capacity: .max, isDisconnect: isDisconnect))
    }
  }
}
