import Environment

@testable import Raft

/// A replica with its disk and its state machine, which keeps a digest of all it was told to do.
struct Replica {
  let id: MemberID
  /// Nil while the process is down, or for good.
  var node: RaftNode<Int>?
  /// What survives a crash for certain.
  var disk = RaftState<Int>()
  /// Writes that a crash may or may not leave, in their order.
  var pending: [(number: WriteNumber, write: RaftWrite<Int>)] = []
  var applied = LogIndex.zero
  var digest: UInt64 = 0
  /// Whether its disk is lost, or it was removed: it never comes back.
  var isGone = false
  /// Where its log ended when it last said what to do.
  var end = LogIndex.zero

  init(_ id: MemberID) {
    self.id = id
  }
}

/// Replicas, the network between them, and what must be true of them at any time.
struct Group {
  typealias Message = RaftMessage<Int>

  var replicas: [Replica] = []
  var network: [Message] = []
  var now = Instant.zero
  var generator: SeededGenerator
  var settings: RaftSettings
  /// What was found wrong, each with its first witness.
  private(set) var violations: [Invariant: String] = [:]
  /// What was first found wrong.
  private(set) var violation: String?

  /// What was applied first at each index, the term of whoever did, and the digest after it.
  private(set) var truth: [(entry: LogEntry<Int>, term: Term, digest: UInt64)] = []
  var leaders: [Term: MemberID] = [:]
  var grants: [Term: [MemberID: MemberID]] = [:]
  private(set) var restores = 0
  /// How many messages were sent, lost or not.
  private(set) var sent = 0
  private var actions: [RaftAction<Int>] = []

  /// Members 1 to `count` of a new group.
  init(_ count: Int, seed: UInt64 = 1, settings: RaftSettings = RaftSettings()) {
    generator = SeededGenerator(seed: seed)
    self.settings = settings
    let ids = (1...count).map { MemberID(UInt64($0)) }
    for id in ids {
      var replica = Replica(id)
      replica.disk.apply(.founding(ids))
      replicas.append(replica)
      start(replicas.count - 1)
    }
  }

  func place(of id: MemberID) -> Int? {
    replicas.firstIndex { $0.id == id }
  }

  /// The leader of the latest term that has one.
  var leader: Int? {
    replicas.indices.filter { replicas[$0].node?.role == .leader }
      .max { replicas[$0].node?.term ?? .zero < replicas[$1].node?.term ?? .zero }
  }

  mutating func fail(_ invariant: Invariant, _ text: String) {
    if violation == nil { violation = "\(invariant): \(text)" }
    if violations[invariant] == nil { violations[invariant] = text }
  }

  // MARK: - What happens to replicas

  mutating func start(_ place: Int) {
    let disk = replicas[place].disk
    replicas[place].applied = disk.snapshot.last.index
    replicas[place].digest = Self.digest(of: disk.snapshot)
    replicas[place].end = disk.last.index
    replicas[place].node = RaftNode(
      id: replicas[place].id, recovered: disk, settings: settings,
      generator: SeededGenerator(seed: generator.next()), at: now)
  }

  /// The process ends; of the writes that were not reported, some are on disk, the last one torn.
  mutating func crash(_ place: Int, surviving: Int? = nil) {
    let pending = replicas[place].pending
    let count = surviving ?? generator.index(of: pending.count + 1)
    for write in pending[..<count] { replicas[place].disk.apply(write.write) }
    if surviving == nil, count < pending.count,
      case .entries(let first, let entries) = pending[count].write
    {
      let whole = generator.index(of: entries.count)
      if whole > 0 { replicas[place].disk.apply(.entries(first: first, Array(entries[..<whole]))) }
    }
    replicas[place].pending = []
    replicas[place].node = nil
  }

  mutating func persist(_ place: Int, count: Int = .max) {
    let count = min(count, replicas[place].pending.count)
    guard count > 0 else { return }
    let number = replicas[place].pending[count - 1].number
    for write in replicas[place].pending[..<count] { replicas[place].disk.apply(write.write) }
    replicas[place].pending.removeFirst(count)
    feed(.persisted(upTo: number), to: place)
  }

  mutating func feed(_ input: RaftInput<Int>, to place: Int) {
    replicas[place].node?.receive(input, at: now, into: &actions)
    perform(at: place)
  }

  mutating func flush(_ place: Int) {
    replicas[place].node?.flush(at: now, into: &actions)
    perform(at: place)
  }

  mutating func takeSnapshot(_ place: Int) {
    let replica = replicas[place]
    var state = withUnsafeBytes(of: replica.digest.littleEndian) { Array($0) }
    state += Array(repeating: 0, count: replica.applied.number % 50)
    replicas[place].node?.snapshotTaken(at: replica.applied, state: state)
    flush(place)
  }

  // MARK: - What replicas do

  private mutating func perform(at place: Int) {
    let todo = actions
    actions.removeAll(keepingCapacity: true)
    for action in todo {
      switch action {
      case .send(let message):
        checkPromise(message, of: replicas[place].disk)
        network.append(message)
        sent += 1
      case .write(let number, let write):
        checkAppendOnly(write, at: place)
        replicas[place].pending.append((number, write))
      case .apply(let first, let entries): apply(entries, from: first, at: place)
      case .restore(let snapshot): restore(snapshot, at: place)
      case .standing(let standing): check(standing, at: place)
      case .lostEntries(let id): fail(.durability, "\(id) lost entries")
      }
    }
    replicas[place].end = replicas[place].node?.written ?? .zero
  }

  private mutating func apply(_ entries: [LogEntry<Int>], from first: LogIndex, at place: Int) {
    if first != replicas[place].applied + 1 {
      fail(.stateMachineSafety, "\(first) is applied out of order")
    }
    for (offset, entry) in entries.enumerated() {
      let index = first + offset
      let digest = Self.digest(replicas[place].digest, with: entry)
      if index.number > truth.count {
        checkDurable(EntryID(term: entry.term, index: index), at: place)
        truth.append((entry, replicas[place].node?.term ?? .zero, digest))
      } else if truth[index.number - 1].entry != entry {
        fail(.stateMachineSafety, "\(index) is applied as \(entry) and another")
      }
      replicas[place].digest = digest
      replicas[place].applied = index
    }
  }

  private mutating func restore(_ snapshot: RaftSnapshot, at place: Int) {
    restores += 1
    let index = snapshot.last.index
    replicas[place].applied = index
    replicas[place].digest = Self.digest(of: snapshot)
    if index.number > truth.count || truth[index.number - 1].digest != replicas[place].digest {
      fail(.stateMachineSafety, "a snapshot of \(index) differs")
    }
  }

  private static func digest(_ digest: UInt64, with entry: LogEntry<Int>) -> UInt64 {
    var value = 0
    if case .command(let command) = entry.content { value = command }
    return (digest ^ UInt64(value)) &* 0x100_0000_01B3 &+ UInt64(entry.term.number)
  }

  private static func digest(of snapshot: RaftSnapshot) -> UInt64 {
    snapshot.state.prefix(8).reversed().reduce(0) { $0 << 8 | UInt64($1) }
  }
}
