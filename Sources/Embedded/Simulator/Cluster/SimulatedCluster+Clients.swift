import Broker
import Environment
import Harness
import Operations
import SystemControl

/// Connections of clients.
extension SimulatedCluster {
  /// What the system sends to make or end a connection, in bytes.
  private static let overhead = 16
  /// A node hears of so many bytes at once that a client has taken, and of fewer when it beats.
  private static let worthTelling = 4_096

  /// A client wants a connection; it hears of it through the connection's `report`.
  func connect(_ client: SimulatedConnection) {
    let host = host(client.node)
    network.wayIn(to: host.id).send(Self.overhead) { [self] in
      guard host.accepts else {
        return answer(client, 0) { client in
          client.isOpenAtClient = false
          client.report(.refused("connection refused"))
        }
      }
      client.link = nextLink()
      client.life = host.lives
      client.isOpenAtNode = true
      host.clients.append(client)
      answer(client, 0) { $0.report(.connected) }
      host.reach(life: client.life) { [self] in feed(.clientConnected(client.link), to: host) }
    }
  }

  /// A client sends bytes.
  func send(_ bytes: [UInt8], from client: SimulatedConnection) {
    probe?(.clientWrote(bytes, client), self)
    let host = host(client.node)
    network.wayIn(to: host.id).send(Self.overhead + bytes.count) { [self] in
      guard client.isOpenAtNode, client.life == host.lives, host.isUp else {
        return endConnection(client, "connection reset by peer")
      }
      host.reach(life: client.life) { [self] in
        if client.unread != nil {
          client.unread?.append(bytes)
        } else {
          feed(.clientSent(client.link, bytes), to: host)
        }
      }
    }
  }

  /// A client ends its connection behind what it has sent.
  func disconnect(_ client: SimulatedConnection) {
    guard client.isOpenAtClient else { return }
    client.isOpenAtClient = false
    let host = host(client.node)
    network.wayIn(to: host.id).send(Self.overhead) { [self] in loseClient(client, host) }
  }

  private func loseClient(_ client: SimulatedConnection, _ host: SimulatedNode) {
    guard client.isOpenAtNode, client.life == host.lives else { return }
    host.reach(life: client.life) { [self] in
      guard forget(client, host) else { return }
      feed(.clientLost(client.link), to: host)
    }
  }

  /// Takes a connection off the node's list; false if it was not there any more.
  private func forget(_ client: SimulatedConnection, _ host: SimulatedNode) -> Bool {
    guard client.isOpenAtNode else { return false }
    client.isOpenAtNode = false
    host.clients.removeAll { $0 === client }
    return true
  }

  /// The system at the node's end ends a connection, behind what was sent.
  func endConnection(_ client: SimulatedConnection, _ reason: String) {
    client.isOpenAtNode = false
    answer(client, 0) { $0.endAtClient(reason) }
  }

  private func answer(
    _ client: SimulatedConnection, _ bytes: Int,
    _ arrive: @escaping (SimulatedConnection) -> Void
  ) {
    network.wayOut(of: client.node).send(Self.overhead + bytes) {
      if client.isOpenAtClient { arrive(client) }
    }
  }

  func send(_ bytes: ArraySlice<UInt8>, to link: ClientLink, of host: SimulatedNode) {
    guard let client = host.client(link) else { return }
    network.wayOut(of: host.id).send(Self.overhead + bytes.count) { [self] in
      if client.isOpenAtClient {
        probe?(.clientRead(bytes, client), self)
        client.report(.bytes(Array(bytes)))
      }
      client.taken += bytes.count
      if client.taken >= Self.worthTelling { tellTaken(by: client, to: host) }
    }
  }

  /// Tells a node how much a client has taken.
  func tellTaken(by client: SimulatedConnection, to host: SimulatedNode) {
    guard client.isOpenAtNode, client.taken > 0 else { return }
    let bytes = client.taken
    client.taken = 0
    host.reach(life: client.life) { [self] in
      if client.isOpenAtNode { feed(.clientTook(client.link, bytes: bytes), to: host) }
    }
  }

  func close(_ link: ClientLink, of host: SimulatedNode) {
    guard let client = host.client(link), forget(client, host) else { return }
    endConnection(client, "the peer closed it")
  }

  /// A node reads from a client again; what has come meanwhile is read in turns of its own.
  func resumeReading(_ link: ClientLink, of host: SimulatedNode) {
    guard let client = host.client(link) else { return }
    executor.schedule(at: executor.now) { [self] in
      host.reach(life: client.life) { [self] in
        let waiting = client.unread ?? []
        client.unread = nil
        for (place, bytes) in waiting.enumerated() {
          // It may have had enough again.
          if client.unread != nil {
            client.unread?.append(contentsOf: waiting[place...])
            return
          }
          if client.isOpenAtNode { feed(.clientSent(link, bytes), to: host) }
        }
      }
    }
  }

  /// Resets every client connection of a node, at both ends.
  func resetClients(of node: NodeID) {
    let host = host(node)
    for client in host.clients {
      resets[Int(node.rawValue)] += 1
      loseClient(client, host)
      client.endAtClient("connection reset")
    }
  }
}

extension SimulatedCluster {
  /// How many connections a way carries.
  func connections(on way: LinkWay) -> Int {
    switch (way.from, way.to) {
    case (.node(let from), .node(let to)):
      host(from).peers[Int(to.rawValue)].connection == nil ? 0 : 1
    case (.clients(let node), _), (_, .clients(let node)): host(node).clients.count
    }
  }
}
