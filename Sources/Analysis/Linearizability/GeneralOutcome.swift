/// What came of the check of a history.
package struct GeneralOutcome: Hashable, Sendable {
  /// Whether there is an order or, for a model with an invariant, whether that holds.
  package enum Verdict: Hashable, Sendable {
    /// There is one.
    case linearizable
    /// There is none, and this is why.
    case notLinearizable(CounterexampleReport)
    /// It was not found out.
    case unknown(UndecidedReason)
  }

  /// The model; nil if the time ran out before it could be inferred.
  package var model: ModelName?
  /// Whether there is an order.
  package var verdict: Verdict
  /// How many operations were judged: those that returned, and those that may have changed
  /// something.
  package var operations: Int
  /// How many of them never returned, or are in doubt.
  package var inDoubt: Int
  /// What came of the calls, by function, in the order of their first.
  package var functions: [FunctionCount] = []
  /// Whether the order of the lines is in doubt: nothing numbers them, and their times contradict
  /// it.
  package var isOrderInDoubt = false
  /// How many independent parts were judged one by one; 1 if the thing is one whole.
  package var parts: Int
  /// The syntax of the file; nil if it was not read to its end.
  package var format: String?
  /// How many entries of the nemesis were skipped.
  package var nemesisEntries = 0
  /// Whether the model was inferred from the history's functions.
  package var isModelInferred = false
  /// The keys that were found not to be linearizable; the counterexample is about the first.
  package var invalidKeys: [String] = []
  /// The keys without a verdict: a limit was reached, or a violation ended the check.
  package var undecidedKeys: [String] = []
  /// Warnings, and advice on reading the verdict.
  package var notes: [String] = []
  /// What a model with an invariant counted, over all keys.
  package var tallies: [ModelTally] = []

  /// What is to be said where the time was over before the file was read.
  package static func unread(_ model: ModelName?) -> GeneralOutcome {
    GeneralOutcome(
      model: model, verdict: .unknown(.outOfTime), operations: 0, inDoubt: 0, parts: 0)
  }
}

/// What came of the calls of one function.
package struct FunctionCount: Hashable, Sendable {
  /// The function, without its colon.
  package var function: String
  /// How many returned.
  package var succeeded = 0
  /// How many certainly did nothing.
  package var failed = 0
  /// How many never returned, or are in doubt.
  package var inDoubt = 0

  /// Counts the calls of a history by function.
  static func counts(of history: GeneralHistory) -> [FunctionCount] {
    var counts = history.functions.map { FunctionCount(function: $0.name) }
    for call in history.calls {
      switch call.outcome {
      case .returned, .foundOther: counts[Int(call.function)].succeeded += 1
      case .failed: counts[Int(call.function)].failed += 1
      case .indeterminate: counts[Int(call.function)].inDoubt += 1
      }
    }
    return counts
  }
}

extension [FunctionCount] {
  /// `2 reads, 0 writes succeeded; 2 writes failed; 1 read in doubt`.
  package var text: String {
    func list(_ count: (FunctionCount) -> Int, _ isShown: (FunctionCount) -> Bool) -> String? {
      let shown = filter(isShown).map { entry in
        let count = count(entry)
        return "\(count) \(entry.function)\(count == 1 || entry.function.hasSuffix("s") ? "" : "s")"
      }
      return shown.isEmpty ? nil : shown.joined(separator: ", ")
    }
    return [
      list(\.succeeded, { _ in true }).map { "\($0) succeeded" },
      list(\.failed, { $0.failed > 0 }).map { "\($0) failed" },
      list(\.inDoubt, { $0.inDoubt > 0 }).map { "\($0) indeterminate" },
    ].compactMap(\.self).joined(separator: "; ")
  }
}

