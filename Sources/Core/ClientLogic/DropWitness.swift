import Harness
import Operations

/// The state machine of a `DropWitnessPlan.Consumer`.
struct DropWitness: Sendable {
  /// Each stage but the first and the last waits for the answer to one command.
  private enum Stage: UInt32, Sendable {
    case closed, declaring, binding, subscribing, counting, listening
  }

  enum Action: Sendable {
    case submit(SessionCommand)
    /// The queue is bound, so drops reach it from now on.
    case bound
    case dropped(MessageID, from: QueueID)
  }

  private static let prefetch = 1_000

  let plan: DropWitnessPlan.Consumer
  private var stage = Stage.closed
  private var isBound = false
  private var isFinishing = false

  init(_ plan: DropWitnessPlan.Consumer) { self.plan = plan }

  /// Whether it has yet to subscribe or, after `finish`, to empty its queue.
  var isBusy: Bool { isFinishing ? stage == .counting : stage != .listening }

  /// Starts to check that its queue is empty.
  mutating func finish() -> [Action] {
    isFinishing = true
    return stage == .listening ? enter(.counting) : []
  }

  mutating func receive(_ event: SessionEvent) -> [Action] {
    switch event {
    case .opened: return enter(isBound ? .subscribing : .declaring)
    case .lost: return enter(.closed)
    case .consumerCancelled: return [.submit(.closeChannel)]
    case .completed(let operation, let outcome): return complete(operation, outcome)
    case .delivered(let incarnation, let receipt):
      let ack = SessionCommand.settle(
        incarnation: incarnation, tag: receipt.tag, multiple: false, kind: .ack)
      let actions: [Action] = plan.sendsAcks ? [.submit(ack)] : []
      guard let publisher = plan.publishers[receipt.message.client] else { return actions }
      let message = MessageID(client: publisher.id, sequence: receipt.message.sequence)
      return [.dropped(message, from: publisher.queue)] + actions
    default: return []
    }
  }

  private mutating func complete(_ operation: OperationID, _ outcome: SessionOutcome) -> [Action] {
    // The queue may have gone with its node's data.
    if case .indefinite(.channelClosed, _) = outcome { isBound = false }
    guard operation.rawValue == stage.rawValue else { return [] }
    switch (stage, outcome) {
    case (.declaring, .accepted): return enter(.binding)
    case (.binding, .accepted):
      isBound = true
      return [.bound] + enter(.subscribing)
    case (.subscribing, .accepted): return enter(isFinishing ? .counting : .listening)
    case (.counting, .counted(let ready, _)): return enter(ready > 0 ? .counting : .listening)
    default: return []
    }
  }

  private mutating func enter(_ next: Stage) -> [Action] {
    stage = next
    let operation = OperationID(next.rawValue)
    return switch next {
    case .declaring: [.submit(.declare(operation, queue: plan.queue, deadLetters: nil))]
    case .binding: [.submit(.bind(operation, queue: plan.queue.name, key: plan.routingKey))]
    case .subscribing:
      [.submit(.consume(operation, queue: plan.queue.name, prefetch: Self.prefetch))]
    case .counting: [.submit(.count(operation, queue: plan.queue.name))]
    case .closed, .listening: []
    }
  }
}
