import Environment
import Harness
import Operations

/// Reads the lines of one node's trace, which has a section for each boot.
struct TraceReader {
  private enum Position {
    case beforeSection, inSection, atEnd
    /// A kill can cut the last line of a section short.
    case afterMalformedLine
  }

  /// A line with more is malformed.
  private static let maxFields = 15

  private let file: [UInt8]
  private let node: NodeID
  private var position = Position.beforeSection
  private var nextNumber = 0
  private var queues: [String] = []
  /// By queue: the term in which this node leads it now.
  private var ledTerms: [Int: Int] = [:]
  private(set) var events: [(queue: String, event: RaftEvent)] = []
  private(set) var steps: [(queue: String, step: ReplicaStep)] = []
  private(set) var recordsEvents = false
  private(set) var blindSpots = BlindSpots()
  private var gap: String?

  init(of file: [UInt8], on node: NodeID) {
    self.file = file
    self.node = node
  }

  var gapAtEnd: String? {
    gap ?? (position == .atEnd ? nil : position == .beforeSection ? "is missing" : "has no end")
  }

  /// Returns the entry that the line records, if any.
  mutating func read(_ line: Range<Int>) -> (queue: String, entry: AppliedEntry)? {
    var fields = TraceFields(of: line, in: file)
    guard let number = fields.number() else {
      readMarker(file[line].text)
      return nil
    }
    if position != .inSection || number != nextNumber {
      // A line may also be cut within its number.
      guard position == .inSection, fields.isAtEnd else { return note(gap: "has a gap") }
    }
    nextNumber += 1
    guard let action = fields.action(), let queue = fields.number(), queue < queues.count,
      var entry = AppliedEntry(action, &fields, on: node)
    else { return readOther(file[line]) }
    entry.isCommittedByItsLeader = ledTerms[queue] == entry.term
    return (queues[queue], entry)
  }

  private mutating func readOther(_ line: ArraySlice<UInt8>) -> (
    queue: String, entry: AppliedEntry
  )? {
    let fields = line.split(
      separator: UInt8(ascii: "\t"), maxSplits: Self.maxFields, omittingEmptySubsequences: false)
    switch fields.dropFirst().first?.text {
    case "queue" where fields.count == 5:
      queues.append(QualifiedName.of(fields[4].text, in: fields[3].text))
    case "raft": readEvent(fields)
    case "step": readStep(fields)
    case "hooks" where fields.count == 4:
      let missing = fields[2].text.split(separator: ",").filter { $0.first == "-" }
      blindSpots.add(BlindSpots(functions: missing.map { String($0.dropFirst()) }))
    case "unread" where fields.count == 4: blindSpots.add(BlindSpots(messages: [fields[2].text]))
    case "end": position = .atEnd
    case "gap": return note(gap: "lacks an entry that could not be decoded")
    default: position = .afterMalformedLine
    }
    return nil
  }

  private mutating func readEvent(_ fields: [ArraySlice<UInt8>]) {
    guard let event = RaftEvent(Array(fields.dropFirst(3)), on: node), let queue = fields[2].number,
      queue < queues.count
    else { return position = .afterMalformedLine }
    ledTerms[queue] = [.leader, .commit, .change].contains(event.kind) ? event.term : nil
    // After a gap, two lines in a row need not be two events in a row.
    if gap == nil { events.append((queues[queue], event)) }
  }

  private mutating func readStep(_ fields: [ArraySlice<UInt8>]) {
    guard let step = ReplicaStep(Array(fields.dropFirst(3)), on: node),
      let queue = fields[2].number, queue < queues.count
    else { return position = .afterMalformedLine }
    steps.append((queues[queue], step))
  }

  private mutating func readMarker(_ text: String) {
    switch text {
    case "stoat-trace\t1", "stoat-trace\t2", "stoat-trace\t3", "stoat-trace\t4":
      recordsEvents = text.last != "1"
      ledTerms = [:]
      position = .inSection
      nextNumber = 0
      queues = []
    case "down" where position != .beforeSection: position = .atEnd
    case "full": _ = note(gap: "reached its limit of \(ReplicaTraces.maxBytes >> 20) MiB")
    default: _ = note(gap: "has a line in an unknown format")
    }
  }

  private mutating func note(gap reason: String) -> (queue: String, entry: AppliedEntry)? {
    gap = gap ?? reason
    ledTerms = [:]
    return nil
  }
}
