import Environment
import Harness
import Operations
import SystemControl

/// All links of a simulated cluster: between every two nodes, and between each node and its
/// clients.
final class SimulatedNetwork {
  /// For how long the way back goes on when one way is cut: then acknowledgements are missed.
  private static let starvation = Duration.milliseconds(200)
  private static let stream: UInt64 = 0x6C69_6E6B

  private let executor: VirtualExecutor
  private let count: Int
  /// By sender, then by receiver; in place 0 are the clients of the other end.
  private let ways: [SimulatedWay]
  /// Whether each host is gone, by the number of its node.
  private var silent: [Bool]

  /// Links between so many nodes, with latencies from 50 µs to `latency` each way, drawn from the
  /// seed.
  init(
    executor: VirtualExecutor, nodes count: Int, latency: Duration = .milliseconds(1), seed: UInt64
  ) {
    let longest = latency.nanoseconds / 1_000
    self.executor = executor
    self.count = count
    silent = Array(repeating: false, count: count + 1)
    ways = (0..<(count + 1) * (count + 1)).map { place in
      var generator = SeededGenerator(
        seed: seed, stream: Self.stream, index: UInt64(place))
      let latency = Duration.microseconds(generator.draw(in: 50...max(50, longest)))
      return SimulatedWay(executor: executor, latency: latency, generator: generator)
    }
  }

  /// From one node to another.
  func way(from: NodeID, to: NodeID) -> SimulatedWay {
    ways[Int(from.rawValue) * (count + 1) + Int(to.rawValue)]
  }
  /// From a node's clients to it.
  func wayIn(to node: NodeID) -> SimulatedWay { ways[Int(node.rawValue)] }
  /// From a node to its clients.
  func wayOut(of node: NodeID) -> SimulatedWay { ways[Int(node.rawValue) * (count + 1)] }

  private subscript(way: LinkWay) -> SimulatedWay? {
    switch (way.from, way.to) {
    case (.node(let from), .node(let to)): self.way(from: from, to: to)
    case (.clients(let node), .node): wayIn(to: node)
    case (.node(let node), .clients): wayOut(of: node)
    case (.clients, .clients): nil
    }
  }

  /// Cuts these ways at one moment; the opposite ones starve after a while, unless only the streams
  /// are cut.
  func cut(_ cutWays: [LinkWay], onlyStream: Bool) {
    for name in cutWays {
      guard let way = self[name] else { continue }
      let number = way.beginCut()
      guard !onlyStream, let back = self[name.reversed] else { continue }
      executor.schedule(at: executor.now + Self.starvation) {
        if way.cut == number { back.starve(true) }
      }
    }
  }

  /// Ends the cuts of these ways.
  func open(_ cutWays: [LinkWay]) {
    for way in cutWays {
      self[way]?.endCut()
      self[way.reversed]?.starve(false)
    }
  }

  /// Gives these ways these conditions, or none.
  func shape(_ shapedWays: [LinkWay], _ conditions: LinkConditions?) {
    for way in shapedWays { self[way]?.shape(conditions) }
  }

  /// Takes a node off the network, or brings it back.
  func silence(_ node: NodeID, _ isSilent: Bool) {
    silent[Int(node.rawValue)] = isSilent
    wayIn(to: node).silence(isSilent)
    wayOut(of: node).silence(isSilent)
    for other in (1...UInt32(count)).map({ NodeID($0) }) where other != node {
      let isOneSilent = isSilent || silent[Int(other.rawValue)]
      way(from: node, to: other).silence(isOneSilent)
      way(from: other, to: node).silence(isOneSilent)
    }
  }

  /// Forgets all that is under way.
  func clear() { for way in ways { way.clear() } }

  /// Whether no fault cuts or slows any link.
  var isUnimpaired: Bool { ways.allSatisfy(\.isUnimpaired) }

  /// Whether a node's host is off the network.
  func isSilent(_ node: NodeID) -> Bool { silent[Int(node.rawValue)] }

  /// What these ways do now.
  func probe(_ probedWays: [LinkWay]) -> LinkProbe {
    var probe = LinkProbe()
    for way in probedWays { self[way]?.add(to: &probe) }
    return probe
  }
}
