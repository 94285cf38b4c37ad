import Broker
import Environment
import Harness
import Operations

/// Connections between nodes: one a pair, begun by the node with the lower number; whoever hears
/// nothing on it for the net-tick gives it up.
extension SimulatedCluster {
  /// What a piece costs beside its message.
  private static let overhead = 16

  /// Lets a node say that it lives, again and again, and look at who else does.
  func beat(_ host: SimulatedNode, life: Int) {
    host.reach(life: life) { [self] in
      for other in ids where other != host.id { keepUp(with: self.host(other), host) }
      for client in host.clients { tellTaken(by: client, to: host) }
      executor.schedule(at: executor.now + min(settings.netTick / 4, .seconds(1))) { [self] in
        beat(host, life: life)
      }
    }
  }

  private func keepUp(with other: SimulatedNode, _ host: SimulatedNode) {
    let peer = host.peers[place(of: other)]
    let now = executor.now
    if let connection = peer.connection {
      if now - peer.lastHeard > settings.netTick { return drop(other, of: host) }
      pass(nil, from: host, to: other, on: connection)
    } else if host.id < other.id,
      peer.attempt.map({ now - $0.since > settings.netTick }) ?? true
    {
      connect(host, to: other)
    }
  }

  private func place(of host: SimulatedNode) -> Int { Int(host.id.rawValue) }

  private func connect(_ host: SimulatedNode, to other: SimulatedNode) {
    let connection = nextConnection()
    host.peers[place(of: other)].attempt = (connection, executor.now)
    let life = host.lives
    network.way(from: host.id, to: other.id).send(Self.overhead) { [self] in
      let isThere = other.accepts
      network.way(from: other.id, to: host.id).send(Self.overhead) { [self] in
        host.reach(life: life) { [self] in
          let place = place(of: other)
          guard host.peers[place].attempt?.connection == connection else { return }
          host.peers[place].attempt = nil
          if isThere { establish(connection, at: host, with: other) }
        }
      }
      guard isThere else { return }
      // Only now, so that nothing it says comes before the answer.
      other.reach(life: other.lives) { [self] in establish(connection, at: other, with: host) }
    }
  }

  /// A connection is there; one that was there before is not any more.
  private func establish(
    _ connection: UInt64, at host: SimulatedNode, with other: SimulatedNode
  ) {
    let place = place(of: other)
    // The node hears of every loss before it hears of the next connection.
    let isReplaced = host.peers[place].connection != nil || host.peers[place].hasUntoldLoss
    host.peers[place] = SimulatedPeer(connection: connection, lastHeard: executor.now)
    if isReplaced { feed(.peerLost(other.name), to: host) }
    feed(.peerConnected(other.name), to: host)
  }

  func send(_ message: [UInt8], from host: SimulatedNode, to other: SimulatedNode) {
    guard let connection = host.peers[place(of: other)].connection else { return }
    pass(message, from: host, to: other, on: connection)
  }

  /// Sends a message, or a mere sign of life, over a connection; who no longer has it says so.
  private func pass(
    _ message: [UInt8]?, from host: SimulatedNode, to other: SimulatedNode, on connection: UInt64
  ) {
    network.way(from: host.id, to: other.id).send(Self.overhead + (message?.count ?? 0)) { [self] in
      guard other.isUp else { return hangUp(on: host, from: other, connection) }
      other.reach(life: other.lives) { [self] in
        let place = place(of: host)
        guard other.peers[place].connection == connection else {
          return hangUp(on: host, from: other, connection)
        }
        other.peers[place].lastHeard = executor.now
        if let message { feed(.peerSent(host.name, message), to: other) }
      }
    }
  }

  /// A node gives its connection with another up.
  func drop(_ other: SimulatedNode, of host: SimulatedNode) {
    hangUp(on: other, from: host)
    loseConnection(with: other, of: host)
  }

  /// Resets the connection between two nodes at both ends; false if neither end has one.
  func resetConnection(between node: NodeID, and peer: NodeID) -> Bool {
    let (first, second) = (host(node), host(peer))
    let ends = [first.peers[place(of: second)], second.peers[place(of: first)]]
    guard ends.contains(where: { $0.connection != nil }) else { return false }
    loseConnection(with: second, of: first)
    loseConnection(with: first, of: second)
    peerResets[node, default: 0] += 1
    peerResets[peer, default: 0] += 1
    return true
  }

  /// The system of `host` ends its connection with `other`, behind what was sent.
  func hangUp(on other: SimulatedNode, from host: SimulatedNode) {
    guard let connection = host.peers[place(of: other)].connection else { return }
    hangUp(on: other, from: host, connection)
  }

  private func hangUp(
    on other: SimulatedNode, from host: SimulatedNode, _ connection: UInt64
  ) {
    network.way(from: host.id, to: other.id).send(Self.overhead) { [self] in
      other.reach(life: other.lives) { [self] in
        if other.peers[place(of: host)].connection == connection {
          loseConnection(with: host, of: other)
        }
      }
    }
  }

  /// Whoever was just elected may not be heard for a while, what it has just sent included: its
  /// term may end with an entry that nobody else has.
  func mute(_ host: SimulatedNode) {
    guard settings.mutesElected, mayHoldLinks, generator.draw(below: 2) == 0 else { return }
    let time = Duration.milliseconds(generator.draw(in: 50...5_000))
    for other in ids where other != host.id {
      network.way(from: host.id, to: other).hold(for: time)
    }
  }

  private func loseConnection(with other: SimulatedNode, of host: SimulatedNode) {
    let place = place(of: other)
    guard host.peers[place].connection != nil else { return }
    host.peers[place] = SimulatedPeer()
    host.peers[place].hasUntoldLoss = true
    let life = host.lives
    // Told in a turn of its own: it may come out of a step of this node.
    executor.schedule(at: executor.now) { [self] in
      host.reach(life: life) { [self] in
        guard host.peers[place].hasUntoldLoss else { return }
        host.peers[place].hasUntoldLoss = false
        feed(.peerLost(other.name), to: host)
      }
    }
  }
}
