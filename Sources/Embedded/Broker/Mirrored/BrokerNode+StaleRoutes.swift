import Environment
import Mirroring

/// A replica that this node has just lost, and the channel copies that wait for a new connection.
struct StaleDestination: Sendable {
  let node: UInt32
  let until: Instant
  var orders: [(session: SessionID, bytes: [UInt8])]
}

/// Channels keep sending to a lost replica for a moment, without waiting for its confirms.
///
/// In RabbitMQ the queue's record lists a mirror until its failure has been processed, and Erlang
/// reconnects to deliver a message. After a pause, the backlog in the clients' sockets therefore
/// also reaches the mirror that was promoted meanwhile.
extension BrokerNode {
  /// About what RabbitMQ 3.13 takes, after a pause, to remove its mirrors from the record.
  private static let staleRouteTime = Duration.seconds(1)

  /// To be called before the links are rerouted.
  mutating func keepStaleRoute(to node: UInt32, at place: Int) {
    guard mirrored[place].route?.nodes.contains(node) == true else { return }
    var orders: [(session: SessionID, bytes: [UInt8])] = []
    for session in sessions.indices {
      guard let link = sessions[session].link(to: mirrored[place].id) else { continue }
      let numbers = sessions[session].links[link].confirms?.unsettled ?? []
      let unsettled = numbers.compactMap { sessions[session].links[link].encodedOrder($0) }
      orders += unsettled.map { (sessions[session].id, $0) }
    }
    let destination = StaleDestination(node: node, until: now + Self.staleRouteTime, orders: orders)
    mirrored[place].stale.removeAll { $0.node == node }
    mirrored[place].stale.append(destination)
  }

  mutating func sendOnStaleRoutes(_ order: [UInt8], from session: SessionID, of queue: UInt32) {
    guard let place = mirrored.place(of: queue), !mirrored[place].stale.isEmpty else { return }
    for index in mirrored[place].stale.indices {
      mirrored[place].stale[index].orders.append((session, order))
    }
    flushStaleRoutes(at: place)
  }

  /// Forgets expired routes, and sends to the nodes that are back with diverged replicas. Any other
  /// node that is back gets its copies through the current route.
  mutating func flushStaleRoutes(at place: Int) {
    guard !mirrored[place].stale.isEmpty else { return }
    let (now, queue, diverged) = (self.now, mirrored[place].id, partitions.partitioned)
    mirrored[place].stale.removeAll { $0.until <= now }
    for index in mirrored[place].stale.indices {
      let node = mirrored[place].stale[index].node
      guard diverged.contains(node) else { continue }
      let orders = mirrored[place].stale[index].orders
      mirrored[place].stale[index].orders = []
      for (id, bytes) in orders {
        // A replica forgets a closed channel, and would take its copies for new publishes.
        guard let session = sessions.place(of: id.number), !sessions[session].isClosed else {
          continue
        }
        post(.order(queue: queue, bytes), to: node)
      }
    }
  }
}
