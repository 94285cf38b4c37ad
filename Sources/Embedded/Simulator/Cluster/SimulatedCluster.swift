import Broker
import Coverage
package import Environment
import Harness
import Operations

/// Nodes of our own broker on simulated hosts and links, in virtual time.
///
/// It is the shell around each `BrokerNode` that a real machine has in `BrokerServer`: it carries
/// out actions in their order and decides nothing. Everything happens on the executor's thread, and
/// all chance comes from the seed.
final class SimulatedCluster {
  let executor: VirtualExecutor
  let settings: SimulationSettings
  let network: SimulatedNetwork
  let ids: [NodeID]
  /// By number; the first stands for nobody.
  private let hosts: [SimulatedNode]
  private let names: [String]
  var generator: SeededGenerator
  var trace = SimulationTrace()
  private var lastConnection: UInt64 = 0
  private var lastLink: UInt64 = 0
  private var lastQuestion: UInt64 = 0
  /// Answers to control requests, by number.
  private var answers: [UInt64: ControlAnswer] = [:]
  /// How many client connections of each node were reset.
  var resets: [Int]
  /// How many connections between each node and its peers were reset.
  var peerResets: [NodeID: Int] = [:]
  /// Told every line that a node logs, while a trigger waits for a milestone.
  var logFollowers: [NodeID: (String) -> Void] = [:]
  /// What the nodes logged.
  private(set) var log: [NodeLogLine] = []
  /// What must never happen and did.
  private(set) var violations: [Violation] = []
  var invariants = ClusterInvariants()
  var stepChecker = StepChecker()
  var calm = CalmPeriods()
  var probe: ClusterProbe?
  /// The situations that the simulator itself brings about; nodes count their own.
  var reach = Situations()
  /// Nil without mirrored queues.
  let mirrors: MirrorWatch?
  let disorder: PeerDisorder?
  let rollback: DiskRollback?
  var phase = Phase.setup {
    didSet { if phase == .load, oldValue != .load { beginLoad() } }
  }
  /// The targets of `kill-forever`.
  var permanentTargets: [NodeID] = []
  /// Whether faults may happen now.
  var isUnderLoad: Bool { phase == .load }
  /// Whether leaders may be muted and links may stall now.
  var mayHoldLinks: Bool { isUnderLoad && executor.now >= warmUpEnd }
  private var warmUpEnd = Instant.zero
  /// Whether nodes take no more steps.
  private var isHalted = false
  /// The memory of the last step's actions, to be used again.
  private var spareActions: [NodeAction] = []
  /// What disks had when they were lost; others may have counted on it.
  var lostDisks: [LogsOnDisk] = []
  /// When the replicas of each group may be compared again.
  var nextComparisons: [UInt32: Instant] = [:]

  private static let stream: UInt64 = 0x6E6F_6465
  private static let mostLines = 10_000
  private static let mostViolations = 100

  init(executor: VirtualExecutor, settings: SimulationSettings) {
    self.executor = executor
    self.settings = settings
    network = SimulatedNetwork(
      executor: executor, nodes: settings.nodes, latency: settings.latency, seed: settings.seed)
    ids = (1...UInt32(settings.nodes)).map { NodeID($0) }
    hosts = (0...UInt32(settings.nodes)).map { SimulatedNode(NodeID($0), of: settings.nodes) }
    names = hosts.map(\.name)
    resets = Array(repeating: 0, count: settings.nodes + 1)
    generator = SeededGenerator(seed: settings.seed, stream: Self.stream)
    let watchesMirrors = settings.checksInvariants && !settings.mirroredQueues.isEmpty
    mirrors = watchesMirrors ? MirrorWatch(settings, nodes: ids) : nil
    let faults = settings.environment
    disorder = faults.disturbsPeerMessages ? PeerDisorder(faults, seed: settings.seed) : nil
    rollback = faults.diskRollback.map { DiskRollback(of: $0) }
  }

  private func beginLoad() {
    warmUpEnd = executor.now + settings.environment.warmUp
    rollback?.takeBackup(in: self)
    guard let interval = settings.environment.backgroundInterval else { return }
    BackgroundClient(of: self, interval: interval).run()
  }

  var recordsSteps: Bool { settings.checksSteps || settings.observer != nil || probe != nil }

  func host(_ node: NodeID) -> SimulatedNode { hosts[Int(node.rawValue)] }

  func nextConnection() -> UInt64 {
    lastConnection += 1
    return lastConnection
  }

  func nextLink() -> ClientLink {
    lastLink += 1
    return ClientLink(lastLink)
  }

  /// Notes what must never happen. When an invariant is broken the run ends: what nodes do from
  /// then on, if they can go on at all, says nothing.
  func violate(_ words: String, against invariant: Invariant? = nil) {
    record(Violation(invariant: invariant, at: executor.now, words: words))
    if invariant != nil { halt() }
  }

