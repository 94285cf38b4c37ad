import AMQP
import Applications
import Environment
import Glibc
import Hosts
import Locks
import RecordingProxy
import Sockets
import SystemControl
import Systems

/// Stoat's own publishers and consumers, on one thread that follows the latest orders. They connect
/// through the recording proxy, as a user's program does.
final class GeneratedClients: RehearsalClients {
  /// The proxy's ports to one cluster, which balance over its nodes.
  typealias Ports = (publishers: Int, consumers: Int)

  /// The programs that they count as in a history.
  static let names = ["stoat-publishers", "stoat-consumers"]

  private struct State {
    /// Nil until the clients start.
    var orders: ClientOrders?
    /// The orders that all clients have carried out.
    var obeyed: ClientOrders?
    /// Nil before the first step.
    var stepStart: ContinuousClock.Instant?
    var idleTime = Duration.zero
    var unserved: [String] = []
    var isClosed = false
  }

  private static let patience = Duration.seconds(120)
  /// How long a step waits for a full queue, before its consumer makes room as an operator would.
  private static let fullTime = Duration.seconds(8)
  private static let recoveryTime = Duration.seconds(30)
  /// Stoat's drain takes what the consumers have not got by then.
  private static let drainTime = Duration.seconds(20)

  private let state = Lock(State())
  private let plan: LoadPlan
  private let habits: LoadState.Habits
  private let ports: [ClientOrders.Side: Ports]
  private let login: Credentials
  private let nodes: Int
  private let host: ApplicationHost

  init(
    _ plan: LoadPlan, habits: LoadState.Habits, ports: [ClientOrders.Side: Ports], nodes: Int,
    login: Credentials, host: ApplicationHost
  ) {
    self.host = host
    self.plan = plan
    self.habits = habits
    self.ports = ports
    self.nodes = nodes
    self.login = login
  }

  func start() async throws {
    // A message with a short TTL would expire before its consumer is there.
    try await obey(ClientOrders(publishers: nil))
    try await obey(ClientOrders())
    try await Task.sleep(for: .seconds(1))
  }

  func beginStep() { state.withLock { $0.stepStart = .now } }

  func obey(_ orders: ClientOrders) async throws {
    state.withLock { $0.orders = orders }
    let deadline = ContinuousClock.now + Self.patience
    while state.withLock({ $0.obeyed }) != orders {
      guard ContinuousClock.now < deadline else {
        throw SystemFailure(.timedOut, "the clients were not served in time")
      }
      try await Task.sleep(for: .milliseconds(10))
    }
  }

  /// Stoat's drain would otherwise hide a consumer that cannot subscribe.
  func awaitRecovery() async throws {
    let deadline = ContinuousClock.now + Self.recoveryTime
    var unserved = state.withLock { $0.unserved }
    while !unserved.isEmpty, ContinuousClock.now < deadline {
      try await Task.sleep(for: .milliseconds(100))
      unserved = state.withLock { $0.unserved }.filter(unserved.contains)
    }
    host.note { record, _ in record.unservedClients = unserved }
  }

  func finish(after orders: ClientOrders) async throws {
    try await obey(ClientOrders(consumers: orders.finalSide, publishers: nil, isDraining: true))
    let deadline = ContinuousClock.now + Self.drainTime
    repeat {
      try await Task.sleep(for: .milliseconds(250))
    } while state.withLock({ $0.idleTime }) < .milliseconds(500) && ContinuousClock.now < deadline
    try await obey(ClientOrders(consumers: nil, publishers: nil, isDraining: true))
  }

  func close() { state.withLock { $0.isClosed = true } }

  func serve() async { await onOwnThread { self.run() } }

  private func run() {
    while state.withLock({ $0.orders == nil && !$0.isClosed }) { usleep(10_000) }
    let load = LoadState(plan, habits: habits) { [host] queue in
      host.note { record, _ in
        record.alteringQueues = (record.alteringQueues + [queue.label]).uniqued()
      }
    }
    var loop = LoadLoop(load, ports: ports, nodes: nodes, login: login)
    while let orders = state.withLock({ $0.isClosed ? nil : $0.orders }) {
      let start = state.withLock { $0.stepStart }
      load.makesRoom = start.map { .now - $0 > Self.fullTime } == true
      let (isObeyed, idleTime) = (loop.turn(orders), loop.idleTime)
      state.withLock { state in
        state.idleTime = idleTime
        state.unserved = loop.unserved
        if isObeyed { state.obeyed = orders }
      }
    }
  }
}

