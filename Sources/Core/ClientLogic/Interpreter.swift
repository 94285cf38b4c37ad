import DequeModule
package import Environment
package import Harness
package import Operations

/// Runs the clients of a plan: takes what sessions report, says what they do next and what the
/// history records. A value without clock, socket or randomness: the real runner and a simulator
/// are two shells around it.
///
/// The shell calls `receive` for every input with the present instant and carries the actions out
/// in order. It calls with `.tick` no later than `nextWake`.
package struct Interpreter: Sendable {
  /// Something that happened outside.
  package enum Input: Sendable {
    /// A client's session reported something.
    case session(ClientID, SessionEvent)
    /// The client's next session is on this node.
    case moved(ClientID, to: NodeID)
    /// Time has passed.
    case tick
    /// The run enters a phase.
    case phase(Phase)
    /// A fault or the system made an event for the history.
    case observed(Event)
    /// Each consumer of these queues is to ask on its own channel what its queue holds: the answer
    /// comes behind everything that was delivered to it before.
    case flush([QueueID])
  }

  /// Something that the shell has to do.
  package enum Action: Sendable {
    /// Append this to the history.
    case record(TimedEvent)
    /// Hand this to the client's session.
    case submit(ClientID, SessionCommand)
  }

  /// The most operations a client may have unanswered; a generator that wants more waits.
  package static let maximumOutstanding = 20_000
  /// The most deliveries that a consumer holds; beyond it, the oldest are settled early.
  package static let maximumHeld = 50_000
  /// How long a consumer waits before it asks again for a consumer that was refused.
  package static let consumeRetry = Duration.milliseconds(500)

  var clients: [Client]
  let queueNames: [String]
  private let streams: [QueueID]
  let fanOut: FanOutCopies?
  /// The phase that the run is in.
  package private(set) var phase: Phase = .setup
  private(set) var loadBegan: Instant = .zero
  var nextOperation: UInt32 = 0
  private var nextSession: UInt32 = 0
  private var timers = TimerQueue()
  /// Counters for people.
  package private(set) var progress: Progress

  /// An interpreter for these clients, whose ids are dense from zero, on these queues.
  package init(clients: [ClientPlan], queues: [QueueDescription]) {
    streams = queues.filter(\.isStream).map(\.id)
    self.clients = clients.map(Client.init)
    for index in clients.indices where streams.contains(clients[index].description.queue) {
      self.clients[index].stream = StreamCursor()
    }
    queueNames = queues.map(\.name)
    fanOut = FanOutCopies(clients)
    progress = Progress(queues: queues.count)
  }

  /// The next instant at which `.tick` is due; nil if nothing is scheduled.
  package var nextWake: Instant? { timers.first }

  /// Whether every client has an open session.
  package var allSessionsOpen: Bool { clients.allSatisfy { $0.session != nil } }

  /// The clients without an open session, for messages.
  package var clientsWithoutSession: [ClientDescription] {
    clients.filter { $0.session == nil }.map(\.description)
  }

  /// Why the broker refuses a client for certain; nil if it refuses none.
  package var refusal: String? { clients.lazy.compactMap(\.refusal).first }

  /// What the clients have of each queue, by its number.
  package var holdings: [ClientHoldings] {
    var holdings = progress.queues.map { ClientHoldings(emptyGets: $0.emptyGets) }
    for client in clients {
      let queue = Int(client.description.queue.rawValue)
      holdings[queue].held += client.held.count
      holdings[queue].add(client.flush)
      if client.consumer == .consuming { holdings[queue].consumers += 1 }
    }
    for stream in streams where phase == .drain {
      holdings[Int(stream.rawValue)].laggards = laggards(of: stream)
    }
    return holdings
  }

  /// How many publishes are unanswered.
  package var unansweredPublishes: Int {
    clients.reduce(0) { $0 + ($1.isPublisher ? $1.outstanding : 0) }
  }

  /// Whether the broker may still confirm a publish, even one whose deadline has passed.
  package var awaitsConfirms: Bool {
    clients.contains { $0.session?.unanswered.isEmpty == false }
  }

  /// Takes an input and appends what is to be done.
  package mutating func receive(_ input: Input, at now: Instant, into actions: inout [Action]) {
    switch input {
    case .session(let client, let event):
      if let fanOut {
        receive(event, of: client, copying: fanOut, at: now, into: &actions)
      } else {
        receive(event, of: client, at: now, into: &actions)
      }
    case .observed(let event):
      record(event, at: now, into: &actions)
      startBursts(on: event, at: now, into: &actions)
    case .phase(let phase): enter(phase, at: now, into: &actions)
    case .flush(let queues): flush(queues, into: &actions)
    case .moved(let client, let node):
      for moved in [client] + (fanOut?[client].map(\.id) ?? []) {
        clients[Int(moved.rawValue)].node = node
      }
    case .tick: break
    }
    while let (due, index) = timers.popDue(at: now) {
      guard clients[index].wake == due else { continue }
      clients[index].wake = nil
      advance(index, at: now, into: &actions)
    }
  }

  private mutating func enter(_ phase: Phase, at now: Instant, into actions: inout [Action]) {
    self.phase = phase
    if phase == .load { loadBegan = now }
    record(.phase(phase), at: now, into: &actions)
    for index in clients.indices { advance(index, at: now, into: &actions) }
  }

  /// Lets a client do everything that it can do now, and schedules its next turn.
  mutating func advance(_ index: Int, at now: Instant, into actions: inout [Action]) {
    let next: Instant?
    switch clients[index].behaviour {
    case .publish: next = publish(index, at: now, into: &actions)
    case .consume(let consumption):
      next = consume(index, consumption, at: now, into: &actions)
    }
    guard let next else { return }
    if let wake = clients[index].wake, wake <= next { return }
    clients[index].wake = next
    timers.insert(next, index)
  }

  func record(_ event: Event, at now: Instant, into actions: inout [Action]) {
    actions.append(.record(TimedEvent(at: now, event)))
  }

  mutating func newSession() -> SessionID {
    defer { nextSession += 1 }
    return SessionID(nextSession)
  }

  mutating func invoke(
    _ action: Operations.Action, by index: Int, due: Instant? = nil, at now: Instant,
    into actions: inout [Action]
  ) -> OperationID {
    let operation = OperationID(nextOperation)
    nextOperation += 1
    let client = clients[index].description
    record(
      .invoked(
        Invocation(
          operation: operation, client: client.id, queue: client.queue, action: action,
          late: due.map { max(.zero, now - $0) } ?? .zero)),
      at: now, into: &actions)
    progress.queues[Int(client.queue.rawValue)].invoked += 1
    return operation
  }

  mutating func count(_ change: (inout Progress.Queue) -> Void, for index: Int) {
    change(&progress.queues[Int(clients[index].description.queue.rawValue)])
  }
}

/// Counters of a run, for progress lines.
package struct Progress: Hashable, Sendable {
  /// Counters of one queue.
  package struct Queue: Hashable, Sendable {
    /// Operations invoked.
    package var invoked = 0
    /// Publishes confirmed.
    package var confirmed = 0
    /// Messages delivered, repeats included.
    package var delivered = 0
    /// Gets that found nothing.
    package var emptyGets = 0
  }
  /// By queue id.
  package var queues: [Queue]

  init(queues: Int) {
    self.queues = Array(repeating: Queue(), count: queues)
  }
}
