package import Operations

/// Something that happens inside one node and can trigger a step. The raw value is its phrase in
/// scenarios and plans.
public enum Milestone: String, Hashable, Sendable, CaseIterable {
  /// A replica of a quorum queue asks for votes or pre-votes.
  case electionStarted = "quorum election starts"
  /// A replica of a quorum queue becomes its leader.
  case electionWon = "quorum election ends"
  /// A replica of a quorum queue takes a snapshot.
  case snapshotTaken = "snapshot taken"
  /// A follower installs a snapshot from its leader.
  case snapshotInstalled = "snapshot installed"
  /// A node begins to boot, or restarts its application.
  case boot = "node boots"

  /// The kind of history event that records it.
  package var eventKind: BrokerEventKind {
    switch self {
    case .electionStarted: .electionStarted
    case .electionWon: .electionWon
    case .snapshotTaken: .snapshotTaken
    case .snapshotInstalled: .snapshotInstalled
    case .boot: .booting
    }
  }
}

/// A milestone that a node has reached, or an operation that it has begun.
package struct ReachedMilestone: Hashable, Sendable {
  /// What happened.
  package var occasion: Occasion
  /// The name of the queue; nil for a boot.
  package var queue: String?

  /// A milestone of a queue, or of the whole node.
  package init(_ occasion: Occasion, queue: String? = nil) {
    self.occasion = occasion
    self.queue = queue
  }
}

/// A system that reports elections, snapshots and boots as they happen.
package protocol MilestoneWatch: System {
  /// Reports the milestones of a node and of its replicas of these quorum queues, from now until
  /// the task is cancelled. It keeps watching while the node is down.
  func watchMilestones(
    of node: NodeID, queues: [String], report: @escaping @Sendable (ReachedMilestone) -> Void
  ) async
}
