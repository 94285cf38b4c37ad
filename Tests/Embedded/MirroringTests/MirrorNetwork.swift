import Environment
import Mirroring

/// Mirror groups on a seeded in-memory network, with one publishing channel per node.
///
/// Each connection delivers in order, and the seed chooses among connections. A message is
/// identified by its payload. Writes are durable at once.
struct MirrorNetwork {
  enum Packet {
    case group(MirrorMessage)
    case copy(ChannelCopy)
    case answer(UInt64, isConfirmed: Bool)
  }

  struct Node {
    var group: MirrorGroup?
    var channel: UInt64 = 0
    /// The master's queue.
    var queue: [MirroredMessage] = []
    var nextNumber: UInt64 = 1
    /// Copies that wait for the end of a synchronisation.
    var deferred: [ChannelCopy] = []
    var storedStatus: MirrorStatus?
    var storedMessages: [MirroredMessage] = []
    var tracker = ConfirmTracker(route: MirrorRoute(master: nil))
  }

  private(set) var nodes: [Node]
  private(set) var confirmed: [[UInt8]] = []
  private(set) var acknowledged: [[UInt8]] = []
  var generator: SeededGenerator
  private var policy: MirrorPolicy?
  private let planted: PlantedMirrorBugs
  /// By sender and receiver; nil without a connection.
  private var wires: [[[Packet]?]]
  private var lastID: UInt64 = 0

  /// A cluster whose queue has its master on node 0.
  init(
    _ policy: MirrorPolicy, count: Int = 3, seed: UInt64 = 1, planted: PlantedMirrorBugs = []
  ) {
    self.policy = policy
    self.planted = planted
    generator = SeededGenerator(seed: seed)
    nodes = Array(repeating: Node(), count: count)
    wires = Array(repeating: Array(repeating: nil, count: count), count: count)
    for node in 0..<count { start(node) }
    settle()
    nodes[0].group?.found(depth: 0)
    finishTurn(0)
    settle()
  }

  var masters: [Int] { nodes.indices.filter { nodes[$0].group?.status.role == .master } }

  func view(on node: Int) -> MirrorView { nodes[node].group?.status.view ?? MirrorView() }

  func contents(of node: Int) -> [[UInt8]] {
    (nodes[node].queue + (nodes[node].group?.messages ?? [])).map(\.payload)
  }

  // MARK: - Faults and operators

  mutating func start(_ node: Int) {
    lastID += 1
    nodes[node].channel = lastID
    let names = nodes.indices.map { "n\($0 + 1)" }
    let group = MirrorGroup(
      node: UInt32(node), names: names, recovered: nodes[node].storedStatus,
      messages: nodes[node].storedMessages, planted: planted)
    nodes[node].group = group
    wires[node][node] = []
    for other in nodes.indices where other != node && nodes[other].group != nil {
      wires[node][other] = []
      wires[other][node] = []
      nodes[node].group?.peerUp(UInt32(other))
      nodes[other].group?.peerUp(UInt32(node))
      finishTurn(other)
    }
    let policy = self.policy
    nodes[node].group?.configure(policy)
    nodes[node].group?.start()
    finishTurn(node)
  }

  /// Kills nodes at the same instant.
  mutating func kill(_ victims: Int...) {
    for node in victims {
      nodes[node].group = nil
      wires[node][node] = nil
      nodes[node].deferred = []
      nodes[node].queue = []
      nodes[node].tracker = ConfirmTracker(route: MirrorRoute(master: nil))
    }
    for node in victims { isolate(node) }
  }

  mutating func shutDown(_ node: Int) {
    let queue = nodes[node].queue
    nodes[node].group?.stop(messages: queue, isGraceful: true)
    finishTurn(node)
    settle()
    kill(node)
  }

  /// Breaks all connections of a node, and loses what is in flight.
  mutating func isolate(_ node: Int) {
    let others = nodes.indices.filter { $0 != node && wires[node][$0] != nil }
    for other in others {
      wires[node][other] = nil
      wires[other][node] = nil
    }
    for other in others {
      nodes[other].group?.peerDown(UInt32(node))
      finishTurn(other)
      nodes[node].group?.peerDown(UInt32(other))
      finishTurn(node)
    }
  }

  mutating func setPolicy(_ policy: MirrorPolicy?) {
    self.policy = policy
    for node in nodes.indices {
      nodes[node].group?.configure(policy)
      finishTurn(node)
    }
  }

  mutating func request(_ request: MirrorRequest) {
    for node in masters {
      nodes[node].group?.receive(.request(request), from: UInt32(node))
      finishTurn(node)
    }
  }

  // MARK: - Clients

  mutating func publish(_ count: Int = 1, from node: Int) {
    guard !nodes[node].tracker.route.isDown else { return }
    for _ in 0..<count {
      lastID += 1
      let number = lastID
      nodes[node].tracker.track(number)
      sendCopy(number, from: node, to: nodes[node].tracker.destinations)
    }
  }

