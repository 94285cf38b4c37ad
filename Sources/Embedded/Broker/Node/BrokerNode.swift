import AMQPServer
import DequeModule
package import Environment
import Raft

/// One node of the broker, as a value: whoever runs it tells it what happens, and does what it
/// wants.
///
/// Clients are served by `ServerConnection`s. Their channels are *sessions*, which send *orders* to
/// queues: to the home of a plain queue, or to the leader of a quorum queue's Raft group, on this
/// node or another. Which queues and exchanges there are is agreed on by one more group, the
/// *council*, of all nodes.
///
/// Nothing that tells others of a write leaves the node before the write is durable: all of it
/// passes `durable`.
///
/// Expiry times are stored as instants, so a node's clock must go on across restarts: servers pass
/// Unix time.
///
/// What clients can observe:
///
/// - Metadata changes apply once. A declaration that fails with 541 (no majority) never takes
///   effect later, and a delete never hits a later queue of the same name.
/// - Pending publishes are dropped if their channel closes while the queue has no leader.
/// - `if-empty` and `if-unused` are checked on a classic queue's node. Quorum queues reject both
///   with 540 and ignore exclusive consumers, as in RabbitMQ 3.10.8.
/// - A quorum queue is first led by the declaring node. The locators `balanced`, `random` and
///   `least-leaders` all choose the node that leads the fewest queues instead.
/// - A channel that deletes a queue it consumes from gets `queue.delete-ok` before `basic.cancel`.
/// - `tx.commit` fails with 406 if a queue rejected a message; the other messages stay.
/// - Exclusive and non-durable queues end when their node exits or the metadata leader loses it.
/// - Messages held back by a global prefetch wait at the channel, unavailable to other channels.
/// - A connection gets an error beyond 128 MiB per message, 256 MiB of incomplete or uncommitted
///   bodies, or 4,096 consumers. Deliveries pause at 2^20 unacked messages, and reading at 2^18
///   unconfirmed publishes or 16 MB of pending ones.
package struct BrokerNode: Sendable {
  let configuration: NodeConfiguration
  var generator: SeededGenerator
  var now: Instant
  /// What is to be done, in order.
  var output: [NodeAction] = []
  var observedSteps: [ObservedStep] = []

  var storage: NodeStorage
  var alarms: Alarms
  var metadata = Metadata()
  var hosted = HostedQueues()
  var mirrored = MirroredQueues()
  var clients = Clients()
  var sessions = Sessions()
  var deadLetters = DeadLetters()
  var shutdown = Shutdown()
  /// Whether the node is in maintenance mode.
  var isDrained = false
  /// Whether a home has dropped an order of this node; see `NodeConfiguration.waitsForHomes`.
  var hasDroppedOrder = false
  var partitions: PartitionMonitor
  var unsupportedArguments = UnsupportedArguments()
  var transitions = TransitionCounts()

  // The cluster.
  var own: PeerHello
  var peers: [Peer]
  let number: UInt32
  /// What the node tells itself.
  var loopback: Deque<PeerMessage> = []
  /// The leaders of quorum queues, wherever they live.
  var leaders: [UInt32: QueueLeader] = [:]

  var nextTending: Instant
  /// When `NodeInput.tick` is due, at the earliest: a tick that finds nothing to do does no harm.
  package private(set) var nextTick: Instant
  /// Counts what members of groups here came to: commits, roles, terms. Who watches them need not
  /// look before it is another number.
  package internal(set) var memberChanges = 0
  /// Numbers that no node ever gives twice.
  var lastNumber: UInt64

  /// A node with what its journal had. `generator` must not be one that the node had before.
  package init(
    _ configuration: NodeConfiguration, recovered: RecoveredJournal, generator: SeededGenerator,
    at now: Instant, into actions: inout [NodeAction]
  ) {
    var generator = generator
    self.configuration = configuration
    self.now = now
    // The place and the time tell lives apart even if the generator is the same.
    let life = (generator.next() ^ UInt64(bitPattern: now.nanoseconds)) >> 28
    lastNumber = life << 28
    storage = NodeStorage(
      journal: Journal(
        recovered, identity: generator.next(), segmentSize: configuration.segmentSize),
      recovered: recovered.groups)
    alarms = Alarms(limit: configuration.memoryLimit)
    let ownRecord = recovered.groups.first { $0.group == Self.ownGroup }?.state
    let own = ownRecord.flatMap { NodeIdentity($0.payload) }
    let identity =
      own ?? NodeIdentity(replica: generator.next() | 1, cluster: configuration.names)
    peers = identity.cluster.map { Peer(name: $0) }
    number = UInt32(identity.cluster.firstIndex(of: configuration.name) ?? 0)
    let handling = configuration.partitionHandling
    let skipsPause = handling == .pauseMinority && configuration.planted.contains(.noPause)
    partitions = PartitionMonitor(
      mode: skipsPause ? .ignore : handling, own: number, nodeCount: identity.cluster.count)
    let isBlank = !recovered.groups.contains { $0.group == Self.councilGroup }
    self.own = PeerHello(
      replica: identity.replica, life: life, isBlank: isBlank, end: recovered.end)
    self.generator = generator
    nextTending = now + Self.tendingInterval
    nextTick = nextTending
    if own == nil, ownRecord != nil { halt(cannotDecode: "the node's identity") }
    if recovered.hasTornTail { transitions.record(.tornTail) }
    recallDisks()
    recoverMirrorGroups()
    begin(isKnown: own != nil)
    finishTurn()
    stopIfDamaged(discardingFrom: 0)
    actions += output
    output = []
  }

  /// Makes sure that there is a tick at an instant.
  mutating func wake(at instant: Instant) { nextTick = min(nextTick, instant) }

  /// When something is due. It goes through everything, which is too much for each turn.
  private var nextDue: Instant {
    var next = nextTending
    if let due = metadata.council?.nextTick { next = min(next, due) }
    next = min(next, hosted.nextTick)
    for place in clients.indices {
      if let due = clients[place].connection.nextDeadline { next = min(next, due) }
    }
    if let due = sessions.nextResend { next = min(next, due) }
    return next
  }

  /// Takes what has happened and says what is to be done.
  package mutating func receive(
    _ input: NodeInput, at now: Instant, into actions: inout [NodeAction]
  ) {
    receive(CollectionOfOne(input), at: now, into: &actions)
  }

  /// Takes all that has happened at one time, in order. What comes of it is written, synced and
  /// sent together, which costs less than one after the other.
  package mutating func receive(
    _ inputs: some Collection<NodeInput>, at now: Instant, into actions: inout [NodeAction]
  ) {
    guard storage.damage == nil else { return }
    self.now = max(self.now, now)
    var hasTicked = false
    let firstAction = actions.count
    swap(&output, &actions)
    for input in inputs {
      if case .tick = input { hasTicked = true }
      // Once a sync is done, the next batch is written: all that is there by now belongs into it.
      if case .disk = input { settle() }
      guard storage.damage == nil else { break }
      take(input)
    }
    finishTurn()
    if hasTicked { nextTick = nextDue }
    stopIfDamaged(discardingFrom: firstAction)
    swap(&output, &actions)
  }

  /// Stops the node at the end of this turn. To go on would serve state that it never had.
  mutating func halt(cannotDecode what: String) {
    storage.markDamaged(cannotDecode: what)
  }

  /// Discards the turn's writes and messages, so that disks and peers see a crash before the turn.
  private mutating func stopIfDamaged(discardingFrom firstAction: Int) {
    guard let damage = storage.damage else { return }
    output.removeLast(output.count - firstAction)
    log(.error, damage.description)
    output.append(.disk(.stop(damage)))
    nextTick = .never
  }

  private mutating func take(_ input: NodeInput) {
    switch input {
    case .clientConnected(let link): connect(link)
    case .clientSent(let link, let bytes):
      alarms.noteReceived(bytes: bytes.count)
      run(link) { $0.connection.receive(bytes, at: $1, into: &$2) }
    case .clientTook(let link, let bytes):
      run(link) { $0.connection.sent(bytes, at: $1, into: &$2) }
    case .clientLost(let link):
      run(link) { $0.connection.disconnected(at: $1, into: &$2) }
    case .peerConnected(let name): if let place = place(of: name) { greet(place) }
    case .peerSent(let name, let bytes):
      alarms.noteReceived(bytes: bytes.count)
      if let place = place(of: name) { read(bytes, from: place) }
    case .peerLost(let name): if let place = place(of: name) { lose(place) }
    case .disk(let event): hear(event)
    case .tick: tick()
    case .control(let number, let request): answer(request, number)
    }
  }

  /// Does everything that follows, and has it written and sent.
  private mutating func finishTurn() {
    settle()
    if alarms.isCheckDue {
      weigh()
      settle()
    }
    var actions: [JournalAction] = []
    storage.journal.write(into: &actions)
    carryOut(actions)
    sendFrames()
  }

  /// Does everything that follows, until nothing does.
  private mutating func settle() {
    while storage.damage == nil {
      if let message = loopback.popFirst() {
        hear(message, from: number)
      } else if storage.hasReleased {
        keepPromises()
      } else if metadata.isDirty {
        metadata.isDirty = false
        flush(Self.councilGroup)
      } else if let group = hosted.popDirty() {
        flush(group)
      } else if let client = clients.popDirty() {
        talk(to: client)
      } else if hosted.hasApplied {
        tellApplied()
      } else if let queue = mirrored.popDirty() {
        flushMirrorGroup(queue)
      } else {
        break
      }
    }
  }

  /// A number that no node ever gives twice.
  mutating func newNumber() -> UInt64 {
    lastNumber += 1
    return lastNumber
  }

  mutating func log(_ level: LogLevel, _ words: String) {
    output.append(.log(level, words))
  }
}

extension BrokerNode {
  /// The groups in the journal that are no queues.
  static let ownGroup: UInt32 = 0
  static let councilGroup: UInt32 = 1
  /// How often a node looks whether groups have the members that they should have.
  static let tendingInterval = Duration.seconds(1)

  private mutating func tick() {
    // Names are gone through, not values: whatever is held while it changes is copied.
    let (now, never) = (self.now, Instant.never)
    if metadata.council?.nextTick ?? never <= now { drive(Self.councilGroup, .tick) }
    for id in hosted.due(at: now) { tick(id) }
    for link in clients.filter({ $0.connection.nextDeadline ?? never <= now }).map(\.link) {
      run(link) { $0.connection.tick(at: $1, into: &$2) }
    }
    if let due = sessions.nextResend, due <= now { resendStalled() }
    guard nextTending <= now else { return }
    nextTending = now + Self.tendingInterval
    if alarms.isDiskFull { hear(.retry) }
    tickPartitions()
    tend()
  }
}

extension NodeConfiguration {
  /// The names of all nodes; one that is not in its own cluster is alone.
  var names: [String] { cluster.contains(name) ? cluster : [name] }
}
