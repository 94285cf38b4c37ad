import Broker
import Environment
import Testing

/// Partition monitors whose messages arrive at once and in order.
private struct MonitorCluster {
  private(set) var monitors: [PartitionMonitor]
  /// All actions of each node, except its messages.
  var events: [[PartitionAction]]
  var clients: [Int]
  private(set) var messageCount = 0
  private let mode: NodeConfiguration.PartitionHandling
  private let hasMirroredQueues: Bool
  private var lives: [UInt64]
  private var connections: Set<[Int]> = []
  private var inFlight: [(from: Int, to: Int, message: PartitionMessage)] = []
  private var now = Instant.zero

  /// A fully connected cluster.
  init(_ mode: NodeConfiguration.PartitionHandling, nodes: Int = 3, mirrored: Bool = true) {
    self.mode = mode
    hasMirroredQueues = mirrored
    monitors = (0..<nodes).map { PartitionMonitor(mode: mode, own: UInt32($0), nodeCount: nodes) }
    events = Array(repeating: [], count: nodes)
    clients = Array(repeating: 0, count: nodes)
    lives = Array(repeating: 1, count: nodes)
    heal()
    events = Array(repeating: [], count: nodes)
  }

  var partitions: [[UInt32]] { monitors.map { $0.partitioned } }
  var stopped: [Int] { monitors.indices.filter { monitors[$0].isStopped } }

  var isWhole: Bool {
    let nodes = monitors.indices.map { UInt32($0) }
    return monitors.allSatisfy { monitor in nodes.allSatisfy { monitor.isJoined($0) } }
  }

  mutating func isolate(_ side: [Int]) {
    for inside in side {
      for outside in monitors.indices where !side.contains(outside) { cut(inside, outside) }
    }
  }

  mutating func cut(_ first: Int, _ second: Int) {
    guard connections.remove([first, second].sorted()) != nil else { return }
    for (node, peer) in [(first, second), (second, first)] {
      let actions = monitors[node].peerLost(
        UInt32(peer), hasMirroredQueues: hasMirroredQueues, at: now)
      record(actions, of: node)
    }
    deliver()
  }

  mutating func connect(_ first: Int, _ second: Int) {
    guard connections.insert([first, second].sorted()).inserted else { return }
    for (node, peer) in [(first, second), (second, first)] {
      let actions = monitors[node].peerConnected(
        UInt32(peer), life: lives[peer], hasMirroredQueues: hasMirroredQueues)
      record(actions, of: node)
    }
    deliver()
  }

  mutating func heal() {
    for first in monitors.indices { for second in 0..<first { connect(first, second) } }
  }

  mutating func restart(_ node: Int) {
    isolate([node])
    lives[node] += 1
    let count = monitors.count
    monitors[node] = PartitionMonitor(mode: mode, own: UInt32(node), nodeCount: count)
    heal()
  }

  mutating func run(seconds: Int) {
    for _ in 0..<seconds {
      now = now + Duration.seconds(1)
      for node in monitors.indices {
        let actions = monitors[node].tick(at: now)
        record(actions, of: node)
      }
      deliver()
    }
  }

  private mutating func record(_ actions: [PartitionAction], of node: Int) {
    for action in actions {
      if case .send(let message, let peer) = action {
        inFlight.append((from: node, to: Int(peer), message: message))
      } else {
        events[node].append(action)
      }
    }
  }

  private mutating func deliver() {
    while !inFlight.isEmpty {
      let next = inFlight.removeFirst()
      messageCount += 1
      let actions = monitors[next.to].receive(
        next.message, from: UInt32(next.from), clients: clients[next.to], at: now)
      record(actions, of: next.to)
    }
  }
}

@Suite struct PartitionMonitorTests {
  @Test(arguments: [NodeConfiguration.PartitionHandling.ignore, .autoheal])
  func `without mirrored queues nothing is sent`(mode: NodeConfiguration.PartitionHandling) {
    var cluster = MonitorCluster(mode, mirrored: false)
    cluster.isolate([0])
    cluster.heal()
    cluster.run(seconds: 3)
    #expect(cluster.messageCount == 0)
    #expect(cluster.isWhole)
  }

