import AMQP
import Environment
import RecordingProxy
import Systems

/// The consumer of one queue, on its own connection. It settles a message only while the queue has
/// more than its backlog, so the script always has messages to move.
final class LoadConsumer {
  private enum Subscription {
    case none(until: Instant)
    /// The requests that follow the one under way.
    case starting([ChannelOperation])
    case running
  }

  let queue: LoadQueue
  var session: PolledSession? {
    didSet {
      reset(until: .zero)
      lateRetry = nil
    }
  }
  private(set) var lastSettlement = Instant.zero
  private let load: LoadState
  /// Cleared once the broker has refused it, which the proxy reports.
  private var declaresQueue = true
  private var subscription = Subscription.none(until: .zero)
  private var request: UInt64 = 0
  private var held: [ChannelDelivery] = []
  private var acked: Set<String> = []
  /// By the token of their copies.
  private var republished: [UInt64: DeliveryReference] = [:]
  /// A copy for an exchange that only the script has used. It is sent after the last step, because
  /// a real backlog can outlast the script.
  private var lateRetry: Publication?

  init(of queue: LoadQueue, in load: LoadState) {
    self.queue = queue
    self.load = load
  }

  var isSubscribed: Bool { if case .running = subscription { true } else { false } }

  private func reset(until time: Instant) {
    held = []
    republished = [:]
    request = 0
    subscription = .none(until: time)
  }

  func take(_ event: ChannelEvent, at now: Instant) {
    if case .delivered(let delivery) = event { load.verify(delivery, from: queue.name) }
    switch event {
    // Holding it again would use up its delivery limit.
    case .delivered(let delivery) where delivery.arguments.redelivered: ack(delivery, at: now)
    case .delivered(let delivery): held.append(delivery)
    case .consumerCancelled: session?.feed(.closeConnection)
    case .lost(_, let reason):
      reset(until: now + .milliseconds(500))
      if reason.notice?.replyCode == ReplyCode.preconditionFailed { declaresQueue = false }
    case .completed(request, .ok):
      if case .starting(let rest) = subscription { start(rest) }
    case .completed(request, _): session?.feed(.drop)
    case .completed(let token, let outcome):
      guard let original = republished.removeValue(forKey: token) else { return }
      let isConfirmed = outcome == .ok(.confirmed)
      submit(isConfirmed ? .ack(original, multiple: false) : .reject(original, requeue: true))
    default: break
    }
  }

  func consume(at now: Instant, isDraining: Bool) {
    guard let session, session.isOpen else { return }
    if case .none(let until) = subscription, until <= now { start(setup) }
    if isDraining, isSubscribed, let copy = lateRetry.take() {
      lastSettlement = now
      submit(.publish(copy))
    }
    // After a fault, a queue may hold more than its estimated depth, and must still make room.
    let backlog = isDraining || (queue.isFull && load.makesRoom) ? 0 : queue.backlog
    while !held.isEmpty, backlog == 0 || load.depth(of: queue.name) > backlog {
      let isSlow = queue.isFull && !load.makesRoom && !isDraining
      if isSlow, now - lastSettlement < .seconds(1) { return }
      settle(held.removeFirst(), at: now)
    }
  }

  private var setup: [ChannelOperation] {
    var requests: [ChannelOperation] = []
    if load.habits.redeclares, declaresQueue, let arguments = queue.arguments {
      requests.append(
        .declare(QueueDeclaration(queue: queue.name.name, durable: true, arguments: arguments)))
    }
    if load.habits.rebinds { requests += queue.bindings.map(ChannelOperation.bind) }
    return requests + [.consume(ConsumeRequest(queue: queue.name.name, consumerTag: "stoat"))]
  }

  private func start(_ requests: [ChannelOperation]) {
    guard let first = requests.first else { return subscription = .running }
    subscription = .starting(Array(requests.dropFirst()))
    request = submit(first)
  }

  private func settle(_ delivery: ChannelDelivery, at now: Instant) {
    var properties = delivery.properties
    guard let handling = properties.type.flatMap(LoadState.Handling.init),
      properties.headers?["x-death"] == nil, let index = properties.appID.flatMap({ Int($0) }),
      load.plan.streams.indices.contains(index)
    else { return ack(delivery, at: now) }
    lastSettlement = now
    if handling == .reject {
      load.add(-1, to: [queue.name])
      load.add(1, to: load.plan.streams[index].rejection?.ends ?? [])
      submit(.reject(delivery.reference, requeue: false))
      return
    }
    properties.type = nil
    properties.headers = load.plan.streams[index].route.headers
    properties.messageID = "\(load.newToken())"
    var copy = Publication(
      exchange: delivery.arguments.exchange, routingKey: delivery.arguments.routingKey,
      mandatory: false, properties: properties, body: delivery.body)
    copy.seal()
    republished[submit(.publish(copy))] = delivery.reference
    if copy.exchange != load.plan.streams[index].route.exchange { lateRetry = copy }
  }

  private func ack(_ delivery: ChannelDelivery, at now: Instant) {
    lastSettlement = now
    // A duplicate has not added to the estimated depth.
    let isNew = delivery.properties.messageID.map { acked.insert($0).inserted } ?? true
    if isNew { load.add(-1, to: [queue.name]) }
    submit(.ack(delivery.reference, multiple: false))
  }

  @discardableResult
  private func submit(_ operation: ChannelOperation) -> UInt64 {
    let token = load.newToken()
    session?.submit(operation, token: token)
    return token
  }
}
