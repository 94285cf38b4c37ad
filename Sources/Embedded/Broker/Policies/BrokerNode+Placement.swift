import AMQP
import Environment

/// Chooses the nodes of a new queue, by its arguments and its policy.
extension BrokerNode {
  /// The first node is the master of a classic queue, or the first leader of a quorum queue.
  mutating func nodes(for declaration: QueueDeclaration) -> [UInt32] {
    let arguments = metadata.catalogue.effectiveArguments(of: declaration)
    let count = max(1, peers.count)
    let others: [UInt32] = (1..<count).map { (number + UInt32($0)) % UInt32(count) }
    let running: [UInt32] = [number] + others.filter { isUp($0) }
    guard declaration.queueType == .quorum else {
      // A node that is starting removes its transient queues, so those stay on this node.
      guard declaration.durable, !declaration.exclusive else { return [number] }
      let locator = arguments["x-queue-master-locator"]?.text
      if locator == "min-masters" { return [leastLoaded(among: running)] }
      guard locator == "random" else { return [number] }
      let choice = generator.next() % UInt64(running.count)
      return [running[Int(choice)]]
    }
    let size = arguments["x-quorum-initial-group-size"]?.integer.map { Int($0) }
    let ordered: [UInt32] = running + others.filter { !isUp($0) }
    let members = Array(ordered.prefix(max(1, size ?? count)))
    // RabbitMQ treats `random` and `least-leaders` as `balanced`.
    let locator = arguments["x-queue-leader-locator"]?.text ?? "client-local"
    if locator == "client-local" { return members }
    let first = leastLoaded(among: members.filter { isUp($0) })
    return [first] + members.filter { $0 != first }
  }

  /// The first of the nodes that lead the fewest queues.
  private func leastLoaded(among nodes: [UInt32]) -> UInt32 {
    func load(_ node: UInt32) -> Int {
      metadata.catalogue.queues.count { leader(of: $0.id) == node }
    }
    return nodes.min { load($0) < load($1) } ?? number
  }
}
