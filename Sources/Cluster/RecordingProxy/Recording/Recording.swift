import AMQP
import Applications
import Environment
import Harness
import Operations

/// What all connections of a run share: the numbering of the history, the topology and the
/// findings. It keeps nothing per message.
struct Recording {
  /// A client of the history: one use of one queue by a program through a node.
  struct Client: Hashable {
    enum Use { case publish, consume, consumeAutomatically }

    let program: Int
    let node: NodeID
    let queue: QueueID
    let use: Use
  }

  /// Publishes to an exchange without bindings. Its later bindings tell what they were for.
  struct EarlyPublishes {
    let program: Int
    let exchange: String
    let virtualHost: String
    /// Whether they are transient broadcasts, which need no subscriber.
    let isOptional: Bool
    let example: String
    var count = 1
  }

  static let directReplyTo = "amq.rabbitmq.reply-to"

  var early: [EarlyPublishes] = []
  /// Nil before the first fault.
  private(set) var faults: FaultPeriod?
  var reach = FaultReach()
  var points = PointProgress()
  /// When a publish last ended without its confirm, so that a resend may be due.
  var lastUnconfirmed: Instant?
  /// The faults and protocol points, as they began.
  private var faultLog: [WorkRecord.Entry] = []
  /// Whether a generator or a helper that published has exited, so that programs may be idle.
  var hasEndedLoad = false
  /// The time of the bytes that are being processed.
  var now = Instant.zero
  var phase = Phase.setup
  var topology: Topology
  var deadLetters = DeadLetterPaths()
  /// The programs are followed by Stoat's own clients, and then by all other commands as one.
  var programs: [ProgramWatch]
  var findings: [ApplicationFinding] = []
  var terminations: [ApplicationRecord.Termination] = []
  var logins = Logins()
  /// Whether the broker is the embedded one.
  var isModel = false
  var sink: @Sendable (TimedEvent) -> Void
  /// Entries of apps/publishes.bin that have yet to be written.
  var publishes: [UInt8] = []
  /// Nil unless the run is part of a rehearsal.
  var migration: MigrationRecord?
  /// That of the exchanges which the script of a rehearsal may create.
  var scriptPrefix = ""
  private(set) var clients: [Client] = []
  private var ids: [Client: ClientID] = [:]
  private var sequences: [UInt32] = []
  private var nextOperation: UInt32 = 0
  private var nextSession: UInt32 = 0
  private var nextSubscription: UInt32 = 0

  init(commands: [String], topology: Topology, sink: @escaping @Sendable (TimedEvent) -> Void) {
    (self.topology, self.sink, programs) = (
      topology, sink, (commands + ["", ""]).map(ProgramWatch.init)
    )
  }

  /// How many of `programs` are judged. It is also the number of Stoat's own clients.
  var judged: Int { programs.count - 2 }

  mutating func record() -> ApplicationRecord {
    var record = ApplicationRecord()
    record.programs = programs.prefix(judged).map(\.summary)
    record.findings = findings.filter { $0.program < judged }
    for publishes in early where publishes.program < judged {
      let route = topology.route(
        key: "", headers: nil, through: publishes.exchange, in: publishes.virtualHost)
      let isHarmless = !route.isExpected && (route.isTemporary || publishes.isOptional)
      record.findings.add(
        isHarmless ? .notFollowed : .unroutable, of: publishes.program, count: publishes.count,
        publishes.example)
    }
    record.routes = deadLetters.resolve(in: &topology)
    record.declaredAt = topology.queues.map(\.declaredAt)
    record.boundAt = topology.queues.map(\.boundAt)
    record.terminations = terminations
    record.points = points.outcomes
    record.migration = migration
    record.owners = clients.map(\.program)
    record.automaticClients = clients.indices.filter { clients[$0].use == .consumeAutomatically }
      .map { UInt32($0) }
    return record
  }

  var clientDescriptions: [ClientDescription] {
    clients.enumerated().map {
      ClientDescription(
        id: ClientID(UInt32($0)), role: $1.use == .publish ? .publisher : .consumer, node: $1.node,
        queue: $1.queue)
    }
  }

  var lastFault: Instant? { faults?.last }

  mutating func observe(_ fault: FaultEvent) {
    if let faults, fault.stage == .began, FaultKind(rawValue: fault.name)?.isRestoring == false {
      for index in 0..<judged { programs[index].flows.noteFault(at: now, after: faults) }
    }
    let kind = FaultKind(rawValue: fault.name)
    if fault.stage == .began, kind?.isRestoring == false, kind != .protocolFaults {
      noteFault(([fault.name] + fault.nodes.map(\.description)).joined(separator: " "))
    }
    extendFaultPeriod()
    reach.observe(fault, programs: judged)
  }

