import Environment
import Harness
import Judging
import Operations

/// The sign of `waiting-under-same-tag`: a consumer subscribed again while the queue still knew its
/// former subscription, so that channel and queue numbered its deliveries differently.
struct Resubscriptions {
  private struct Subscription {
    let client: ClientID
    let start: Instant
    var end = Instant.never
    /// Whether a delivery came with the answer, as one for the former subscription does.
    var hasEarlyDelivery = false
  }

  private static let early = Duration.milliseconds(20)
  /// How long a busy queue may still count a delivery as held after its client has settled it.
  private static let settling = Duration.seconds(5)

  /// Those that a channel delivered again after it had subscribed while it held them. If it
  /// requeues both deliveries at once, the queue has two copies from then on.
  private(set) var repeated: Set<MessageID> = []
  /// Those that were published during a subscription whose channel can have taken them for
  /// duplicates. They arrive late or never.
  private(set) var skipped: Set<MessageID> = []

  init(of queue: QueueID, in events: [TimedEvent]) {
    var calls: [OperationID: (action: Action, client: ClientID, at: Instant)] = [:]
    var clients: [SessionID: ClientID] = [:]
    var held: [ClientID: [(receipt: Receipt, until: Instant?)]] = [:]
    var carried: [ClientID: [Receipt]] = [:]
    var (cancelled, subscribing) = (Set<ClientID>(), Set<ClientID>())
    var subscriptions: [Subscription] = []
    var published: [(message: MessageID, from: Instant, to: Instant)] = []
    func current(_ client: ClientID) -> Int? {
      subscriptions.lastIndex { $0.client == client }.flatMap {
        subscriptions[$0].end == .never ? $0 : nil
      }
    }
    for timed in events {
      switch timed.event {
      case .sessionOpened(let opening):
        let client = opening.client
        (clients[opening.session], held[client], carried[client]) = (client, [], [])
        cancelled.remove(client)
        if let place = current(client) { subscriptions[place].end = timed.at }
      case .invoked(let call) where call.queue == queue:
        calls[call.operation] = (call.action, call.client, timed.at)
        guard case .consume = call.action else { continue }
        held[call.client]?.removeAll { $0.until.map { $0 < timed.at } == true }
        carried[call.client] = held[call.client]?.map(\.receipt)
        subscribing.insert(call.client)
      case .completed(let operation, .ok):
        guard let (action, client, since) = calls.removeValue(forKey: operation) else { continue }
        if case .publish(let message) = action { published.append((message, since, timed.at)) }
        if action == .cancel {
          cancelled.insert(client)
          if let place = current(client) { subscriptions[place].end = timed.at }
        }
        if case .consume = action, subscribing.remove(client) != nil, cancelled.contains(client) {
          subscriptions.append(Subscription(client: client, start: timed.at))
        }
      case .delivered(let delivery) where delivery.queue == queue:
        let receipt = delivery.receipt
        guard let client = clients[receipt.session] else { continue }
        held[client, default: []].append((receipt, nil))
        // Until the answer, deliveries are those of the former subscription.
        defer { if subscribing.contains(client) { carried[client, default: []].append(receipt) } }
        guard let place = current(client) else { continue }
        if carried[client, default: []].contains(where: receipt.repeats) {
          repeated.insert(receipt.message)
        } else if timed.at <= subscriptions[place].start + Self.early {
          subscriptions[place].hasEarlyDelivery = true
        }
      case .settled(let settled):
        guard let client = clients[settled.session] else { continue }
        held[client] = held[client]?.compactMap { receipt, until in
          let end = until ?? (settled.covers(receipt.tag) ? timed.at + Self.settling : nil)
          return end.map { $0 < timed.at } == true ? nil : (receipt, end)
        }
      default: break
      }
    }
    let ahead = subscriptions.filter(\.hasEarlyDelivery)
    skipped = Set(
      published.filter { publish in
        ahead.contains { $0.start <= publish.to && publish.from <= $0.end }
      }.map(\.message))
  }

  /// Whether every violation of a queue is about one of these messages. `hasSkippedFirst` says that
  /// the saved state shows a consumer whose channel dropped its first delivery.
  func explain(_ queue: QueueResult, hasSkippedFirst: Bool = false) -> Bool {
    let missing = queue.undrainedMessages
    return queue.deciding.filter(queue.violates).allSatisfy { guarantee in
      let witnesses = queue.finding(guarantee)?.witnesses ?? []
      let messages = witnesses.map(\.message)
      func areAll(in explained: Set<MessageID>) -> Bool {
        !messages.isEmpty && messages.allSatisfy { $0.map(explained.contains) == true }
      }
      switch guarantee {
      case .flaggedRedelivery, .noResurrection, .exclusiveHold:
        return areAll(in: repeated)
      case .deadLetterOrder:
        // A second copy can overtake any message.
        return !witnesses.isEmpty && witnesses.allSatisfy(namesRepeatedMessage)
      case .channelOrder: return areAll(in: skipped)
      case .linearizableFIFO, .linearizableBag, .queueLimits:
        return areAll(in: repeated.union(skipped))
      // Such deliveries can use up the prefetch of the one active consumer.
      case .progress: return hasSkippedFirst
      case .eventualDrain, .noOrphans:
        return hasSkippedFirst
          || !missing.isEmpty && missing.allSatisfy(skipped.contains)
      default: return false
      }
    }
  }

  private func namesRepeatedMessage(_ witness: Witness) -> Bool {
    witness.message.map(repeated.contains) == true
      || witness.statement.parts.contains { part in
        if case .message(let message) = part { repeated.contains(message) } else { false }
      }
  }

  /// The same for the dead-letter queue, which only the second copies can reach.
  func explain(deadLetters queue: QueueResult) -> Bool {
    var copies = self
    copies.skipped = []
    return copies.explain(queue)
  }
}

extension Receipt {
  fileprivate func repeats(_ earlier: Receipt) -> Bool {
    message == earlier.message && redelivered == earlier.redelivered
  }
}
