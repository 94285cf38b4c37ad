package import CanonicalJSON
package import Operations

/// What one replica of a quorum queue held after the drain; an entry of storage.json.
package struct ReplicaStorage: Hashable, Sendable {
  /// RabbitMQ 4.3 waits for up to 10 MB of garbage before it takes a snapshot.
  package static let allowedBytes = 16 << 20

  package var queue: String
  package var node: NodeID
  /// Ready or unacked.
  package var messages: Int
  /// Those that their target queue has not confirmed.
  package var deadLetters: Int
  /// 0 if it has no snapshot.
  package var snapshotIndex: Int
  package var entriesAfterSnapshot: Int
  /// Without the segment in which the snapshot ends, because Ra deletes only whole files.
  package var segmentBytes: Int
  /// How many replicas the queue has, by this one's view.
  package var members: Int

  package init(
    queue: String, node: NodeID, messages: Int, deadLetters: Int, snapshotIndex: Int,
    entriesAfterSnapshot: Int, segmentBytes: Int, members: Int
  ) {
    self.queue = queue
    self.node = node
    self.messages = messages
    self.deadLetters = deadLetters
    self.snapshotIndex = snapshotIndex
    self.entriesAfterSnapshot = entriesAfterSnapshot
    self.segmentBytes = segmentBytes
    self.members = members
  }

  package var keepsSpace: Bool { messages == 0 && segmentBytes > Self.allowedBytes }

  package static let fileCodec = JSONCodec<[Self]>.object(StoredFormat("stoat-storage")) { field in
    try field("replicas", \.self, .list(codec))
  }

  private static let codec = JSONCodec<Self>.object { field in
    let count = JSONCodec<Int>.integer(in: 0...Int.max)
    return try ReplicaStorage(
      queue: field("queue", \.queue, .string),
      node: NodeID(field("node", \.node.rawValue, .integer(in: 1...UInt32.max))),
      messages: field("messages", \.messages, count),
      deadLetters: field("dead_letters", \.deadLetters, count),
      snapshotIndex: field("snapshot_index", \.snapshotIndex, count),
      entriesAfterSnapshot: field("entries_after_snapshot", \.entriesAfterSnapshot, count),
      segmentBytes: field("segment_bytes", \.segmentBytes, count),
      members: field("members", \.members, count))
  }
}

extension MeasureKey {
  /// The dead letters that a queue still held after the drain, on the replica with the most.
  package static let heldDeadLetters = MeasureKey.other("held-dead-letters")
  /// The bytes in segment files after the drain, on the replica with the most.
  package static let segmentBytes = MeasureKey.other("segment-bytes")
}
