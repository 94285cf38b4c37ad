/// Runs the checks of independent keys, possibly in parallel.
package protocol KeyExecutor: Sendable {
  /// How many keys are checked at once.
  var width: Int { get }

  /// The results of `body`, in the order of `keys`.
  func map<Value: Sendable>(_ keys: [Int], _ body: @Sendable (Int) -> Value) -> [Value]
}

/// Checks one key after another.
package struct SerialKeyExecutor: KeyExecutor {
  /// One.
  package var width: Int { 1 }

  /// An executor.
  package init() {}

  /// Calls `body` on the calling thread.
  package func map<Value: Sendable>(_ keys: [Int], _ body: @Sendable (Int) -> Value) -> [Value] {
    keys.map { body($0) }
  }
}

/// Shares time and memory among keys, so that a hard key cannot hide a violation in an easy one.
///
/// Keys are checked in rounds with a growing budget, which counts calls of `isOver` and therefore
/// does not depend on the machine. The round that finds a violation is the last.
struct KeySchedule<M: Model>: Sendable {
  private struct Attempt: Sendable {
    var verdict: LinearizabilityVerdict<M>
    var isBudgetSpent: Bool
  }

  /// Enough for most keys, so that the round that finds a violation leaves few undecided.
  private static var firstBudget: Int { 256 }
  /// One slice of the search, so that the cheapest violation is found first.
  private static var firstBudgetToStopEarly: Int { 2 }
  private static var growth: Int { 8 }

  let model: M
  let keys: [KeyHistory<M.Operation>]
  let maximumBytes: Int
  let isOver: @Sendable () -> Bool

  /// The verdict of each key. With `stopsEarly`, keys after the first invalid one stay unknown.
  func verdicts(on executor: some KeyExecutor, stopsEarly: Bool) -> [LinearizabilityVerdict<M>] {
    var attempts = Array(
      repeating: Attempt(verdict: .unknown(.outOfTime), isBudgetSpent: true), count: keys.count)
    var open = Array(keys.indices)
    var budget = stopsEarly ? Self.firstBudgetToStopEarly : Self.firstBudget
    var cramped: [Int] = []
    var invalid: Int?
    while !open.isEmpty, invalid == nil, !isOver() {
      let limit = open.count == 1 ? Int.max : budget
      let bytes = maximumBytes / min(executor.width, open.count)
      var rest = open[...]
      var size = stopsEarly ? executor.width : open.count
      open = []
      while !rest.isEmpty, invalid == nil {
        let batch = Array(rest.prefix(size))
        rest = rest.dropFirst(size)
        size *= 2
        let results = executor.map(batch) { attempt(keys[$0].operations, limit, bytes) }
        for (key, result) in zip(batch, results) where invalid == nil || !stopsEarly {
          attempts[key] = result
          switch result.verdict {
          case .notLinearizable: invalid = invalid ?? key
          case .unknown(.outOfTime): if result.isBudgetSpent { open.append(key) }
          case .unknown(.outOfMemory): if bytes < maximumBytes { cramped.append(key) }
          default: break
          }
        }
      }
      budget = min(budget, .max / Self.growth) * Self.growth
    }
    // With all the memory: the keys that lacked it, and a counterexample that was cut short.
    for key in cramped where invalid == nil {
      attempts[key] = attempt(keys[key].operations, .max, maximumBytes)
      if case .notLinearizable = attempts[key].verdict { invalid = key }
    }
    if let invalid, attempts[invalid].isBudgetSpent {
      let again = attempt(keys[invalid].operations, .max, maximumBytes)
      if case .notLinearizable = again.verdict { attempts[invalid] = again }
    }
    return attempts.map(\.verdict)
  }

  /// The verdict within the budget of a few rounds, for questions that only add a note.
  func quickVerdict(
    on operations: [ConcurrentOperation<M.Operation>]
  ) -> LinearizabilityVerdict<M> {
    attempt(operations, Self.firstBudget * Self.growth, maximumBytes).verdict
  }

  private func attempt(
    _ operations: [ConcurrentOperation<M.Operation>], _ budget: Int, _ bytes: Int
  ) -> Attempt {
    var left = max(budget, operations.count / 256)
    let verdict = LinearizabilityCheck(model, maximumBytes: bytes).verdict(on: operations) {
      left -= 1
      return left < 0 || isOver()
    }
    return Attempt(verdict: verdict, isBudgetSpent: left < 0)
  }
}