  /// Acknowledges messages at the head of the master's queue.
  mutating func acknowledge(_ count: Int = 1) {
    guard let node = masters.first else { return }
    for _ in 0..<min(count, nodes[node].queue.count) {
      let message = nodes[node].queue.removeFirst()
      nodes[node].storedMessages.removeAll { $0.number == message.number }
      nodes[node].group?.record(.remove(message.number...message.number))
      acknowledged.append(message.payload)
    }
    finishTurn(node)
  }

  // MARK: - Delivery

  mutating func settle() { deliver(100_000) }

  /// Delivers at most `count` packets.
  mutating func deliver(_ count: Int) {
    for _ in 0..<count {
      var busy: [(from: Int, to: Int)] = []
      for from in nodes.indices {
        for to in nodes.indices where wires[from][to]?.isEmpty == false { busy.append((from, to)) }
      }
      guard !busy.isEmpty else { return }
      let wire = busy[generator.index(of: busy.count)]
      deliver(from: wire.from, to: wire.to)
    }
  }

  /// Delivers the next packet of one connection.
  mutating func deliver(from: Int, to: Int) {
    let packet = wires[from][to]?.removeFirst()
    guard let packet, nodes[to].group != nil else { return }
    switch packet {
    case .group(let message): nodes[to].group?.receive(message, from: UInt32(from))
    case .copy(let copy):
      if nodes[to].group?.isSyncing == true { return nodes[to].deferred.append(copy) }
      if nodes[to].group?.receive(copy) == true { enqueue(copy, on: to) }
    case .answer(let number, let isConfirmed):
      let outcomes = nodes[to].tracker.answer(
        number...number, from: UInt32(from), isConfirmed: isConfirmed)
      note(outcomes)
    }
    finishTurn(to)
  }

  private mutating func post(_ packet: Packet, from: Int, to: UInt32) {
    wires[from][Int(to)]?.append(packet)
  }

  private static func payload(_ number: UInt64) -> [UInt8] { Array(String(number).utf8) }

  private mutating func sendCopy(_ number: UInt64, from node: Int, to replicas: [UInt32]) {
    let id = PublishID(channel: nodes[node].channel, node: UInt32(node), number: number)
    let copy = ChannelCopy(id: id, payload: Self.payload(number))
    for replica in replicas { post(.copy(copy), from: node, to: replica) }
  }

  private mutating func note(_ outcomes: [ConfirmTracker.Outcome]) {
    confirmed += outcomes.filter(\.isConfirmed).map { Self.payload($0.number) }
  }

  private mutating func enqueue(_ copy: ChannelCopy, on node: Int) {
    let message = MirroredMessage(
      number: nodes[node].nextNumber, expiry: .max, isPersistent: true, payload: copy.payload)
    nodes[node].nextNumber += 1
    nodes[node].queue.append(message)
    nodes[node].storedMessages.append(message)
    nodes[node].group?.record(.publish(copy.id, message))
    post(.answer(copy.id.number, isConfirmed: true), from: node, to: copy.id.node)
  }

  private mutating func finishTurn(_ node: Int) {
    perform(node)
    if nodes[node].group?.isSyncing != true {
      let copies = nodes[node].deferred
      nodes[node].deferred = []
      for copy in copies {
        let isNew = nodes[node].group?.receive(copy) == true
        if isNew { enqueue(copy, on: node) }
      }
    }
    let queue = nodes[node].queue
    nodes[node].group?.flush { queue }
    if nodes[node].group?.status.role != .master { nodes[node].queue = [] }
    perform(node)
    guard let route = nodes[node].group?.route else { return }
    let change = nodes[node].tracker.reroute(route)
    note(change.settled)
    for number in nodes[node].tracker.unsettled { sendCopy(number, from: node, to: change.added) }
  }

  private mutating func perform(_ node: Int) {
    for action in nodes[node].group?.takeActions() ?? [] {
      switch action {
      case .send(let message, let peer), .sendWhenDurable(let message, let peer):
        post(.group(message), from: node, to: peer)
      case .writeStatus(let status): nodes[node].storedStatus = status
      case .write(let message): nodes[node].storedMessages.append(message)
      case .erase(let numbers): nodes[node].storedMessages.removeAll { numbers.contains($0.number) }
      case .confirm(let id, _): post(.answer(id.number, isConfirmed: true), from: node, to: id.node)
      case .decline(let id): post(.answer(id.number, isConfirmed: false), from: node, to: id.node)
      case .serve(let messages, let buffered):
        nodes[node].queue = messages
        nodes[node].nextNumber = (messages.last?.number ?? 0) + 1
        for copy in buffered { enqueue(copy, on: node) }
      case .event: break
      }
    }
  }
}
