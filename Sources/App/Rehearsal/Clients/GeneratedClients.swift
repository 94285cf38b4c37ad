import AMQP
import Environment
import Glibc
import Hosts
import Locks
import Sockets
import SystemControl
import Systems

/// Stoat's own publishers and consumers, on one thread that follows the latest orders.
final class GeneratedClients: RehearsalClients {
  /// What the clients do.
  struct Load: Sendable {
    var routes: [MessageFlow.Route]
    var consumed: [MessageFlow.Place]
    /// Messages per second on all routes together.
    var rate: Int
    /// Per queue.
    var backlog: Int
    /// Whether consumers declare their queues as they did before the migration.
    var redeclares: Bool
    var identify: LoadConsumer.Identify = { properties, _ in
      properties.messageID.flatMap { Int($0) }
    }
  }

  private struct State {
    /// Nil until the clients start.
    var orders: ClientOrders?
    /// The orders that all clients have carried out.
    var obeyed: ClientOrders?
    var isClosed = false
  }

  private static let patience = Duration.seconds(120)

  private let state = Lock(State())
  private let load: Load
  private let flow: MessageFlow
  private let clusters: ClusterAddresses
  private let recorder: RehearsalRecorder

  init(
    _ load: Load, in flow: MessageFlow, on clusters: ClusterAddresses, recorder: RehearsalRecorder
  ) {
    (self.load, self.flow, self.clusters, self.recorder) = (load, flow, clusters, recorder)
  }

  func start() async throws { try await obey(ClientOrders()) }

  func obey(_ orders: ClientOrders) async throws {
    state.withLock { $0.orders = orders }
    let deadline = ContinuousClock.now + Self.patience
    while state.withLock({ $0.obeyed }) != orders {
      guard ContinuousClock.now < deadline else {
        throw SystemFailure(.timedOut, "the publishers' messages were not confirmed in time")
      }
      try await Task.sleep(for: .milliseconds(10))
    }
  }

  func drain(after orders: ClientOrders) async throws { try await obey(orders.draining) }

  func close() { state.withLock { $0.isClosed = true } }

  func serve() async { await onOwnThread { self.run() } }

  private func run() {
    while state.withLock({ $0.orders == nil && !$0.isClosed }) { usleep(10_000) }
    var loop = LoadLoop(load, in: flow, on: clusters, recorder: recorder)
    while let orders = state.withLock({ $0.isClosed ? nil : $0.orders }) {
      if loop.turn(orders) { state.withLock { $0.obeyed = orders } }
    }
  }
}

/// How clients reach the clusters of a run. Both have the same user.
struct ClusterAddresses: Sendable {
  let old: [Endpoint]
  /// Empty for a migration in place.
  let new: [Endpoint]
  let login: Credentials

  func nodes(of side: ClientOrders.Side) -> [Endpoint] { side == .old ? old : new }
}

extension ClientOrders {
  /// No publisher runs, and every consumer does.
  var draining: ClientOrders {
    ClientOrders(consumers: consumers ?? publishers ?? .old, publishers: nil, isDraining: true)
  }
}

/// The sessions of the generated clients.
private struct LoadLoop {
  private let load: GeneratedClients.Load
  private let clusters: ClusterAddresses
  private let clock = MonotonicClock()
  private var publishers: [(client: LoadPublisher, side: ClientOrders.Side?)] = []
  private var consumers: [(client: LoadConsumer, side: ClientOrders.Side?)] = []
  /// Sessions that are closing.
  private var leaving: [PolledSession] = []

