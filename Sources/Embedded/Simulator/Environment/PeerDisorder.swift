import Broker
import Coverage
import Environment
import Harness
import Operations

/// Stalls links, and delays and duplicates Raft messages, during the load phase.
final class PeerDisorder {
  private static let stream: UInt64 = 0x6C61_7465
  /// How often a late message looks for a connection before it is lost.
  private static let attempts = 20

  private let faults: EnvironmentFaults
  private var generator: SeededGenerator
  /// Stalls do not overlap, so that they cannot add up to a partition.
  private var nextStall = Instant.zero

  init(_ faults: EnvironmentFaults, seed: UInt64) {
    self.faults = faults
    generator = SeededGenerator(seed: seed, stream: Self.stream)
  }

  /// Sends a frame in place of `SimulatedCluster.send`.
  func send(
    _ frame: [UInt8], from host: SimulatedNode, to peer: SimulatedNode, in cluster: SimulatedCluster
  ) {
    guard cluster.isUnderLoad else { return cluster.send(frame, from: host, to: peer) }
    if cluster.mayHoldLinks { stallLink(from: host.id, to: peer.id, in: cluster) }
    guard faults.delayed + faults.duplicated > 0,
      let frames = RaftFrames.split(frame, choose: { chooseTreatment(in: cluster) })
    else { return cluster.send(frame, from: host, to: peer) }
    for part in frames.now { cluster.send(part, from: host, to: peer) }
    for part in frames.later {
      // From 1 ms to 8 s: past the next message, or past an election or a restart.
      let scale = Int64(1) << generator.draw(in: 0...12)
      let delay = Duration.milliseconds(generator.draw(in: scale...2 * scale))
      Self.send(part, from: host, to: peer, after: delay, attempts: Self.attempts, in: cluster)
    }
  }

  private func stallLink(from node: NodeID, to peer: NodeID, in cluster: SimulatedCluster) {
    let now = cluster.executor.now
    guard faults.stalled > 0, now >= nextStall, generator.draw(below: 1_000) < faults.stalled
    else { return }
    let longest = min(cluster.settings.netTick / 2, .milliseconds(2_500))
    let time = Duration.nanoseconds(generator.draw(in: 0...longest.nanoseconds))
    cluster.network.way(from: node, to: peer).hold(for: time)
    nextStall = now + time * 3
  }

  private func chooseTreatment(in cluster: SimulatedCluster) -> RaftFrames.Treatment {
    let draw = generator.draw(below: 1_000)
    if draw < faults.delayed {
      cluster.reach.record(.delayedPeerMessage)
      return .delay
    }
    guard draw < faults.delayed + faults.duplicated else { return .deliver }
    cluster.reach.record(.duplicatePeerMessage)
    return .duplicate
  }

  /// Uses whichever connection the nodes have by then, even if one of them has restarted.
  private static func send(
    _ frame: [UInt8], from host: SimulatedNode, to peer: SimulatedNode, after delay: Duration,
    attempts: Int, in cluster: SimulatedCluster
  ) {
    cluster.executor.schedule(at: cluster.executor.now + delay) {
      guard cluster.isUnderLoad else { return }
      if host.serves, host.peers[Int(peer.id.rawValue)].connection != nil {
        cluster.send(frame, from: host, to: peer)
      } else if attempts > 1 {
        Self.send(
          frame, from: host, to: peer, after: .milliseconds(500), attempts: attempts - 1,
          in: cluster)
      }
    }
  }
}
