import Procedures

/// Which clients an operator has paused, and which cluster the others use.
struct ClientOrders: Hashable, Sendable {
  /// The clusters of a migration.
  enum Side: String, Sendable { case old, new }

  var pausedConsumers: Set<MessageFlow.Place> = []
  /// The queues to which nobody may publish by name.
  var pausedPublishers: Set<MessageFlow.Place> = []
  /// Nil while they are stopped.
  var consumers: Side? = .old
  var publishers: Side? = .old
  /// Whether consumers take all that is left, instead of keeping a backlog.
  var isDraining = false

  /// Ignores the actions that are not about clients.
  mutating func follow(_ action: OperatorAction, _ arguments: [String]) {
    let queues = arguments.dropFirst().map { MessageFlow.Place(vhost: arguments[0], name: $0) }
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
  /// Returns once the clients that must stop have stopped.
  func obey(_ orders: ClientOrders) async throws
  /// Stops the publishers, and lets the consumers take what is left.
  func drain(after orders: ClientOrders) async throws
  func close() async
}
