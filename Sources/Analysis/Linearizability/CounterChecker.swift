import Environment

/// Jepsen's `counter` checker, extended to negative deltas.
///
/// A read must include every add acknowledged before its invocation, and may include any other add
/// that was invoked before its completion and did not fail. A read is evidence only if it follows
/// an acknowledged add, or shows one.
struct CounterChecker: InvariantChecker {
  enum Operation: Equatable {
    case add(Int128)
    /// Nil means that the counter does not exist, which counts as 0.
    case read(Int128?)
  }

  /// The sums of the positive and the negative deltas up to a position in the history.
  private typealias Sums = (position: Int64, positive: Int128, negative: Int128)

  private static let mostRanges = 4_096

  let initial: Int128
  let calls: [RecordedCall]
  /// Whether only the reads marked `:final?` count, as in Maelstrom. They must include every
  /// acknowledged add, even a later one.
  let checksOnlyFinalReads: Bool

  func operation(_ said: RecordedWords) -> Operation? {
    let isAdd = said.function == .add
    guard case .integer(let value) = said.value else { return isAdd ? nil : .read(nil) }
    return isAdd ? .add(value) : .read(value)
  }

  func unfinished(_ operation: Operation) -> Operation? {
    if case .add = operation { operation } else { nil }
  }

  func isReadOfNil(_ operation: Operation) -> Bool { operation == .read(nil) }

  func check(_ key: KeyHistory<Operation>) -> InvariantResult {
    let (attempted, acknowledged) = (sums(key) { $0.from }, sums(key) { $0.to })
    let finalValues = checksOnlyFinalReads ? possibleTotals(key) : nil
    var result = InvariantResult(tallies: [ModelTally(name: "out-of-bounds")])
    for read in key.operations {
      guard case .read(let value) = read.operation, let to = read.to else { continue }
      if checksOnlyFinalReads, !calls[read.number].isFinal { continue }
      let (from, until) = checksOnlyFinalReads ? (Int64.max, Int64.max) : (read.from, to)
      let certain = acknowledged[acknowledged.firstPlace { $0.position < from } - 1]
      let possible = attempted[attempted.firstPlace { $0.position <= until } - 1]
      let lower = initial + certain.positive + possible.negative
      let upper = initial + certain.negative + possible.positive
      let isChanged = certain.positive != 0 || certain.negative != 0
      if isChanged || (acknowledged.count > 1 && (value ?? 0) != initial) { result.isTested = true }
      let isInBounds = (lower...upper).contains(value ?? 0)
      if isInBounds, finalValues?.contains(where: { $0.contains(value ?? 0) }) != false { continue }
      let (call, text) = (calls[read.number], value.map { String($0) } ?? "nil")
      result.tallies[0].add("\(text) on line \(call.endLine)")
      guard result.violation == nil else { continue }
      result.violation = CounterexampleReport(
        violation: "Process \(call.process) read \(text) on line \(call.endLine), but the counter "
          + "must be \(lower == upper ? "" : "between \(lower) and ")\(upper)"
          + (isInBounds ? ", and no set of the indeterminate adds gives that value." : ".")
          + (value == nil ? " A read of nil counts as 0; --nil-matches-any skips it." : ""),
        key: key.name, rows: [call.row("read", result: text, isWrong: true)])
    }
    return result
  }

  /// The totals of all acknowledged adds and any of the indeterminate ones; nil if they form too
  /// many ranges, so that only their bounds are checked.
  private func possibleTotals(_ key: KeyHistory<Operation>) -> [ClosedRange<Int128>]? {
    var certain = initial
    var totals: [ClosedRange<Int128>] = [0...0]
    for add in key.operations {
      guard case .add(let delta) = add.operation else { continue }
      guard add.to == nil else {
        certain += delta
        continue
      }
      let all = totals + totals.map { $0.lowerBound + delta...$0.upperBound + delta }
      totals = []
      for range in all.sorted(by: { $0.lowerBound < $1.lowerBound }) {
        if let last = totals.last, range.lowerBound <= last.upperBound + 1 {
          totals[totals.count - 1] = last.lowerBound...max(last.upperBound, range.upperBound)
        } else {
          totals.append(range)
        }
      }
      if totals.count > Self.mostRanges { return nil }
    }
    return totals.map { $0.lowerBound + certain...$0.upperBound + certain }
  }

  /// Prefix sums of the adds that have a `position`, starting with the empty sum.
  private func sums(
    _ key: KeyHistory<Operation>, position: (ConcurrentOperation<Operation>) -> Int64?
  ) -> [Sums] {
    var sums: [Sums] = [(.min, 0, 0)]
    for add in key.operations {
      guard case .add(let delta) = add.operation, let position = position(add) else { continue }
      sums.append((position, max(delta, 0), min(delta, 0)))
    }
    sums.sort { $0.position < $1.position }
    for index in sums.indices.dropFirst() {
      sums[index].positive += sums[index - 1].positive
      sums[index].negative += sums[index - 1].negative
    }
    return sums
  }
}