extension UndecidedReason {
  /// The reason for people.
  package var text: String {
    switch self {
    case .outOfTime: "the search timed out"
    case .outOfMemory: "the search exceeded its memory limit"
    case .contradicted:
      "two algorithms disagree about this history; this is a bug in Stoat, please report it with "
        + "the history"
    case .nothingReturned:
      "no operation completed, so there is nothing to check"
    case .oneOperation:
      "the history has only one operation, so there is no order to check"
    case .nothingObserved:
      "no successful operation observed a key after it was changed, so nothing was tested"
    case .nothingStable: "no element is stable: no final read contains an added element"
    case .unreadAdds(let count):
      "no final read succeeded, and \(count) acknowledged \(count == 1 ? "add was" : "adds were") "
        + "never read"
    case .nothingChanged:
      "no operation that changes the state succeeded or is indeterminate, so nothing was tested"
    }
  }
}

/// A counterexample in words.
package struct CounterexampleReport: Hashable, Sendable {
  /// An operation of the window.
  package struct Row: Hashable, Sendable {
    /// The process that did it.
    package var process: Int64
    /// What was done: `write 3`.
    package var operation: String
    /// The line of the file on which it was invoked.
    package var invoked: Int
    /// The line on which it returned; nil if it had not by the end of the window.
    package var returned: Int?
    /// The line on which it returned after the end of the window; nil if it never did.
    package var returnsLater: Int?
    /// What came of it; if it had not returned, that and whether it came before the window.
    package var result: String
    /// Whether it is the one that cannot be placed.
    package var isUnplaced: Bool
  }

  /// How many rows there are at most; the operation that cannot be placed is always among them.
  package static let maximumRows = 100
  /// How many states are told at most.
  package static let maximumStates = 20

  /// The key, if keys were judged one by one.
  package var part: String?
  /// The operations of the window in the order of their invocations, the last of them if there are
  /// too many.
  package var rows: [Row]
  /// How many operations of the window are not among the rows.
  package var omittedRows: Int
  /// What the thing can have been like before the window; nothing if that was not found out.
  package var statesBefore: [String]
  /// What it can have been like when the operation that cannot be placed returned, had that not
  /// happened; nothing if its result rather contradicts an earlier one.
  package var statesAtReturn: [String]
  /// How many states are told neither before nor at the return.
  package var omittedStates: Int
  /// The operation that cannot be placed, in a sentence.
  package var unplaced: String
  /// Sentences that name its cause, such as the write that set the value.
  package var causes: [String] = []
  /// Whether another algorithm has confirmed it: that there is no order up to here, that there is
  /// one up to the line before, and that these are the states. Without it only the first is
  /// certain.
  package var isVerified: Bool
  /// Whether there is surely an order up to the line before.
  package var isShortest: Bool

  /// All of it, a line of text each.
  package var lines: [String] {
    var lines = [unplaced] + causes
    if isVerified {
      lines.append("The history is linearizable up to the previous line (confirmed independently).")
    } else if isShortest {
      lines.append(
        "The history is linearizable up to the previous line. The state at that point is unknown: "
          + "the search ran out of time or memory.")
    } else {
      lines.append("A shorter prefix may also fail: the search ran out of time or memory.")
    }
    if !statesBefore.isEmpty {
      lines.append("State before these operations: \(statesBefore.joined(separator: " or ")).")
    }
    if !statesAtReturn.isEmpty {
      lines.append("Possible states at that return: \(statesAtReturn.joined(separator: " or ")).")
    }
    if omittedStates > 0 { lines.append("\(omittedStates) more states are not shown.") }
    if omittedRows > 0 { lines.append("\(omittedRows) earlier operations are not shown.") }
    let cells =
      [["", "process", "operation", "invoked", "returned", "result"]]
      + rows.map { row in
        [
          row.isUnplaced ? "!" : "", String(row.process), row.operation, "line \(row.invoked)",
          row.returned.map { "line \($0)" } ?? "–", row.result,
        ]
      }
    let widths = (0..<6).map { column in cells.map { $0[column].count }.max() ?? 0 }
    return lines
      + cells.map { row in
        let padded = zip(row, widths).map { cell, width in
          cell + String(repeating: " ", count: width - cell.count)
        }
        let line = padded.joined(separator: "  ")
        return String(line.reversed().drop { $0 == " " }.reversed())
      }
  }
}
