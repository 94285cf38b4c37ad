import Broker
import Environment
import Testing

/// A journal on a simulated disk, with a record of what it promised.
struct JournalWorld {
  private(set) var disk = SimulatedDisk()
  private(set) var journal: Journal
  /// How often what is rare happened.
  private(set) var crashes = 0
  private(set) var fullTimes = 0
  private(set) var reads = 0
  private(set) var deletions = 0
  /// Whether the next sync only claims to have written.
  var isLieNext = false
  var generator: SeededGenerator
  /// All that was promised, what came after, and what both make together.
  private var promised = ReferenceLog()
  private var open: [JournalRecord] = []
  private var latest = ReferenceLog()
  /// How many of the open records are older than this run of the journal.
  private var recoveredCount = 0
  private var marked: UInt64 = 0
  private var events: [JournalEvent] = []
  /// Up to where each file must be whole as soon as more is written after it.
  private(set) var lengths: [UInt32: Int] = [:]
  /// The last batch that was written.
  private(set) var lastBatch = (start: FilePlace(), end: FilePlace())

  static let segmentSize = 3000

  init(seed: UInt64) {
    generator = SeededGenerator(seed: seed)
    journal = Journal(identity: seed, segmentSize: Self.segmentSize)
    var actions: [JournalAction] = []
    journal.open(into: &actions)
  }

  mutating func chance(_ numerator: UInt64, _ denominator: UInt64) -> Bool {
    generator.chance(Ratio(numerator, in: denominator))
  }

  /// One random thing happens.
  mutating func step(canCrash: Bool = true) throws {
    var actions: [JournalAction] = []
    switch generator.index(of: canCrash ? 100 : 98) {
    case 0..<50: append()
    case 50..<70: journal.write(into: &actions)
    case 70..<97: hear(&actions)
    case 97: journal.receive(.retry, into: &actions)
    case 98: try crash(withPower: false)
    default: try crash(withPower: true)
    }
    try carryOut(actions, isChecked: canCrash)
  }

  /// Nothing new comes, and all that is under way ends.
  mutating func settle() throws {
    var actions: [JournalAction] = []
    journal.write(into: &actions)
    try carryOut(actions, isChecked: false)
    while !events.isEmpty || journal.isFull {
      actions = []
      if events.isEmpty { journal.receive(.retry, into: &actions) } else { hear(&actions) }
      try carryOut(actions, isChecked: false)
    }
  }

  private mutating func append() {
    let record = latest.record(
      group: UInt32(generator.index(of: 5)), payload: payload(), &generator)
    latest.apply(record)
    open.append(record)
    _ = journal.append(record)
  }

  /// Now and then the payload is a piece of the journal, which must not be taken for one.
  private mutating func payload() -> [UInt8] {
    if chance(1, 10), let bytes = disk.contents.last?.bytes, !bytes.isEmpty {
      return Array(bytes.suffix(generator.index(of: bytes.count)).prefix(300))
    }
    return (0..<generator.index(of: 120)).map { _ in
      UInt8(truncatingIfNeeded: generator.next())
    }
  }

  private mutating func hear(_ actions: inout [JournalAction]) {
    guard !events.isEmpty else { return }
    let event = events.removeFirst()
    if case .deleted = event { disk.syncNames() }
    journal.receive(event, into: &actions)
    keepPromises()
  }

  private mutating func keepPromises() {
    guard let durable = journal.durable else { return }
    let count = recoveredCount + Int(durable.count - marked)
    for record in open.prefix(count) { promised.apply(record) }
    open.removeFirst(count)
    (recoveredCount, marked) = (0, durable.count)
  }

  private mutating func carryOut(_ actions: [JournalAction], isChecked: Bool) throws {
    var isFull = false
    for action in actions {
      switch action {
      case .create(let file):
        isFull = chance(1, 20)
        if !isFull { disk.create(file) }
      case .write(let place, let bytes):
        isFull = isFull || chance(1, 40)
        disk.write(place, isFull ? bytes.prefix(bytes.count / 2) : bytes[...])
        lastBatch = (place, FilePlace(file: place.file, offset: place.offset + bytes.count))
        lengths[place.file] = lastBatch.end.offset
      case .sync(let file):
        if !isFull { disk.sync(file, isLie: isLieNext) }
        isLieNext = false
        events.append(isFull ? .noSpace(file) : .synced(file))
        isFull = false
      case .read(let place, let count):
        reads += 1
        events.append(.read(place, disk.read(place, count: count)))
      case .delete(let file):
        deletions += 1
        disk.delete(file)
        events.append(.deleted(file))
      case .stopWriters: fullTimes += 1
      case .resumeWriters: #expect(!journal.isFull)
      case .stop(let damage): throw damage
      }
      if isChecked { try checkPowerLoss() }
    }
  }

  /// Whatever the moment, the disk holds all that was promised, and nothing that was not written.
  private mutating func checkPowerLoss() throws {
    let recovered = try disk.afterPowerLoss(&generator).recover()
    #expect(recovered.end >= journal.durableEnd)
    _ = try #require(adopted(from: recovered), "what was found is no beginning of what was written")
  }

  /// How many of the open records were found; nil if what was found is nothing that ever was.
  func adopted(from recovered: RecoveredJournal) -> Int? {
    var log = promised
    var count = 0
    while log.groups != recovered.groups {
      guard count < open.count else { return nil }
      log.apply(open[count])
      count += 1
    }
    return count
  }

  private mutating func crash(withPower isOff: Bool) throws {
    crashes += 1
    if isOff { disk = disk.afterPowerLoss(&generator) }
    let recovered = try disk.recover()
    recoveredCount = try #require(adopted(from: recovered))
    open.removeLast(open.count - recoveredCount)
    latest = promised
    for record in open { latest.apply(record) }
    lengths[recovered.end.file] = recovered.end.offset
    events = []
    marked = 0
    journal = Journal(recovered, identity: 1, segmentSize: Self.segmentSize)
    var actions: [JournalAction] = []
    journal.open(into: &actions)
    if journal.durable != nil { keepPromises() }
    try carryOut(actions, isChecked: true)
  }
}
