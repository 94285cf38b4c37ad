import DequeModule
import Environment
import Harness
import Operations

/// A client with its own queues. Its operations are `queueOperation` events.
protocol SideClient {

  var description: ClientDescription { get set }
  var failoverNodes: [NodeID] { get }
  /// Whether the load has to wait for it.
  var isPreparing: Bool { get }
  /// How many of its queues it has yet to audit.
  var unaudited: Int { get }
  var nextWake: Instant? { get }
  mutating func observe(_ event: Event, at now: Instant)
  mutating func receive(_ event: SessionEvent, at now: Instant) -> [QueueChurner.Action]
  mutating func advance(at now: Instant) -> [QueueChurner.Action]
}

/// The side clients of a run and their sessions. It belongs to the thread of its `ClientLoop`.
final class ChurnLoop {
  private let now: () -> Instant
  private let sink: (TimedEvent) -> Void
  private var churners: [any SideClient]
  private var sessions: [any BrokerSession] = []
  private var lateAnswers: [LateSideAnswers]
  private var inbox = Deque<(index: Int, event: SessionEvent)>()
  private var isProcessing = false
  /// Called when `nextWake` may have changed.
  var onChange: () -> Void = {}

  init(
    _ clients: [any SideClient], now: @escaping () -> Instant, connect: ClientLoop.Connect,
    sink: @escaping (TimedEvent) -> Void
  ) {
    self.now = now
    self.sink = sink
    churners = clients
    lateAnswers = clients.map { _ in LateSideAnswers() }
    for index in churners.indices {
      let failover = Failover(
        from: clients[index].description.node, among: clients[index].failoverNodes)
      let report: (SessionEvent) -> Void = { [weak self] event in
        if let failover, case .opened = event {
          self?.churners[index].description.node = failover.node
        }
        self?.inbox.append((index: index, event: event))
        self?.process()
      }
      sessions.append(connect(churners[index].description, report))
      if let failover { sessions[index].follow(failover) }
    }
  }

  var nextWake: Instant? { churners.compactMap(\.nextWake).min() }

  var preparing: Int { churners.count(where: \.isPreparing) }

  var unaudited: Int { churners.reduce(0) { $0 + $1.unaudited } }

  func start() {
    for session in sessions { session.start() }
  }

  func stop() {
    for session in sessions { session.stop() }
  }

  /// Takes an input of the interpreter, after the interpreter has recorded it.
  func observe(_ input: Interpreter.Input) {
    switch input {
    case .phase(let phase): tell(.phase(phase))
    case .observed(let event): tell(event)
    case .tick: process()
    case .session, .moved, .flush: break
    }
  }

  private func tell(_ event: Event) {
    for index in churners.indices { churners[index].observe(event, at: now()) }
    process()
  }

  /// A session may report from within `submit`, so its events wait in the inbox.
  private func process() {
    if isProcessing { return }
    isProcessing = true
    repeat {
      while let (index, event) = inbox.popFirst() {
        let actions = churners[index].receive(event, at: now())
        let late = lateAnswers[index].observe(event, actions: actions)
        perform(late.map(QueueChurner.Action.record) + actions, for: index)
      }
      for index in churners.indices {
        let actions = churners[index].advance(at: now())
        perform(actions, for: index)
      }
    } while !inbox.isEmpty
    isProcessing = false
    onChange()
  }

  private func perform(_ actions: [QueueChurner.Action], for index: Int) {
    for action in actions {
      switch action {
      case .record(let event): sink(TimedEvent(at: now(), event))
      case .submit(let command): sessions[index].submit(command)
      }
    }
  }
}
