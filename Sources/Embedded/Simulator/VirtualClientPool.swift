package import ClientLogic
import Environment
package import Harness
package import Operations

/// All clients of a virtual run: the interpreter and sessions that live on an executor.
package struct VirtualClientPool: OperatedClientPool {
  /// Makes a session to a node under a name, which reports on the executor's thread.
  package typealias Connect =
    @Sendable (NodeID, _ name: String, QueueID?, @escaping (SessionEvent) -> Void) ->
    any BrokerSession

  private let executor: VirtualExecutor
  private let connect: Connect
  private let clients: ExecutorBound<ClientLoop>

  /// A pool of these clients. `sink` gets every event of the history, in order.
  package init(
    executor: VirtualExecutor, clients: [ClientPlan], queues: [QueueDescription],
    connect: @escaping Connect, sink: @escaping @Sendable (TimedEvent) -> Void
  ) {
    self.executor = executor
    self.connect = connect
    let timer = VirtualTimer(executor)
    let loop = ClientLoop(
      clients: clients, queues: queues, now: { executor.now },
      connect: { connect($0.node, $0.sessionName, $0.queue, $1) }, sink: sink,
      schedule: { timer.set($0) })
    timer.clients = loop
    self.clients = ExecutorBound(loop, to: executor)
  }

  /// Declares queues through a session of its own.
  package func declare(
    _ queues: [QueuePlan], on node: NodeID, within timeout: Duration
  ) async throws {
    var declarer = QueueDeclarer(queues)
    var isFinished = false
    var refusal: SystemFailure?
    var session: (any BrokerSession)?
    session = connect(node, "declare", nil) { event in
      if isFinished || refusal != nil { return }
      switch declarer.receive(event) {
      case .wait: break
      case .submit(let command): session?.submit(command)
      case .finish: isFinished = true
      case .fail(let failure): refusal = failure
      }
    }
    defer {
      session?.stop()
      session = nil
    }
    session?.start()
    let deadline = executor.now + timeout
    while !isFinished {
      if let refusal { throw refusal }
      guard executor.now < deadline else { throw declarer.failure(after: timeout) }
      try await executor.sleep(until: min(deadline, executor.now + Self.look))
    }
  }

  /// Counts through a session of its own.
  package func count(
    _ queues: [QueueDescription], on node: NodeID, within timeout: Duration
  ) async throws -> [PassiveQueueCount?] {
    var counter = QueueCounter(queues.map(\.name))
    var isFinished = false
    var session: (any BrokerSession)?
    session = connect(node, "count", nil) { event in
      if isFinished { return }
      switch counter.receive(event) {
      case .wait: break
      case .submit(let command): session?.submit(command)
      case .finish: isFinished = true
      }
    }
    defer {
      session?.stop()
      session = nil
    }
    session?.start()
    let deadline = executor.now + timeout
    while !isFinished, executor.now < deadline {
      try await executor.sleep(until: min(deadline, executor.now + Self.look))
    }
    return counter.counts
  }

  package func perform(
    _ command: SessionCommand, on node: NodeID, within timeout: Duration
  ) async throws -> SessionOutcome {
    var single = SingleCommand(command)
    var session: (any BrokerSession)?
    session = connect(node, "operator", nil) { event in
      if let command = single.receive(event) { session?.submit(command) }
    }
    defer {
      session?.stop()
      session = nil
    }
    session?.start()
    let deadline = executor.now + timeout
    while single.outcome == nil, executor.now < deadline {
      try await executor.sleep(until: min(deadline, executor.now + Self.look))
    }
    return single.outcomeAtDeadline
  }

  /// How often a declaration is looked at.
  private static let look = Duration.milliseconds(1)

  /// Opens all sessions.
  package func start() async throws { clients.value.start() }

  /// Enters a phase.
  package func enter(_ phase: Phase) async throws { clients.value.post(.phase(phase)) }

  /// Puts an event of the nemesis or of the system into the history.
  package func observe(_ event: Event) { clients.value.post(.observed(event)) }

  /// Lets consumers ask behind their deliveries.
  package func flush(_ queues: [QueueID]) async throws { clients.value.post(.flush(queues)) }

  /// Closes all sessions.
  package func stop() async throws { clients.value.stop() }

  /// What the clients are at; virtual time is never late.
  package func snapshot() async throws -> Snapshot { clients.value.snapshot(largestLag: .zero) }
}

/// The one timer of a loop of clients.
private final class VirtualTimer {
  private let executor: VirtualExecutor
  private var number: UInt64?
  weak var clients: ClientLoop?

  init(_ executor: VirtualExecutor) {
    self.executor = executor
  }

  func set(_ instant: Instant) {
    if let number { executor.cancel(number) }
    number = executor.schedule(at: instant) { [self] in
      number = nil
      clients?.tick()
    }
  }
}
