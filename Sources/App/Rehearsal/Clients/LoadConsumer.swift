import AMQP
import Environment
import Systems

/// The consumer of one queue, on its own connection. It acks only while the queue has more than its
/// backlog, so the queue never empties.
final class LoadConsumer {
  /// The number in the history of a message that a queue delivers; nil for a foreign one.
  typealias Identify = @Sendable (BasicProperties, MessageFlow.Place) -> Int?

  private enum Subscription {
    case none(until: Instant)
    case declaring, starting, running
  }

  let place: MessageFlow.Place
  var session: PolledSession? {
    didSet { (held, subscription) = ([], .none(until: .zero)) }
  }
  /// What it declares before it subscribes, as an unchanged client would.
  var declaration: FieldTable?
  private let recorder: RehearsalRecorder
  private let identify: Identify
  private var subscription = Subscription.none(until: .zero)
  private var held: [ChannelDelivery] = []
  private var lastToken: UInt64 = 0
  /// That of the declaration or subscription under way.
  private var request: UInt64 = 0

  init(of place: MessageFlow.Place, recorder: RehearsalRecorder, identify: @escaping Identify) {
    (self.place, self.recorder, self.identify) = (place, recorder, identify)
  }

  func take(_ event: ChannelEvent, at now: Instant) {
    switch event {
    case .delivered(let delivery): held.append(delivery)
    case .consumerCancelled: session?.feed(.closeConnection)
    case .lost(_, let reason):
      (held, subscription, request) = ([], .none(until: now + .milliseconds(500)), 0)
      guard let notice = reason.notice, notice.replyCode == 406, declaration != nil else { return }
      recorder.record(
        .problem, "an unchanged client cannot declare \(place.label): \(notice.replyText)")
      declaration = nil
    case .completed(request, .ok(.declared)): subscribe()
    case .completed(request, .ok): subscription = .running
    case .completed(request, _): session?.feed(.drop)
    default: break
    }
  }

  func consume(at now: Instant, keeping backlog: Int) {
    guard let session, session.isOpen else { return }
    if case .none(let until) = subscription, until <= now {
      guard let declaration else { return subscribe() }
      subscription = .declaring
      request = submit(
        .declare(QueueDeclaration(queue: place.name, durable: true, arguments: declaration)))
    }
    while !held.isEmpty, backlog == 0 || recorder.outstanding(in: place.label) > backlog {
      let delivery = held.removeFirst()
      if let message = identify(delivery.properties, place) {
        recorder.record(.handled, place.label, message: message)
      }
      _ = submit(.ack(delivery.reference, multiple: false))
    }
  }

  private func subscribe() {
    subscription = .starting
    request = submit(.consume(ConsumeRequest(queue: place.name, consumerTag: "stoat")))
  }

  private func submit(_ operation: ChannelOperation) -> UInt64 {
    lastToken += 1
    session?.submit(operation, token: lastToken)
    return lastToken
  }
}
