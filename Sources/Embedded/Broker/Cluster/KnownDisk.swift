import AMQP

/// What a node remembers of another one's disk: whoever comes back with less has lost something
/// that others count on.
struct KnownDisk: Hashable, Sendable {
  /// The member that the disk stands for.
  var replica: UInt64
  /// The start of the node in which it said so: only who has started since can have lost anything.
  var life: UInt64
  /// Up to where its journal was durable.
  var end: FilePlace

  /// So many bytes more are written down. Fewer would have nodes write for ever, since what one of
  /// them writes is news for the others.
  private static let step = 64 << 10

  /// Whether it says enough more than what was written down before.
  func isNews(after old: KnownDisk?) -> Bool {
    guard let old, old.replica == replica, old.end.file == end.file else { return true }
    return end.offset >= old.end.offset + Self.step
  }
}

extension KnownDisk {
  var bytes: [UInt8] {
    var writer = WireWriter()
    writer.longLong(replica)
    writer.longLong(life)
    writer.place(end)
    return writer.take()
  }

  init?(_ bytes: [UInt8]) {
    var reader = WireReader(bytes)
    guard let replica = try? reader.longLong(), let life = try? reader.longLong(),
      let end = try? reader.place()
    else { return nil }
    self.init(replica: replica, life: life, end: end)
  }
}

/// The memory of disks outlives the node, so that it helps when all nodes were away at one time.
extension BrokerNode {
  /// Reads what was written down.
  mutating func recallDisks() {
    let own = storage.recovered.first { $0.group == Self.ownGroup }
    for record in own?.records ?? [] where record.index <= UInt64(peers.count) {
      guard record.index > 0, let disk = KnownDisk(record.payload) else {
        return halt(cannotDecode: "the record of another node's journal position")
      }
      peers[Int(record.index) - 1].known = disk
      peers[Int(record.index) - 1].noted = disk
    }
  }

  /// Notes up to where another node's journal is durable.
  mutating func note(_ end: FilePlace, of place: Int) {
    guard let hello = peers[place].hello else { return }
    let known = peers[place].known
    guard known?.replica != hello.replica || known?.end ?? end <= end else { return }
    peers[place].known = KnownDisk(replica: hello.replica, life: hello.life, end: end)
  }

  /// Whether a node has started again without what it had.
  func hasLost(_ hello: PeerHello, _ place: Int) -> Bool {
    guard let known = peers[place].known else { return false }
    return known.life != hello.life && known.replica == hello.replica && hello.end < known.end
  }

  /// The position of another node's journal that this node has written to its own.
  package func recordedJournalEnd(of name: String) -> FilePlace? {
    place(of: name).flatMap { peers[$0].noted?.end }
  }

  /// Writes down what is new.
  mutating func writeDisks() {
    for place in peers.indices {
      guard let known = peers[place].known, known.isNews(after: peers[place].noted) else {
        continue
      }
      peers[place].noted = known
      _ = storage.journal.append(
        JournalRecord(
          group: Self.ownGroup, .message(number: UInt64(place) + 1), payload: known.bytes))
    }
  }
}
