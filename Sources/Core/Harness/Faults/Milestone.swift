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