  @Test func `under ignore the sides stay apart until one restarts`() {
    var cluster = MonitorCluster(.ignore)
    cluster.isolate([0])
    cluster.heal()
    cluster.run(seconds: 3)
    #expect(cluster.partitions == [[1, 2], [0], [0]])
    #expect(cluster.events[1] == [.peerDown(0), .partitioned(0)])
    cluster.isolate([0])
    cluster.heal()
    #expect(cluster.partitions == [[1, 2], [0], [0]])
    cluster.restart(0)
    #expect(cluster.isWhole)
  }

  @Test(arguments: NodeConfiguration.PartitionHandling.allCases)
  func `a restart is not a partition`(mode: NodeConfiguration.PartitionHandling) {
    var cluster = MonitorCluster(mode)
    cluster.restart(2)
    #expect(cluster.events[0] == [.peerDown(2), .peerUp(2)])
    #expect(cluster.isWhole)
  }

  @Test(arguments: [(3, [0], [0]), (5, [1, 3], [1, 3]), (4, [0, 1], [0, 1, 2, 3])])
  func `nodes without a majority pause and rejoin`(nodes: Int, side: [Int], paused: [Int]) {
    var cluster = MonitorCluster(.pauseMinority, nodes: nodes)
    cluster.isolate(side)
    cluster.run(seconds: 3)
    #expect(cluster.stopped == paused)
    cluster.heal()
    cluster.run(seconds: 1)
    #expect(cluster.isWhole)
  }

  @Test func `a node pauses before its replicas see the last loss`() {
    var cluster = MonitorCluster(.pauseMinority)
    cluster.isolate([0])
    cluster.heal()
    cluster.run(seconds: 1)
    #expect(cluster.events[0] == [.peerDown(1), .stop, .peerUp(1), .peerUp(2), .start])
    #expect(cluster.events[1] == [.peerDown(0), .peerUp(0)])
  }

  @Test func `a node that boots into a minority does not pause`() {
    var monitor = PartitionMonitor(mode: .pauseMinority, own: 0, nodeCount: 5)
    _ = monitor.peerConnected(1, life: 1, hasMirroredQueues: false)
    let actions = monitor.peerLost(1, hasMirroredQueues: false, at: .zero)
    #expect(actions == [.peerDown(1)])
  }

  @Test(
    arguments: [
      ([5, 2, 2], [0], [1, 2]), ([4, 2, 2], [0], [0]), ([1, 1, 3], [2], [0, 1]),
      ([1, 1, 1, 1], [0, 3], [1, 2]),
    ] as [([Int], [Int], [Int])])
  func `autoheal prefers clients, then nodes, then the first node`(
    clients: [Int], side: [Int], losers: [Int]
  ) {
    var cluster = MonitorCluster(.autoheal, nodes: clients.count)
    cluster.clients = clients
    cluster.isolate(side)
    cluster.heal()
    cluster.run(seconds: 5)
    let restarted = clients.indices.filter { cluster.events[$0].contains(.stop) }
    #expect(restarted == losers)
    #expect(cluster.isWhole)
  }

  @Test func `autoheal waits until the nodes all reach each other`() {
    var cluster = MonitorCluster(.autoheal)
    cluster.isolate([0])
    cluster.connect(0, 1)
    cluster.run(seconds: 3)
    #expect(cluster.partitions == [[1], [0], []])
    cluster.heal()
    cluster.run(seconds: 1)
    #expect(cluster.stopped == [0])
  }

  @Test func `autoheal restarts one end of a partial partition`() {
    var cluster = MonitorCluster(.autoheal)
    cluster.cut(1, 2)
    cluster.heal()
    cluster.run(seconds: 1)
    #expect(cluster.stopped == [2])
    cluster.run(seconds: 1)
    #expect(cluster.isWhole)
  }
}
