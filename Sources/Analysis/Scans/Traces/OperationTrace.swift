import Checkers
package import Environment
package import Operations

/// Every publish, delivery and get of a run with its client, its beginning and end and what became
/// of it, for the timeline of a report. Feed it every event of the history, in order.
///
/// It keeps some 40 bytes an operation, and 60 a message, of at most `limit` operations; later ones
/// are counted.
package struct OperationTrace: Sendable {
  /// The most operations that are kept.
  package static let limit = 2_000_000

  /// What became of an operation. The order is that in which a crowd is shown as its worst.
  package enum Fate: UInt8, Sendable, CaseIterable {
    /// An answer that there is no message.
    case empty = 0
    /// A message that was taken, or settled with an acknowledgement.
    case acknowledged
    /// A publish that was confirmed, and whose message came to somebody.
    case kept
    /// A publish without a confirm whose message came to somebody.
    case recovered
    /// A publish that the broker refused or returned, or a get that failed.
    case refused
    /// A delivery that was given back.
    case givenBack
    /// A delivery of a message that had been delivered before.
    case again
    /// A publish without an answer whose message never came, or an unanswered get.
    case open
    /// A delivery that was never settled.
    case unsettled
    /// A publish that was confirmed, and whose message nobody received.
    case missing
  }

  /// One operation.
  package struct Operation: Sendable {
    /// When it began: the publish or get, or the delivery.
    package var from: Instant
    /// When it ended: its answer, or the settlement; where there is none, when it began.
    package var to: Instant
    /// What became of it.
    package var fate: Fate
    /// Its message; nil if it had none.
    package var message: MessageID?
  }

  /// By the place of their client in the header, in the order in which they began.
  package private(set) var clients: [[Operation]]
  /// How many operations were left out.
  package private(set) var omitted = 0

  private struct Place: Sendable {
    var client: Int
    var operation: Int
    /// Whether it is a take, whose message nobody has to settle.
    var isTake = false
  }

  private let places: [ClientID: Int]
  private var count = 0
  private var open: [OperationID: Place] = [:]
  /// By message its publish.
  private var publishes: [MessageID: Place] = [:]
  private var received: Set<MessageID> = []
  private var sessions: [SessionID: Int] = [:]
  private var held: [SessionID: OpenNumbers<Int>] = [:]

  /// A trace of nothing.
  package init(clients: [ClientDescription]) {
    self.clients = Array(repeating: [], count: clients.count)
    places = Dictionary(
      clients.enumerated().map { ($1.id, $0) }, uniquingKeysWith: { first, _ in first })
  }

  /// Takes the next event of the history.
  package mutating func observe(_ event: TimedEvent) {
    switch event.event {
    case .sessionOpened(let opening): sessions[opening.session] = places[opening.client]
    case .invoked(let invocation): invoke(invocation, at: event.at)
    case .completed(let operation, let outcome): complete(operation, outcome, at: event.at)
    case .delivered(let delivery):
      guard let client = sessions[delivery.receipt.session] else { return }
      hold(delivery.receipt, add(client, at: event.at, .unsettled))
    case .settled(let settlement): settle(settlement, at: event.at)
    default: break
    }
  }

  private mutating func add(_ client: Int, at instant: Instant, _ fate: Fate) -> Place? {
    guard count < Self.limit else {
      omitted += 1
      return nil
    }
    count += 1
    clients[client].append(Operation(from: instant, to: instant, fate: fate, message: nil))
    return Place(client: client, operation: clients[client].count - 1)
  }

  private mutating func invoke(_ invocation: Invocation, at instant: Instant) {
    guard let client = places[invocation.client] else { return }
    switch invocation.action {
    case .publish(let message):
      guard let place = add(client, at: instant, .open) else { return }
      clients[place.client][place.operation].message = message
      open[invocation.operation] = place
      publishes[message] = place
    case .get, .take:
      var place = add(client, at: instant, .open)
      if case .take = invocation.action { place?.isTake = true }
      open[invocation.operation] = place
    case .consume, .cancel, .drain: break
    }
  }

  private mutating func complete(
    _ operation: OperationID, _ outcome: Outcome, at instant: Instant
  ) {
    guard let place = open.removeValue(forKey: operation) else { return }
    clients[place.client][place.operation].to = instant
    let message = clients[place.client][place.operation].message
    var fate = Fate.open
    switch outcome {
    case .ok(.message(let receipt)):
      // One that was asked for is in hand from then on, unless it was taken.
      hold(receipt, place)
      return
    case .ok: fate = message == nil ? .empty : .missing
    case .fail: fate = .refused
    case .info: fate = .open
    }
    if let message, received.contains(message) {
      if fate == .missing { fate = .kept }
      if fate == .open { fate = .recovered }
    }
    clients[place.client][place.operation].fate = fate
  }

  private mutating func hold(_ receipt: Receipt, _ place: Place?) {
    let message = receipt.message
    let isFirst = received.insert(message).inserted
    if let publish = publishes[message] {
      let fate = clients[publish.client][publish.operation].fate
      if fate == .missing { clients[publish.client][publish.operation].fate = .kept }
      if fate == .open { clients[publish.client][publish.operation].fate = .recovered }
    }
    guard let place else { return }
    clients[place.client][place.operation].message = message
    let fate = place.isTake ? Fate.acknowledged : .unsettled
    clients[place.client][place.operation].fate = isFirst ? fate : .again
    if place.isTake { return }
    let value = place.client << 32 | place.operation
    held[receipt.session, default: OpenNumbers()].add(receipt.tag, value)
  }

  private mutating func settle(_ settlement: Settlement, at instant: Instant) {
    while let value = held[settlement.session]?.close(settlement.tag, multiple: settlement.multiple)
    {
      let (client, operation) = (value >> 32, value & 0xFFFF_FFFF)
      clients[client][operation].to = instant
      if clients[client][operation].fate == .again { continue }
      clients[client][operation].fate = settlement.kind == .ack ? .acknowledged : .givenBack
    }
  }
}
