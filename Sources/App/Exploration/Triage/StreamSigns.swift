import Environment
import HistoryFormats
import Operations
import Store

/// The traits of a history by which the known bugs of streams are told from others.
struct StreamSigns {
  private static let longWait = Duration.seconds(1)

  /// The messages that were confirmed after a later one of the same publisher, or after a long
  /// wait. A stream that loses what it has stored would lose promptly confirmed ones too.
  private(set) var confirmedLate: Set<MessageID> = []
  /// When a subscription received its first message.
  private(set) var firstDeliveries: Set<Instant> = []
  private var pending: [OperationID: (message: MessageID, since: Instant)] = [:]
  private var highest: [ClientID: UInt32] = [:]
  private var clients: [SessionID: ClientID] = [:]
  private var subscribing: Set<ClientID> = []

  init(of events: [TimedEvent]) { for event in events { observe(event) } }

  init(in directory: RunDirectory) throws {
    _ = try HistoryFile.open(directory.history).forEach { observe($0) }
  }

  private mutating func observe(_ event: TimedEvent) {
    switch event.event {
    case .invoked(let call):
      if case .publish(let message) = call.action { pending[call.operation] = (message, event.at) }
      if case .consume = call.action { subscribing.insert(call.client) }
    case .completed(let operation, let outcome) where outcome.isConfirmed:
      guard let (message, since) = pending.removeValue(forKey: operation) else { return }
      let before = highest[message.client] ?? 0
      if before > message.sequence || event.at - since > Self.longWait {
        confirmedLate.insert(message)
      }
      highest[message.client] = max(before, message.sequence)
    case .completed(let operation, .info(.timeout)):
      // Any confirm that still arrives is late.
      if let message = pending.removeValue(forKey: operation)?.message {
        confirmedLate.insert(message)
      }
    case .sessionOpened(let opening): clients[opening.session] = opening.client
    case .delivered(let delivery):
      if let client = clients[delivery.receipt.session], subscribing.remove(client) != nil {
        firstDeliveries.insert(event.at)
      }
    default: break
    }
  }
}
