import Procedures
import RecordingProxy

/// Which clients an operator has paused, and which cluster the others use.
struct ClientOrders: Hashable, Sendable {
  /// The clusters of a migration.
  enum Side: String, Sendable { case old, new }

  var pausedConsumers: Set<QueueName> = []
  /// The queues to which nobody may publish by name.
  var pausedPublishers: Set<QueueName> = []
  /// Nil while they are stopped.
  var consumers: Side? = .old
  var publishers: Side? = .old
  /// Whether consumers take all that is left, instead of keeping a backlog.
  var isDraining = false

  /// The cluster that must have all messages in the end.
  var finalSide: Side { consumers ?? publishers ?? .old }

  /// Nil while it is stopped. Other systems, and so their stand-ins, do not move.
  func side(ofConsumer queue: QueueName) -> Side? {
    if queue.isStandIn { return consumers == nil && isDraining ? nil : .old }
    return pausedConsumers.contains(queue) ? nil : consumers
  }

  /// Ignores the actions that are not about clients.
  mutating func follow(_ action: OperatorAction, _ arguments: [String]) {
    let queues = arguments.dropFirst().map { QueueName(vhost: arguments[0], name: $0) }
    let side = arguments.first.flatMap(Side.init(rawValue:))
    if action == .pauseClients || action == .pauseConsumers { pausedConsumers.formUnion(queues) }
    if action == .pauseClients || action == .pausePublishers { pausedPublishers.formUnion(queues) }
    if action == .resumeClients || action == .resumeConsumers { pausedConsumers.subtract(queues) }
    if action == .resumeClients || action == .resumePublishers { pausedPublishers.subtract(queues) }
    if action == .stopConsumers, consumers == side { consumers = nil }
    if action == .startConsumers { consumers = side }
    if action == .movePublishers { publishers = side }
  }
}

/// The publishers and consumers of a rehearsal.
protocol RehearsalClients: Sendable {
  /// Runs beside the other methods, until `close`.
  func serve() async
  /// Returns once there is load, and a backlog.
  func start() async throws
  func beginStep()
  /// Returns once the clients that must stop have stopped.
  func obey(_ orders: ClientOrders) async throws
  /// Returns once it is known whether they all work again after the last step.
  func awaitRecovery() async throws
  /// Ends the load, with every consumer running.
  func finish(after orders: ClientOrders) async throws
  func close()
}
