public import Harness
public import Operations

/// Builds the list that `Workload.clients` returns, and numbers the clients from zero.
public struct ClientRoster: Sendable {
  /// The clients in the order in which they were added.
  public private(set) var clients: [ClientPlan] = []

  /// An empty list.
  public init() {}

  /// Adds `count` clients of a queue that connect to `node`; `behaviour` gets the ID of each.
  public mutating func add(
    _ count: Int64, _ role: ClientRole, on node: NodeID, of queue: QueueID,
    _ behaviour: (ClientID) -> ClientBehaviour
  ) {
    for _ in 0..<count {
      let id = ClientID(UInt32(clients.count))
      clients.append(
        ClientPlan(
          ClientDescription(id: id, role: role, node: node, queue: queue), behaviour(id)))
    }
  }
}
