/// One replica of a queue, as the queue's leader sees it.
public struct ReplicaSight: Hashable, Sendable {
  /// Where it lives.
  public var node: NodeID
  /// Whether its process answers.
  public var isOnline: Bool
  /// Whether it has everything that the leader has.
  public var isSynchronised: Bool

  /// A replica.
  public init(node: NodeID, isOnline: Bool = true, isSynchronised: Bool = true) {
    self.node = node
    self.isOnline = isOnline
    self.isSynchronised = isSynchronised
  }
}

extension ReplicaSight: CustomStringConvertible {
  /// For people: `n2`, `n2 (lacks messages)`.
  public var description: String {
    if !isOnline { return "\(node) (does not answer)" }
    return isSynchronised ? "\(node)" : "\(node) (lacks messages)"
  }
}
