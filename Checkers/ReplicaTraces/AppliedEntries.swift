import Environment
import Harness
import Operations

/// What the traces of a run say that each queue's replicas applied.
struct AppliedEntries: Sendable {
  /// Why entries may be missing from the traces; nil if only the tails of stopped nodes may be.
  private(set) var gap: String?
  /// By the queue's name in a history; each node's in the order in which it applied them.
  private var entries: [String: [AppliedEntry]] = [:]

  private var events: [String: [RaftEvent]] = [:]
  private var recordsEvents = false
  private(set) var blindSpots = BlindSpots()

  init(_ traces: ReplicaTraces) {
    for (node, bytes) in traces.files {
      var reader = TraceReader(node: node)
      var rest = bytes[...]
      while !rest.isEmpty {
        let line = rest.prefix { $0 != UInt8(ascii: "\n") }
        rest = rest.dropFirst(line.count + 1)
        if line.isEmpty { continue }
        guard case (let queue, var entry)? = reader.read(line) else { continue }
        if let copies = traces.copies[queue] {
          entry.copy = entry.message.flatMap { copies[$0.client] }
        }
        entries[queue, default: []].append(entry)
      }
      for (queue, event) in reader.events { events[queue, default: []].append(event) }
      recordsEvents = recordsEvents || reader.recordsEvents
      blindSpots.add(reader.blindSpots)
      gap = gap ?? reader.gapAtEnd.map { "the trace of \(node) \($0)" }
    }
  }

  var isEmpty: Bool { entries.isEmpty }

  /// Whether a queue lacks events that every replicated queue has. An unknown release may lack a
  /// traced function.
  func lacksEvents(of queue: String) -> Bool {
    guard recordsEvents else { return false }
    let own = events(of: queue)
    let elections = own.filter { $0.kind == .leader }
    let needsVotes = elections.contains { $0.members.count > 1 }
    let expected: [RaftEvent.Kind] =
      [.recover, .leader, .commit] + (needsVotes ? [.voteRequest, .voted] : [])
    return !Set(own.map(\.kind)).isSuperset(of: expected)
      || elections.contains { $0.support == nil }
  }

  /// Those of all the queue's logs.
  func events(of queue: String) -> [RaftEvent] { events[queue] ?? [] }

  /// Nil for traces of version 1, and for a queue that had several logs.
  func raftTrace(of queue: String) -> RaftTrace? {
    guard let events = events[queue], case let logs = logs(of: queue), logs.count == 1 else {
      return nil
    }
    return RaftTrace(entries: logs[0], events: events)
  }

  /// One list for each Raft log of a queue. A queue that is deleted and declared again starts
  /// another log, with a new first entry.
  func logs(of queue: String) -> [[AppliedEntry]] {
    let all = entries[queue] ?? []
    let starts: [Int] = all.filter { $0.index == 1 }.map(\.unixMilliseconds).sorted().uniqued()
    guard starts.count > 1 else { return [all] }
    var logs = starts.map { _ in [AppliedEntry]() }
    for entry in all {
      logs[max(0, starts.firstPlace { $0 <= entry.unixMilliseconds } - 1)].append(entry)
    }
    return logs
  }
}

/// Reads the lines of one node's trace, which has a section for each boot.
private struct TraceReader {
  private enum Position {
    case beforeSection, inSection, atEnd
    /// A kill can cut the last line of a section short.
    case afterMalformedLine
  }

  /// A line with more is malformed.
  private static let maxFields = 15

  private let node: NodeID
  private var position = Position.beforeSection
  private var nextNumber = 0
  private var queues: [String] = []
  /// By queue: the term in which this node leads it now.
  private var ledTerms: [Int: Int] = [:]
  private(set) var events: [(queue: String, event: RaftEvent)] = []
  private(set) var recordsEvents = false
  private(set) var blindSpots = BlindSpots()
  private var gap: String?

  init(node: NodeID) { self.node = node }

  var gapAtEnd: String? {
    gap ?? (position == .atEnd ? nil : position == .beforeSection ? "is missing" : "has no end")
  }

  /// Returns the entry that the line records, if any.
  mutating func read(_ line: ArraySlice<UInt8>) -> (queue: String, entry: AppliedEntry)? {
    let fields = line.split(
      separator: UInt8(ascii: "\t"), maxSplits: Self.maxFields, omittingEmptySubsequences: false)
    guard let number = fields[0].number else {
      readMarker(line.text)
      return nil
    }
    if position != .inSection || number != nextNumber {
      // A line may also be cut within its number.
      guard position == .inSection, fields.count == 1 else { return note(gap: "has a gap") }
    }
    nextNumber += 1
    if var entry = AppliedEntry(fields.dropFirst(), on: node), let queue = fields[2].number,
      queue < queues.count
    {
      entry.isCommittedByItsLeader = ledTerms[queue] == entry.term
      return (queues[queue], entry)
    }
    switch fields.dropFirst().first?.text {
    case "queue" where fields.count == 5:
      queues.append(QualifiedName.of(fields[4].text, in: fields[3].text))
    case "raft": readEvent(fields)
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

  private mutating func readMarker(_ text: String) {
    switch text {
    case "stoat-trace\t1", "stoat-trace\t2", "stoat-trace\t3":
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
