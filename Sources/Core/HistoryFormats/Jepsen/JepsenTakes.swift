/// Determines which values the drains and dequeues of a Jepsen history returned.
///
/// Enqueued values are never collections, so a dequeue that returns one is a batch.
struct JepsenTakes: Sendable {
  /// Whether any dequeue is a batch. An indeterminate one may then have taken any number of values.
  private(set) var hasBatches = false
  /// The values of each drain and batch, by the position of its completion.
  private var lists: [Int: [JepsenKey]] = [:]
  private var inconclusive: Set<Int> = []

  /// `isExport` is true for a history that `JepsenExport` marked, whose drains are exact.
  init(_ history: JepsenHistory, isExport: Bool) {
    var sets: [Int] = []
    var indeterminate: [Int] = []
    let operations = history.operations
    for place in history.outline.collections {
      let (function, type) = (operations[place].function, operations[place].type)
      guard let elements = operations[place].value.elements else { continue }
      if function == .dequeue { hasBatches = true }
      guard type == .ok || type == .info else { continue }
      if function == .dequeue, type == .info {
        // Jepsen completes a crashed operation with the value of its invocation.
        if operations[place].value == operations[Int(history.partners[place])].value { continue }
        indeterminate.append(place)
      }
      lists[place] = elements
      if operations[place].hasSetValue { sets.append(place) }
    }
    if !isExport { findInconclusiveDrains(in: history) }
    if sets.isEmpty, indeterminate.isEmpty { return }
    let enqueued = Self.enqueuePositions(in: history)
    // A set has no order, so it gets the one that cannot violate FIFO.
    for place in sets { lists[place]?.sort { (enqueued[$0] ?? .max) < (enqueued[$1] ?? .max) } }
    if !indeterminate.isEmpty { reduce(indeterminate, of: history) }
  }

  /// The values of the drain or batch that completes at `place`; nil if it returned no collection.
  func listed(at place: Int) -> [JepsenKey]? { lists[place] }

  /// The value that `operation` returned, if it completes a dequeue of a single value.
  @inline(always)
  func single(
    _ operation: JepsenOperation.Plain, at place: Int, of history: JepsenHistory
  ) -> JepsenKey? {
    guard operation.function == .dequeue, operation.type == .ok, operation.process != .nemesis,
      !hasBatches || lists[place] == nil
    else { return nil }
    return history.key(of: operation, at: place)
  }

  /// Calls `body` with each value that the operation at `place` returned.
  @inline(always)
  func forEachValue(of history: JepsenHistory, at place: Int, _ body: (JepsenKey) -> Void) {
    let function = history.operations[place].function
    guard function == .dequeue || function == .drain, history.operations[place].type != .invoke
    else { return }
    if let key = single(history.operations[place].plain, at: place, of: history) {
      body(key)
    } else if hasBatches || function == .drain {
      for key in listed(at: place) ?? [] { body(key) }
    }
  }

  /// Whether the drain that completes at `place` is no evidence that the queue was empty.
  func isInconclusive(at place: Int) -> Bool {
    !inconclusive.isEmpty && inconclusive.contains(place)
  }

  /// In RabbitMQ's Jepsen suite one thread drains, and the others return `[]` without asking the
  /// broker. So a drain that returns nothing while another is open, which then fails, proves
  /// nothing.
  private mutating func findInconclusiveDrains(in history: JepsenHistory) {
    let operations = history.operations
    var lastFailure = -1
    for place in history.outline.collections where operations[place].function == .drain {
      if operations[place].type == .invoke {
        guard history.end(of: place)?.type == .fail else { continue }
        lastFailure = max(lastFailure, Int(history.partners[place]))
      } else if operations[place].type == .ok, place < lastFailure,
        operations[place].value.isNilOrEmpty
      {
        inconclusive.insert(place)
      }
    }
  }

  /// The broker may have requeued what an indeterminate batch lists, and the list may describe an
  /// error instead. Keeps the values that were enqueued and that no other operation returned.
  private mutating func reduce(_ batches: [Int], of history: JepsenHistory) {
    var unclaimed = Self.enqueueCounts(in: history)
    let skipped = Set(batches)
    for place in history.operations.indices where !skipped.contains(place) {
      forEachValue(of: history, at: place) { unclaimed[$0, default: 0] -= 1 }
    }
    for place in batches {
      var kept: [JepsenKey] = []
      for key in listed(at: place) ?? [] where unclaimed[key, default: 0] > 0 {
        unclaimed[key, default: 0] -= 1
        kept.append(key)
      }
      lists[place] = kept
    }
  }

  /// How many enqueues of each value did not fail; 1 if all failed, so that a receipt is reported.
  private static func enqueueCounts(in history: JepsenHistory) -> [JepsenKey: Int] {
    var counts: [JepsenKey: Int] = [:]
    for (place, operation) in history.operations.enumerated()
    where operation.function == .enqueue && operation.type == .invoke {
      guard let key = JepsenKey(operation.value) else { continue }
      counts[key, default: 0] += history.end(of: place)?.type == .fail ? 0 : 1
    }
    return counts.mapValues { max(1, $0) }
  }

  /// The position of each value's last enqueue.
  private static func enqueuePositions(in history: JepsenHistory) -> [JepsenKey: Int] {
    var positions: [JepsenKey: Int] = [:]
    for (place, operation) in history.operations.enumerated()
    where operation.function == .enqueue && operation.type == .invoke {
      if let key = JepsenKey(operation.value) { positions[key] = place }
    }
    return positions
  }
}