  mutating func noteFault(_ name: String) { faultLog.append(WorkRecord.Entry(name, at: now)) }

  /// Adds what the output of the commands does not show.
  func withFaults(_ output: WorkRecord) -> WorkRecord {
    var work = output
    (work.faults, work.lastFault) = (faultLog, lastFault)
    for index in work.sources.indices {
      guard let number = Int(work.sources[index].log), programs[number - 1].hasExited else {
        continue
      }
      work.sources[index].hasEnded = true
    }
    return work
  }

  /// What the programs do afterwards is compared with what they did before the period.
  mutating func extendFaultPeriod() {
    for index in 0..<judged where faults == nil {
      programs[index].deliveries.noteFirstFault(at: now)
      if programs[index].hasExited { reach.excuse(finished: index) }
    }
    faults = FaultPeriod(first: faults?.first ?? now, last: now)
  }

  /// Tells a subscription to a temporary queue from the others, in place of a session.
  mutating func newSubscription() -> SessionID {
    defer { nextSubscription &+= 1 }
    return SessionID(nextSubscription)
  }

  /// Counts a message of a flow.
  mutating func count(_ key: Flow.Key, of program: Int, on channel: SessionID? = nil) {
    programs[program].flows.add(key, on: channel, at: now, faults)
  }

  func emit(_ event: Event) { sink(TimedEvent(at: now, event)) }

  /// Ignores what the drain does, and what programs do while Stoat stops them.
  mutating func note(
    _ kind: ApplicationFinding.Kind, of program: Int, cause: ApplicationFinding.Cause? = nil,
    _ example: @autoclosure () -> String
  ) {
    guard phase < .recovery else { return }
    // A missing feature spoils the run, whoever needs it.
    let owner = kind.preventsTest && program >= judged ? 0 : program
    findings.add(kind, of: owner, cause: cause, "at \(now.inSeconds), \(example())")
  }

  /// A channel has one session for each client that it serves.
  struct Session: Hashable {
    let id: SessionID
    let client: ClientID
    let queue: QueueID
    let use: Client.Use
  }

  mutating func open(_ client: Client) -> Session {
    let id = ids[client] ?? ClientID(UInt32(clients.count))
    if ids.updateValue(id, forKey: client) == nil {
      clients.append(client)
      sequences.append(0)
    }
    defer { nextSession += 1 }
    programs[client.program].isWorking = true
    emit(
      .sessionOpened(SessionOpening(session: SessionID(nextSession), client: id, node: client.node))
    )
    return Session(id: SessionID(nextSession), client: id, queue: client.queue, use: client.use)
  }

  mutating func invoke(_ action: Action, on session: Session, sequence: UInt64 = 0) -> OperationID {
    let operation = OperationID(nextOperation)
    nextOperation += 1
    emit(
      .invoked(
        Invocation(
          operation: operation, client: session.client, queue: session.queue, action: action)))
    emit(.written(Written(operation: operation, session: session.id, sequence: sequence)))
    return operation
  }

  mutating func newMessage(of session: Session) -> MessageID {
    defer { sequences[Int(session.client.rawValue)] += 1 }
    topology.queues[Int(session.queue.rawValue)].published += 1
    return MessageID(client: session.client, sequence: sequences[Int(session.client.rawValue)])
  }

  /// Nil for an ID that the proxy did not give.
  func queue(of message: MessageID) -> QueueID? {
    let index = Int(message.client.rawValue)
    return index < clients.count && message.sequence < sequences[index] ? clients[index].queue : nil
  }
}

/// The open sessions of one channel.
struct ChannelSessions {
  let program: Int
  let node: NodeID
  let virtualHost: String
  private var open: [Recording.Session] = []

  init(program: Int, node: NodeID, virtualHost: String) {
    self.program = program
    self.node = node
    self.virtualHost = virtualHost
  }

  mutating func session(of queue: QueueID, _ use: Recording.Client.Use, _ run: inout Recording)
    -> Recording.Session
  {
    if let known = open.first(where: { $0.queue == queue && $0.use == use }) { return known }
    open.append(run.open(Recording.Client(program: program, node: node, queue: queue, use: use)))
    return open[open.count - 1]
  }

  mutating func close(because reason: String, _ run: Recording) {
    for session in open { run.emit(.sessionLost(session.id, reason: SessionLoss(reason))) }
    open.removeAll()
  }
}
