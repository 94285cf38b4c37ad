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
  /// The last index of the log that was recovered from the journal.
  var recoveredEnd = LogIndex.zero
  /// The quorum queues without local data whose replicas wait until `isReplaying` is false.
  var deferredQueues: [UInt32] = []
  /// By id.
  var changes: [CatalogueChange] = []
  /// Whether the catalogue is up to date, so that clients can be served.
  private(set) var isReady = false
  /// Whether it was at any time since the node started.
  private(set) var hasBeenReady = false

  /// Whether `catalogue` may be older than one that the node had applied before it restarted.
  var isReplaying: Bool {
    applied < UInt64(min(recoveredEnd, council?.last.index ?? .zero).number)
  }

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
    recoveredEnd = .zero
    deferredQueues = []
    catalogue = Catalogue()
  }
}
