import DequeModule
package import Environment
package import Harness
package import Operations

/// The interpreter of a run and its sessions, driven by whoever calls: what pools in real and in
/// virtual time have in common. It belongs to one thread, where all calls and events happen.
package final class ClientLoop {
  /// Makes the session of a client, which reports to the closure.
  package typealias Connect =
    (ClientDescription, @escaping (SessionEvent) -> Void) -> any BrokerSession

  private let now: () -> Instant
  private let sink: (TimedEvent) -> Void
  private let schedule: (Instant) -> Void
  private var interpreter: Interpreter
  /// By client.
  private let styles: [SessionStyle?]
  private var sessions: [any BrokerSession] = []
  private var inbox = Deque<Interpreter.Input>()
  private var actions: [Interpreter.Action] = []
  private var isProcessing = false
  private var wake: Instant?
  /// Nil unless the workload churns queues.
  private var churn: ChurnLoop?
  /// Nil unless a queue drops messages by policy.
  private var witnesses: DropWitnessLoop?

  /// A loop of these clients. Events of the history go to `sink`. `schedule` asks for a call of
  /// `tick` at an instant, in place of what it asked for before.
  package init(
    clients: [ClientPlan], queues: [QueueDescription], now: @escaping () -> Instant,
    connect: Connect, sink: @escaping (TimedEvent) -> Void,
    schedule: @escaping (Instant) -> Void
  ) {
    self.now = now
    self.sink = sink
    self.schedule = schedule
    interpreter = Interpreter(clients: clients, queues: queues)
    styles = clients.map(\.style)
    var failovers: [Failover?] = []
    for client in clients {
      failovers.append(Failover(from: client.description.node, among: client.failoverNodes))
      if client.original != nil {
        sessions.append(CopiedSession())
        continue
      }
      let id = client.description.id
      // A session may outlive the run by the time that its orderly close takes.
      let failover = failovers[Int(client.connectionOwner?.rawValue ?? UInt32(sessions.count))]
      let report: (SessionEvent) -> Void = { [weak self] in
        if let failover, case .opened = $0 { self?.post(.moved(id, to: failover.node)) }
        self?.post(.session(id, $0))
      }
      let added = client.connectionOwner.flatMap {
        sessions[Int($0.rawValue)].addSession(report: report)
      }
      sessions.append(added ?? connect(client.description, report))
      if let failover { sessions.last?.follow(failover) }

    }
    if let planned = clients.first?.witnesses, !planned.isEmpty {
      witnesses = DropWitnessLoop(planned, connect: connect) { [weak self] in
        self?.post(.observed($0))
      }
    }
    var churners: [any SideClient] = []
    for plan in clients.flatMap(\.churners) {
      churners.append(QueueChurner(plan, index: churners.count))
    }
    for plan in clients.flatMap(\.routers) { churners.append(Router(plan, index: churners.count)) }
    if !churners.isEmpty {
      churn = ChurnLoop(churners, now: now, connect: connect, sink: sink)
      churn?.onChange = { [weak self] in self?.scheduleWake() }
    }
  }

  /// Opens all sessions.
  package func start() {
    for case (let session, let style?) in zip(sessions, styles) { session.submit(.adopt(style)) }
    for session in sessions + (witnesses?.sessions ?? []) { session.start() }
    churn?.start()
  }

  /// Closes all sessions.
  package func stop() {
    for session in sessions + (witnesses?.sessions ?? []) { session.stop() }
    churn?.stop()
  }

  /// The time has come for which `schedule` was called.
  package func tick() {
    wake = nil
    post(.tick)
  }

  /// Takes an input. What it leads to is done before this returns, unless this is called from
  /// within: then it is done before the outermost call returns.
  package func post(_ input: Interpreter.Input) {
    inbox.append(input)
    if !isProcessing { process() }
  }

  /// What the clients are at.
  package func snapshot(largestLag: Duration) -> Snapshot {
    var snapshot = Snapshot(interpreter, now: now(), largestLag: largestLag)
    snapshot.unauditedQueues = churn?.unaudited ?? 0
    snapshot.busyWitnesses = (witnesses?.busy ?? 0) + (churn?.preparing ?? 0)
    return snapshot
  }

  private func process() {
    isProcessing = true
    while let input = inbox.popFirst() {
      interpreter.receive(input, at: now(), into: &actions)
      var batch: [Interpreter.Action] = []
      swap(&batch, &actions)
      for action in batch {
        switch action {
        case .record(let event): sink(event)
        case .submit(let client, let command): sessions[Int(client.rawValue)].submit(command)
        }
      }
      batch.removeAll(keepingCapacity: true)
      swap(&batch, &actions)
      if let churn { churn.observe(input) }
      if let witnesses { witnesses.observe(input) }
    }
    isProcessing = false
    scheduleWake()
  }

  private func scheduleWake() {
    var earliest = interpreter.nextWake
    if let due = churn?.nextWake { earliest = min(earliest ?? due, due) }
    guard let next = earliest else { return }
    if let wake, wake <= next { return }
    wake = next
    schedule(next)
  }
}
