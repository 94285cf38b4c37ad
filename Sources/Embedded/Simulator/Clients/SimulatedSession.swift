import ClientLogic
import Environment
import Harness
import Operations
import Sessions

/// A client's session on a simulated cluster: the session machine of real clients, on a simulated
/// connection.
final class SimulatedSession: BrokerSession {
  /// Not held: the cluster's connections hold their sessions, also after a run.
  private unowned let cluster: SimulatedCluster
  private let node: NodeID
  private var failover: Failover?
  /// By lane.
  private var reports: [(SessionEvent) -> Void]
  private var driver: SessionDriver
  private var batch = CommandBatch()
  private var timer: UInt64?
  private var connection: SimulatedConnection?
  private var attempts = 0
  private var inputs: [SessionDriver.Input] = []
  private var isFeeding = false

  init(
    to node: NodeID, of cluster: SimulatedCluster, settings: SessionSettings,
    report: @escaping (SessionEvent) -> Void
  ) {
    self.cluster = cluster
    self.node = node
    reports = [report]
    driver = SessionDriver(settings)
  }

  func start() { feed(.start) }

  func follow(_ failover: Failover) { self.failover = failover }

  func submit(_ command: SessionCommand) {
    guard batch.add(command) else { return }
    cluster.executor.schedule(at: cluster.executor.now) { [self] in submitBatch() }
  }

  func stop() {
    submitBatch()
    feed(.stop)
  }

  func addSession(report: @escaping (SessionEvent) -> Void) -> (any BrokerSession)? {
    let lane = driver.addLane()
    reports.append(report)
    return AddedSession { [self] in feed(.submitOnLane(lane, $0)) }
  }

  private func submitBatch() {
    let commands = batch.take()
    if !commands.isEmpty { feed(.submit(commands)) }
  }

  /// An input that arises from an action comes after the other actions.
  private func feed(_ input: SessionDriver.Input) {
    inputs.append(input)
    if isFeeding { return }
    isFeeding = true
    var next = 0
    while next < inputs.count {
      let input = inputs[next]
      next += 1
      for action in driver.receive(input, at: cluster.executor.now) { perform(action) }
    }
    inputs.removeAll(keepingCapacity: true)
    isFeeding = false
  }

  private func perform(_ action: SessionDriver.Action) {
    switch action {
    case .connect: connect()
    case .write(let bytes): if let connection { cluster.send(bytes, from: connection) }
    case .disconnect:
      if let connection { cluster.disconnect(connection) }
      connection = nil
    case .setTimer(let instant): setTimer(instant)
    case .event(let event, let lane): reports[lane](event)
    }
  }

  private func connect() {
    attempts += 1
    let attempt = attempts
    let connection = SimulatedConnection(node: failover?.next() ?? node) { [self] news in
      // What still comes on an earlier connection is nobody's.
      guard self.connection != nil, attempt == attempts else { return }
      switch news {
      case .connected: feed(.connected)
      case .bytes(let bytes): feed(.bytes(bytes))
      case .refused(let why):
        self.connection = nil
        feed(.connectFailed(why))
      case .ended(let why):
        self.connection = nil
        feed(.connectionClosed(why))
      }
    }
    self.connection = connection
    cluster.connect(connection)
  }

  private func setTimer(_ instant: Instant) {
    if let timer { cluster.executor.cancel(timer) }
    timer = cluster.executor.schedule(at: instant) { [self] in
      timer = nil
      feed(.timer)
    }
  }
}
