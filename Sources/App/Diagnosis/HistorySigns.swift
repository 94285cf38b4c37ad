import Environment
import Harness
import HistoryFormats
import Operations
import Store

/// The traits of a history by which known bugs are told from others.
struct HistorySigns {
  private static let longWait = Duration.seconds(1)

  /// The messages that were confirmed after a later one of the same publisher, or after a long
  /// wait. A stream that loses what it has stored would lose promptly confirmed ones too.
  private(set) var confirmedLate: Set<MessageID> = []
  /// When a subscription received its first message.
  private(set) var firstDeliveries: Set<Instant> = []
  /// When each consumer last received a message.
  private(set) var lastDeliveries: [ClientID: Instant] = [:]
  /// By queue: the most messages that a node counted when the drain failed.
  private(set) var leftOver: [QueueID: Int] = [:]
  private var confirmed: [(message: MessageID, publishedAt: Instant, at: Instant)] = []
  private var pending: [OperationID: (message: MessageID, since: Instant)] = [:]
  private var highest: [ClientID: UInt32] = [:]
  private var clients: [SessionID: ClientID] = [:]
  private var subscribing: Set<ClientID> = []

  init(of events: [TimedEvent]) { for event in events { observe(event) } }

  init(in directory: RunDirectory) throws {
    _ = try HistoryFile.open(directory.history).forEach { observe($0) }
  }

  /// Whether the lost messages of each publisher follow those that it had outstanding at a late
  /// confirm, without a kept message in between.
  func followResends(_ lost: Set<MessageID>) -> Bool {
    byPublisher.allSatisfy { own in
      var resentBy = Instant.always
      var follows = false
      return own.allSatisfy { message, publishedAt, at in
        if confirmedLate.contains(message) { resentBy = max(resentBy, at) }
        if publishedAt <= resentBy {
          follows = true
        } else if !lost.contains(message) {
          follows = false
        }
        return follows || !lost.contains(message)
      }
    }
  }

  /// Whether each publisher lost all its messages from some point until the beginning of a period,
  /// and none that it published after its end.
  func isBacklog(_ lost: Set<MessageID>, during period: ClosedRange<Instant>) -> Bool {
    byPublisher.allSatisfy { own in
      own.drop { !lost.contains($0.message) }.allSatisfy { message, publishedAt, at in
        lost.contains(message) ? publishedAt <= period.upperBound : at >= period.lowerBound
      }
    }
  }

  private var byPublisher: [[(message: MessageID, publishedAt: Instant, at: Instant)]] {
    confirmed.sorted { $0.message.rawValue < $1.message.rawValue }.grouped(by: \.message.client)
  }

  private mutating func observe(_ event: TimedEvent) {
    switch event.event {
    case .invoked(let call):
      if case .publish(let message) = call.action { pending[call.operation] = (message, event.at) }
      if case .consume = call.action { subscribing.insert(call.client) }
    case .completed(let operation, let outcome) where outcome.isConfirmed:
      guard let (message, since) = pending.removeValue(forKey: operation) else { return }
      confirmed.append((message, since, event.at))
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
    case .broker(let seen) where seen.kind == .undrained:
      guard let queue = seen.queue, let counts = seen.emptiness else { return }
      let totals = counts.queues.compactMap { count in
        count.ready.map { $0 + (count.unacknowledged ?? 0) }
      }
      leftOver[queue] = (totals + counts.replicas.compactMap(\.depth)).max()
    case .sessionOpened(let opening): clients[opening.session] = opening.client
    case .delivered(let delivery):
      guard let client = clients[delivery.receipt.session] else { return }
      lastDeliveries[client] = event.at
      if subscribing.remove(client) != nil { firstDeliveries.insert(event.at) }
    default: break
    }
  }
}
