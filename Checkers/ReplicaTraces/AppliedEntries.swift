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
  private var steps: [String: [ReplicaStep]] = [:]
  private var recordsEvents = false
  private(set) var blindSpots = BlindSpots()

  init(_ traces: ReplicaTraces) { self.init(traces, onlySteps: false) }

  init(_ traces: ReplicaTraces, onlySteps: Bool) {
    for (node, bytes) in traces.files {
      var reader = TraceReader(of: bytes, on: node)
      var start = 0
      while start < bytes.count {
        var end = start
        while end < bytes.count, bytes[end] != UInt8(ascii: "\n") { end += 1 }
        defer { start = end + 1 }
        guard start < end, case (let queue, var entry)? = reader.read(start..<end), !onlySteps
        else { continue }
        if !traces.copies.isEmpty, let copies = traces.copies[queue] {
          entry.copy = entry.message.flatMap { copies[$0.client] }
        }
        entries[queue, default: []].append(entry)
      }
      for (queue, event) in reader.events { events[queue, default: []].append(event) }
      for (queue, step) in reader.steps { steps[queue, default: []].append(step) }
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

  /// What a storm recorded of the queue's replicas, in the order of the nodes' clocks.
  func steps(of queue: String) -> [ReplicaStep] {
    (steps[queue] ?? []).sorted { $0.unixMicroseconds < $1.unixMicroseconds }
  }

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
    let starts: [Int] = all.lazy.filter { $0.index == 1 }.map(\.unixMilliseconds).sorted().uniqued()
    guard starts.count > 1 else { return [all] }
    var logs = starts.map { _ in [AppliedEntry]() }
    for entry in all {
      logs[max(0, starts.firstPlace { $0 <= entry.unixMilliseconds } - 1)].append(entry)
    }
    return logs
  }
}