  /// Ends the run; nodes take no more steps.
  func halt() {
    isHalted = true
    executor.stop()
  }

  func record(_ violation: Violation) {
    if violations.count < Self.mostViolations { violations.append(violation) }
  }

  /// Lets go of everything that would hold the cluster itself, after a run.
  func dismantle() {
    isHalted = true
    for host in hosts {
      for client in host.clients { client.forgetClient() }
      host.end()
    }
    network.clear()
    executor.forgetTimers()
  }

  // MARK: - Steps

  /// Gives a node an input, and does what it wants.
  func feed(_ input: NodeInput, to host: SimulatedNode) {
    guard !isHalted, let process = host.process else { return }
    let now = executor.now
    if settings.computesDigest { trace.note(input, of: host.id, at: now) }
    host.queueReports = nil
    var actions: [NodeAction] = []
    swap(&actions, &spareActions)
    let reading = host.clock.local(now)
    if !settings.catchesTraps {
      process.node.receive(input, at: reading, into: &actions)
    } else if !process.survives(input, at: reading, into: &actions) {
      violate("\(host.id) trapped: a precondition, an overflow or an index check failed")
      host.process = nil
      guard settings.checksInvariants else { return kill(host.id) }
      host.end()
      return halt()
    }
    perform(actions, of: host)
    actions.removeAll(keepingCapacity: true)
    swap(&actions, &spareActions)
    wake(host)
    lookAtMembers(of: host)
    inspectMirrors(of: host, after: input)
  }

  func perform(_ actions: [NodeAction], of host: SimulatedNode) {
    for action in actions {
      switch action {
      case .sendToClient(let link, let bytes): send(bytes, to: link, of: host)
      case .pauseClient(let link):
        if let client = host.client(link), client.unread == nil { client.unread = [] }
      case .resumeClient(let link): resumeReading(link, of: host)
      case .closeClient(let link): close(link, of: host)
      case .sendToPeer(let name, let message):
        guard let peer = node(named: name) else { continue }
        if let disorder {
          disorder.send(message, from: host, to: peer, in: self)
        } else {
          send(message, from: host, to: peer)
        }
      case .closePeer(let name):
        if let peer = node(named: name) { drop(peer, of: host) }
      case .disk(let action): perform(action, of: host)
      case .answer(let number, let answer): answers[number.number] = answer
      case .log(let level, let line): addLogLine(line, level: level, of: host.id)
      }
    }
  }

  func addLogLine(_ line: String, level: LogLevel, of node: NodeID) {
    logFollowers[node]?(line)
    guard log.count < Self.mostLines else { return }
    log.append(NodeLogLine(at: executor.now, node: node, level: level, line: line))
  }

  /// Sees to it that the node is told when its next tick is due.
  func wake(_ host: SimulatedNode) {
    guard let due = host.process?.node.nextTick else { return }
    let instant = host.clock.time(of: due)
    if let tick = host.tick, tick.at <= instant { return }
    if let tick = host.tick { executor.cancel(tick.timer) }
    let life = host.lives
    let at = max(instant, executor.now)
    let timer = executor.schedule(at: at) { [self] in
      host.tick = nil
      host.reach(life: life) { [self] in feed(.tick, to: host) }
    }
    host.tick = (at, timer)
  }

  func node(named name: String) -> SimulatedNode? {
    names.firstIndex(of: name).map { hosts[$0] }
  }

  // MARK: - Questions

  /// Asks a node beside the protocol; the number is for `takeAnswer`.
  func ask(_ node: NodeID, _ request: ControlRequest) -> UInt64 {
    lastQuestion += 1
    let number = ControlNumber(lastQuestion)
    let host = host(node)
    host.reach(life: host.lives) { [self] in feed(.control(number, request), to: host) }
    return number.number
  }

  /// The answer to a question; nil if there is none yet.
  func takeAnswer(_ number: UInt64) -> ControlAnswer? { answers.removeValue(forKey: number) }
}

/// Something that must never happen, and did.
package struct Violation: Hashable, Sendable, CustomStringConvertible {
  /// What it violates; nil for what ended a node.
  package var invariant: Invariant?
  /// When it was seen.
  package var at: Instant
  /// What was seen, for people.
  package var words: String

  /// For people.
  package var description: String {
    "\(at.words): \(invariant.map { "\($0.rawValue): " } ?? "")\(words)"
  }
}

extension Instant {
  /// In seconds, for people.
  var words: String {
    let milliseconds = String(nanoseconds / 1_000_000 % 1_000)
    return "\(nanoseconds / 1_000_000_000)."
      + String(repeating: "0", count: 3 - milliseconds.count) + milliseconds + " s"
  }
}
