/// When the logs of groups are shortened and what goes into one message. Who wants to see much of
/// that in a short time makes them small.
package struct LogLimits: Hashable, Sendable {
  /// The log of a queue has so many entries before a snapshot takes their place.
  package var entriesBeforeSnapshot = 4_096
  /// It has so many bytes besides twice what is in the queue.
  package var bytesBeforeSnapshot = 1 << 20
  /// How many entries before a snapshot are kept for members that are a little behind.
  package var entriesBehindSnapshot = 1_024
  /// How many entries one message has at most.
  package var entriesOfMessage = 512
  /// How many bytes of a snapshot one message has at most.
  package var bytesOfSnapshotPart = 1 << 18
  /// How many entries the metadata log has before a snapshot.
  package var entriesBeforeCatalogueSnapshot = 1_000
  /// How many uncommitted entries make a leader reject proposals; nil for Raft's default.
  package var uncommittedEntries: Int?

  /// Those for clusters that do their work.
  package init() {}
}
