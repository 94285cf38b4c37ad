/// Checks a property that is weaker than linearizability and needs no search.
protocol InvariantChecker: CallDecoder {
  func check(_ key: KeyHistory<Operation>) -> InvariantResult
}

/// The result of an `InvariantChecker` for one key.
struct InvariantResult {
  var violation: CounterexampleReport?
  /// Whether the absence of a violation is evidence that the property holds.
  var isTested = false
  /// The same names in the same order for every key.
  var tallies: [ModelTally]
}

/// The number of elements or reads in one category, such as `lost`.
package struct ModelTally: Hashable, Sendable {
  private static let maximumExamples = 10

  package let name: String
  package var count = 0
  /// The first few members.
  package var examples: [String] = []

  mutating func add(_ example: @autoclosure () -> String) {
    count += 1
    if examples.count < Self.maximumExamples { examples.append(example()) }
  }

  mutating func merge(_ other: ModelTally, key: String?) {
    count += other.count
    for example in other.examples.prefix(Self.maximumExamples - examples.count) {
      examples.append(key.map { "\(example) (key \($0))" } ?? example)
    }
  }
}

extension CounterexampleReport {
  init(violation text: String, key: String?, rows: [Row]) {
    self.init(
      part: key, rows: rows, omittedRows: 0, statesBefore: [],
      statesAtReturn: [], omittedStates: 0, unplaced: text, isVerified: false, isShortest: false)
  }
}

extension RecordedCall {
  func row(_ op: String, result: String = "ok", isWrong: Bool = false) -> CounterexampleReport.Row {
    CounterexampleReport.Row(
      process: process, operation: op, invoked: Int(invokeLine), returned: Int(endLine),
      result: result, isUnplaced: isWrong)
  }
}
