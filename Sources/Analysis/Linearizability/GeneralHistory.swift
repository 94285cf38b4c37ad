import HistoryFormats

/// The client operations of a Jepsen history, in any syntax that `JepsenEntryReader` reads.
///
///     let history = try GeneralHistory(parsing: bytes)
///     let outcome = try GeneralCheck.run(
///       model: .casRegister, history: history, maximumBytes: 1 << 30) { clock.now > deadline }
package struct GeneralHistory: Sendable {
  let syntax: JepsenSyntax
  /// In the order of their invocations.
  let calls: [RecordedCall]
  let terms: JepsenTerms
  /// In the order of their first use.
  let functions: [UsedFunction]
  let nemesisEntries: Int
  /// Whether the entries have no `:index` and their times contradict their order, so that each
  /// operation is widened to cover both.
  let isOrderInDoubt: Bool
  /// Whether the file is a single line, so that entry numbers replace line numbers.
  let isOneLine: Bool
}

extension GeneralHistory {
  /// Reads a history that is in memory.
  package init(
    parsing bytes: [UInt8], renaming renamed: [String: String] = [:]
  ) throws(GeneralHistoryError) {
    var reader = GeneralHistoryReader(fileBytes: bytes.count)
    try reader.receive(bytes[...])
    self = try reader.finish(renaming: renamed)
  }

  /// The model that has all functions of the history.
  ///
  /// `register` is chosen over `cas-register`, whose verdict is the same, and `mutex` over
  /// `owner-mutex`, which is stricter. Adds and reads are a `counter` if the reads return
  /// integers, and otherwise a `set`. Throws if no model fits or unrelated ones do.
  package func inferredModel(keys: KeyMode = .auto) throws(GeneralHistoryError) -> ModelName {
    var fitting = ModelName.allCases
    for (index, function) in functions.enumerated() {
      fitting.removeAll { !$0.functions.contains(function.name) }
      guard fitting.isEmpty else { continue }
      let earlier = functions[..<index].map(\.name)
      throw located(
        GeneralHistoryError(line: function.firstLine, .noModel(function.name, after: earlier)))
    }
    if fitting.contains(.register) { fitting.removeAll { $0 == .casRegister } }
    fitting.removeAll { $0 == .ownerMutex || $0.invariant != nil }
    guard fitting.count == 1 else {
      throw GeneralHistoryError(
        line: functions.first?.firstLine ?? 1,
        .severalModels(fitting, functions: functions.map(\.name)))
    }
    return fitting[0] == .set && readsIntegers(keys: keys) ? .counter : fitting[0]
  }

  /// Whether the first read that returned a value other than nil returned an integer.
  private func readsIntegers(keys: KeyMode) -> Bool {
    let used = functions.compactMap { RecordedFunction(rawValue: $0.name) }
    let hasTuples = (try? KeyLayout(of: self, functions: used, mode: keys)) == .tuple
    for call in calls where call.outcome.isReturned && used[Int(call.function)] == .read {
      let value = hasTuples ? terms.halves(of: call.result)?.1 : call.result
      if let value, value != JepsenTerm.none { return terms.counterValue(value) != nil }
    }
    return false
  }

  /// Whether it has no queue function, but has a transaction or another model's function.
  package var isClearlyNotQueue: Bool {
    let queueFunctions: [String] = ModelName.fifo.functions + ["drain"]
    if functions.contains(where: { queueFunctions.contains($0.name) }) { return false }
    let known: [String] = ModelName.allCases.flatMap(\.functions) + ["txn"]
    return functions.contains { known.contains($0.name) }
  }

  /// The name of its syntax.
  var formatName: String {
    switch syntax {
    case .edn: "EDN"
    case .json: "JSON"
    case .text: "history.txt"
    case .oldLog, .log: "a Jepsen log"
    }
  }

  /// The error, marked if its line is an entry number.
  func located(_ error: GeneralHistoryError) -> GeneralHistoryError {
    var error = error
    error.countsEntries = isOneLine
    return error
  }
}
