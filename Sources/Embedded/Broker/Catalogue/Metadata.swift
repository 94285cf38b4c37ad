import Raft

/// A node's member of the metadata Raft group, the catalogue that it has applied, and the changes
/// that the node waits for.
struct Metadata: Sendable {
  /// Nil until enough nodes have said that this one may go on with what it has.
  var council: ByteRaftNode?
  /// Whether the member has proposals that are not flushed yet.
  var isDirty = false
  var catalogue = Catalogue()
  /// The log index up to which `catalogue` is applied.
  var applied: UInt64 = 0
  /// By queue id, an index of the catalogue's log at which the queue exists.
  var declaredAt: [UInt32: UInt64] = [:]
  /// By id.
  var changes: [CatalogueChange] = []
  /// Whether the catalogue is up to date, so that clients can be served.
  private(set) var isReady = false
  /// Whether it was at any time since the node started.
  private(set) var hasBeenReady = false

  mutating func add(_ change: CatalogueChange) {
    precondition(change.id > (changes.last?.id ?? 0), "changes are added in the order of their ids")
    changes.append(change)
  }

  mutating func markReady() {
    precondition(council != nil, "a node without a metadata member cannot be up to date")
    isReady = true
    hasBeenReady = true
  }

  /// Forgets the catalogue, so that it is learned again from the leader.
  mutating func reset() {
    isReady = false
    applied = 0
    catalogue = Catalogue()
  }
}
