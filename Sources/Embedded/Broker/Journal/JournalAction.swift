/// What the journal wants done with its files, in this order. Files are named by numbers.
package enum JournalAction: Hashable, Sendable {
  /// A new, empty file; one that has the name is replaced.
  case create(UInt32)
  /// Bytes at a place.
  case write(FilePlace, [UInt8])
  /// All of a file, and the names of all files as they are now, are to be on disk; the answer is
  /// `synced`, or `noSpace`.
  case sync(UInt32)
  /// So many bytes at a place are wanted back; the answer is `read`.
  case read(FilePlace, count: Int)
  /// A file is to go, and to stay away after a loss of power; the answer is `deleted`.
  case delete(UInt32)
  /// The disk is full: nobody should publish until `resumeWriters`. The journal itself needs space
  /// to free any, so it is wise to stop publishers before it comes to this.
  case stopWriters
  /// There is room again.
  case resumeWriters
  /// Something that was durable cannot be read any more: the node has to stop.
  case stop(JournalDamage)
}

/// What happened to the journal's files.
///
/// There is no event for other failures: what a disk that failed to sync holds is unknown, so the
/// node has to stop and to recover.
package enum JournalEvent: Hashable, Sendable {
  /// A sync is done.
  case synced(UInt32)
  /// Something could not be created, written or synced for want of space.
  case noSpace(UInt32)
  /// It may be worth another try: some time has passed, or files were removed.
  case retry
  /// What was to be read; fewer bytes if the file has no more.
  case read(FilePlace, [UInt8])
  /// A file is gone for good.
  case deleted(UInt32)
}

/// Something that was durable is damaged or gone. The node must not go on with the rest: it would
/// have forgotten what it promised.
package struct JournalDamage: Error, Hashable, Sendable, CustomStringConvertible {
  /// Where the bad record begins; file 0 if the record is intact and its payload is not.
  package var place: FilePlace
  /// What is wrong.
  package var reason: String

  /// For people.
  package var description: String {
    guard place.file > 0 else {
      return "\(reason). The node stops and keeps its data. Start it with the version that wrote "
        + "the data, restore the data from a backup, or let it rejoin with an empty directory"
    }
    return "journal file \(place.file), offset \(place.offset): \(reason). Restore the file from a "
      + "backup, or let this node rejoin with an empty directory"
  }
}