  init(
    _ load: GeneratedClients.Load, in flow: MessageFlow, on clusters: ClusterAddresses,
    recorder: RehearsalRecorder
  ) {
    (self.load, self.clusters) = (load, clusters)
    let interval = Duration.seconds(load.routes.count) / load.rate
    let streams = load.routes.enumerated().map { index, route in
      let queues = flow.destinations(of: route)?.map(\.label) ?? []
      return LoadPublisher.Stream(
        route: route,
        number: recorder.addRoute(route.name, isByName: route.exchange.isEmpty, to: queues),
        backlog: route.exchange.isEmpty ? load.backlog : 0,
        due: .zero + interval * index / load.routes.count)
    }
    publishers = streams.grouped { [$0.route.vhost, "\($0.number % clusters.old.count)"] }.map {
      (LoadPublisher($0, interval: interval, recorder: recorder), nil)
    }
    consumers = load.consumed.map { place in
      let consumer = LoadConsumer(of: place, recorder: recorder, identify: load.identify)
      if load.redeclares { consumer.declaration = flow.arguments[place] }
      return (consumer, nil)
    }
  }

  /// Serves all sessions once. Returns whether the orders have been carried out.
  mutating func turn(_ orders: ClientOrders) -> Bool {
    serve()
    var isObeyed = true
    let now = clock.now()
    for (index, (client, side)) in publishers.enumerated() {
      let wanted = orders.publishers.map { client.vhost == TestExport.standInVhost ? .old : $0 }
      if side == wanted {
        client.publish(at: now, except: orders.pausedPublishers)
      } else if client.isIdle {
        client.session = replace(client.session, by: wanted, in: client.vhost, turn: index)
        publishers[index].side = wanted
      }
      isObeyed =
        isObeyed && publishers[index].side == wanted && client.hasSentBacklog
        && client.hasPaused(orders.pausedPublishers)
    }
    for (index, (client, side)) in consumers.enumerated() {
      var wanted = orders.pausedConsumers.contains(client.place) ? nil : orders.consumers
      if client.place.isStandIn { wanted = .old }
      if orders.isDraining { client.declaration = nil }
      if side != wanted {
        client.session = replace(client.session, by: wanted, in: client.place.vhost, turn: index)
        consumers[index].side = wanted
      }
      client.consume(at: now, keeping: orders.isDraining ? 0 : load.backlog)
    }
    return isObeyed && leaving.isEmpty
  }

  private mutating func replace(
    _ session: PolledSession?, by side: ClientOrders.Side?, in vhost: String, turn: Int
  ) -> PolledSession? {
    if let session {
      session.feed(.stop)
      leaving.append(session)
    }
    var login = clusters.login
    login.virtualHost = vhost
    return side.map { side in
      let nodes = clusters.nodes(of: side).compactMap { TCPEndpoint("\($0.host):\($0.port)") }
      return PolledSession(
        to: nodes, first: turn, login, configuration: Self.configuration, clock: clock)
    }
  }

  private static var configuration: SessionConfiguration {
    var configuration = SessionConfiguration()
    configuration.prefetch = 20
    configuration.heartbeat = .seconds(5)
    configuration.handshakeTimeout = .seconds(3)
    configuration.reconnectMaximum = .milliseconds(500)
    // A confirm that comes after a partition must count.
    configuration.confirmTimeout = .seconds(300)
    return configuration
  }

  private mutating func serve() {
    let clock = clock
    var sessions: [(session: PolledSession?, take: (ChannelEvent) -> Void)] =
      publishers.map { ($0.client.session, $0.client.take) }
    sessions += consumers.map { client, _ in (client.session, { client.take($0, at: clock.now()) })
    }
    sessions += leaving.map { ($0, { _ in }) }
    var polled = sessions.map { entry in
      entry.session?.flush()
      return entry.session?.interest ?? pollfd(fd: -1, events: 0, revents: 0)
    }
    // A fixed pace bounds the work of this loop, which visits every session.
    usleep(10_000)
    _ = poll(&polled, nfds_t(polled.count), 0)
    for (entry, state) in zip(sessions, polled) {
      entry.session?.advance(state).forEach(entry.take)
    }
    leaving.removeAll(where: \.isStopped)
  }
}