/// The sessions of the generated clients.
private struct LoadLoop {
  private let ports: [ClientOrders.Side: GeneratedClients.Ports]
  private let login: Credentials
  private let clock = MonotonicClock()
  private var publishers: [(client: LoadPublisher, side: ClientOrders.Side?)] = []
  private var consumers: [(client: LoadConsumer, side: ClientOrders.Side?)] = []
  /// Sessions that are closing.
  private var leaving: [PolledSession] = []

  init(
    _ load: LoadState, ports: [ClientOrders.Side: GeneratedClients.Ports], nodes: Int,
    login: Credentials
  ) {
    self.ports = ports
    self.login = login
    let plan = load.plan
    publishers = plan.streams.indices.grouped { [plan.streams[$0].route.vhost, "\($0 % nodes)"] }
      .map { (LoadPublisher($0, of: load), nil) }
    consumers = plan.consumed.compactMap { plan.queues[$0] }.map {
      (LoadConsumer(of: $0, in: load), nil)
    }
  }

  /// How long no consumer has settled a message.
  var idleTime: Duration { clock.now() - (consumers.map(\.client.lastSettlement).max() ?? .zero) }

  /// The running clients that have no connection or no subscription.
  var unserved: [String] {
    publishers.filter { $0.side != nil && $0.client.session?.isOpen != true }
      .map { "a publisher in \($0.client.vhost)" }
      + consumers.filter { $0.side != nil && !$0.client.isSubscribed }
      .map { "the consumer of \($0.client.queue.name.label)" }
  }

  /// Serves all sessions once. Returns whether the orders have been carried out.
  mutating func turn(_ orders: ClientOrders) -> Bool {
    serve()
    var isObeyed = true
    let now = clock.now()
    for (index, (client, side)) in publishers.enumerated() {
      let wanted = orders.publishers.map { client.vhost == TestExport.standInVhost ? .old : $0 }
      if side == wanted {
        client.publish(at: now, under: orders)
      } else if client.isIdle {
        let port = wanted.flatMap { ports[$0]?.publishers }
        client.session = replace(client.session, by: port, in: client.vhost)
        publishers[index].side = wanted
      }
      isObeyed =
        isObeyed && publishers[index].side == wanted && (wanted == nil || client.hasSentBacklog)
        && client.hasPaused(orders.pausedPublishers)
    }
    for (index, (client, side)) in consumers.enumerated() {
      let wanted = orders.side(ofConsumer: client.queue.name)
      if side != wanted {
        let port = wanted.flatMap { ports[$0]?.consumers }
        client.session = replace(
          client.session, by: port, in: client.queue.name.vhost, prefetch: client.queue.prefetch)
        consumers[index].side = wanted
      }
      client.consume(at: now, isDraining: orders.isDraining)
      if orders == ClientOrders(publishers: nil), !client.isSubscribed { isObeyed = false }
    }
    return isObeyed && leaving.isEmpty
  }

  private mutating func replace(
    _ session: PolledSession?, by port: Int?, in vhost: String, prefetch: Int = 0
  ) -> PolledSession? {
    if let session {
      session.feed(.stop)
      leaving.append(session)
    }
    guard let port, let proxy = TCPEndpoint("127.0.0.1:\(port)")
    else { return nil }
    var login = login
    login.virtualHost = vhost
    var configuration = SessionConfiguration()
    configuration.prefetch = UInt16(prefetch)
    configuration.heartbeat = .seconds(5)
    // The proxy may first try nodes that do not answer.
    configuration.handshakeTimeout = .seconds(8)
    configuration.reconnectMaximum = .milliseconds(500)
    // A confirm that comes after a partition must count.
    configuration.confirmTimeout = .seconds(300)
    return PolledSession(to: [proxy], login, configuration: configuration, clock: clock)
  }

  private mutating func serve() {
    typealias Entry = (session: PolledSession?, take: (ChannelEvent, Instant) -> Void)
    var sessions: [Entry] = publishers.map { ($0.client.session, $0.client.take) }
    sessions += consumers.map { ($0.client.session, $0.client.take) }
    sessions += leaving.map { ($0, { _, _ in }) }
    var polled = sessions.map { entry in
      entry.session?.flush()
      return entry.session?.interest ?? pollfd(fd: -1, events: 0, revents: 0)
    }
    // A fixed pace bounds the work of this loop, which visits every session.
    usleep(10_000)
    _ = poll(&polled, nfds_t(polled.count), 0)
    let now = clock.now()
    for (entry, state) in zip(sessions, polled) {
      for event in entry.session?.advance(state) ?? [] { entry.take(event, now) }
    }
    leaving.removeAll(where: \.isStopped)
  }
}
