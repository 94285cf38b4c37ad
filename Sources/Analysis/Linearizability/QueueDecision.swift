import Environment

/// Decides about a first-in-first-out queue without a search, as far as its numbers differ.
///
/// Henzinger, Sezgin and Vafeiadis (2013): if no number is enqueued twice there is an order unless
/// a number comes out that was not in, or twice, or before one that had to come first, or the queue
/// is found empty while something has to be in it.
struct QueueDecision {
  private struct Passage {
    /// When its enqueue began and returned.
    var from: Int64
    var to: Int64
    /// When the dequeue that brought it began and returned; never, if none did.
    var outFrom = Int64.max
    var outTo = Int64.max
    var isOut = false
  }

  private var passages: [Passage] = []
  private var empties: [(from: Int64, to: Int64)] = []
  private var lost = 0
  /// By number the beginnings of its enqueues and the ends of its dequeues.
  private var begins: [Int64: [Int64]] = [:]
  private var ends: [Int64: [Int64]] = [:]
  private var dequeued: [Int64] = []
  private var areDistinct = true

  init(_ operations: [ConcurrentOperation<FIFO.Operation>]) {
    var places: [Int64: Int] = [:]
    for operation in operations {
      switch operation.operation {
      case .enqueue(let number):
        begins[number, default: []].append(operation.from)
        if places.updateValue(passages.count, forKey: number) != nil { areDistinct = false }
        passages.append(Passage(from: operation.from, to: operation.to ?? .max))
      case .dequeue(let number?):
        guard let to = operation.to else { continue }
        if ends[number] == nil { dequeued.append(number) }
        ends[number, default: []].append(to)
      case .dequeue(nil):
        if let to = operation.to { empties.append((operation.from, to)) }
      case .lostDequeue: lost += 1
      }
    }
    for operation in operations {
      guard case .dequeue(let number?) = operation.operation, let to = operation.to,
        let place = places[number]
      else { continue }
      passages[place].outFrom = operation.from
      passages[place].outTo = to
      passages[place].isOut = true
    }
  }

  /// The numbers that surely came out.
  var seen: Set<Int64> { Set(dequeued) }

  /// Whether there is an order; nil if that takes a search.
  var hasOrder: Bool? {
    for number in dequeued where comesTooSoon(number) { return false }
    guard areDistinct else { return nil }
    // What never returned and never came out did not happen.
    let passages = passages.filter { $0.isOut || $0.to != .max }
    if overtakes(passages, mayLose: lost > 0) { return false }
    if lost == 0 { return !isEmptyWhileFull(passages) }
    // Dequeues in doubt may have done nothing.
    return overtakes(passages, mayLose: false) || isEmptyWhileFull(passages) ? nil : true
  }

  /// Whether a number came out more often than it can have been in by then.
  private func comesTooSoon(_ number: Int64) -> Bool {
    let begins = (begins[number] ?? []).sorted()
    let ends = (ends[number] ?? []).sorted()
    return ends.count > begins.count || zip(begins, ends).contains { $0 > $1 }
  }

  /// Whether one came out before another that was in before it, and had to come out before it;
  /// `mayLose` says whether a dequeue in doubt may have taken what never came out.
  private func overtakes(_ passages: [Passage], mayLose: Bool) -> Bool {
    let first = passages.filter { $0.isOut || !mayLose }.sorted { $0.to < $1.to }
    var place = 0
    var latestOut = Int64.min
    for passage in passages.sorted(by: { $0.from < $1.from }) where passage.isOut {
      while place < first.count, first[place].to < passage.from {
        latestOut = max(latestOut, first[place].outFrom)
        place += 1
      }
      if latestOut > passage.outTo { return true }
    }
    return false
  }

  /// Whether the queue was found empty though something was in it at each instant.
  private func isEmptyWhileFull(_ passages: [Passage]) -> Bool {
    // From the end of an enqueue, or of what is sooner, to the last beginning a number is there, if
    // what came before it was.
    var spans: [(from: Int64, to: Int64)] = []
    for passage in passages.sorted(by: { min($0.to, $0.outTo) < min($1.to, $1.outTo) }) {
      let (from, to) = (min(passage.to, passage.outTo), max(passage.from, passage.outFrom))
      if from >= to { continue }
      if let last = spans.last, from < last.to {
        spans[spans.count - 1].to = max(last.to, to)
      } else {
        spans.append((from, to))
      }
    }
    return empties.contains { empty in
      let low = spans.firstPlace { $0.from < empty.from }
      // What began to be there before the dequeue, and is there until after it.
      return low > 0 && spans[low - 1].to > empty.to
    }
  }
}
