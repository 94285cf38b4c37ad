package import Broker
import Harness
package import Operations
import SystemControl

extension QueueState {
  /// A queue as the node sees it that made `report`. `replica` is what a node itself holds of the
  /// queue: nil if it holds nothing or does not answer.
  ///
  /// The replicas of a mirrored queue are its master and then its mirrors, oldest first.
  package init(_ report: QueueReport, nodes: [NodeID], replica: (NodeID) -> ReplicaReport?) {
    var names = report.members
    if let mirroring = report.mirroring {
      names = mirroring.mirrors
      if let master = report.leader { names.insert(master, at: 0) }
    }
    let leader = nodes.first { $0.description == report.leader }
    let counts = leader.flatMap(replica)
    var replicas: [ReplicaState] = []
    for name in names {
      guard let node = nodes.first(where: { $0.description == name }) else { continue }
      let held = replica(node)
      var isSynchronised = held?.contradicts(counts) != true
      if let mirroring = report.mirroring {
        isSynchronised = node == leader || mirroring.synchronised.contains(name)
      }
      replicas.append(
        ReplicaState(
          node: node, online: held != nil, synchronised: isSynchronised,
          depth: held.map { $0.ready + $0.held }, digest: held?.digest))
    }
    self = QueueState(
      name: report.name, leader: counts == nil ? nil : leader, replicas: replicas,
      ready: counts?.ready, unacknowledged: counts?.held)
  }
}
