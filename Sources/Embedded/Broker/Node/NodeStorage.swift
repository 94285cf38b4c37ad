import Mirroring
import Raft

/// A node's journal, what was recovered from it, and what waits for it to be durable.
struct NodeStorage: Sendable {
  /// What waits for the disk.
  enum Promise: Sendable {
    /// A member of a group may say what it holds back for this write.
    case written(group: UInt32, WriteNumber)
    /// A plain queue has a message.
    case effect(queue: UInt32, QueueEffect)
    /// A mirror has stored what a message to `node` reports.
    case mirror(queue: UInt32, MirrorMessage, node: UInt32)
    /// All is written, for who wants to end the node; then so is the proof of it.
    case unsealed(ControlNumber)
    case sealed(ControlNumber)
  }

  var journal: Journal
  /// The recovered records of groups that have not been started yet.
  var recovered: [RecoveredGroup]
  /// The first thing that could not be decoded. From then on the node does nothing.
  private(set) var damage: JournalDamage?
  /// The record of the identity that replaced a rolled-back one in this life.
  var renewal: JournalMark?
  private var waiting = Durable<Promise>()
  /// The promises to keep in this turn.
  private var released: [Promise] = []

  init(journal: Journal, recovered: [RecoveredGroup]) {
    self.journal = journal
    self.recovered = recovered
  }

  /// Whether a power loss could still bring back a rolled-back identity.
  var isRenewing: Bool {
    guard let renewal else { return false }
    return journal.durable.map { $0 < renewal } ?? true
  }

  var hasReleased: Bool { !released.isEmpty }

  /// Holds a promise back until the journal is durable up to `mark`.
  mutating func hold(_ promise: Promise, until mark: JournalMark) {
    precondition(mark <= journal.last, "a promise waits for a record that was never appended")
    waiting.hold(promise, until: mark)
  }

  /// Releases a promise without waiting for the disk.
  mutating func release(_ promise: Promise) { released.append(promise) }

  /// Releases the promises whose records are durable.
  mutating func releaseDurable() { waiting.release(upTo: journal.durable, into: &released) }

  mutating func takeReleased() -> [Promise] {
    defer { released = [] }
    return released
  }

  /// Hands over the recovered records of a group, once.
  mutating func takeRecovered(_ group: UInt32) -> RecoveredGroup? {
    guard let place = recovered.firstIndex(where: { $0.group == group }) else { return nil }
    return recovered.remove(at: place)
  }

  mutating func markDamaged(cannotDecode what: String) {
    guard damage == nil else { return }
    damage = JournalDamage(place: FilePlace(), reason: "\(what) cannot be decoded")
  }
}
