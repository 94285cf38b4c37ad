import Checkers
import Harness
import Judging
package import Linearizability

extension IntervalDiagram {
  /// The diagram of a counterexample of a general model: lines of the file instead of times.
  package init(_ example: CounterexampleReport, model: ModelName) {
    let shown = Self.shown(example)
    let lines = Set(shown.map(\.invoked) + shown.compactMap(\.returned)).sorted()
    let part = example.part.map { " (key \($0))" } ?? ""
    title = "not linearizable as a \(model.rawValue)\(part)"
    meaning =
      "Guarantee: each operation takes effect at one instant between invocation and return."
    finding = (["Found: \(example.unplaced)"] + example.causes).joined(separator: " ")
    columns = lines.map { "line \($0)" }
    axis = "line"
    omittedRows = example.omittedRows + example.rows.count - shown.count
    lanes = Self.lanes(shown, over: lines)
    notes = Self.notes(example, omitted: omittedRows)
    if let invariant = model.invariant {
      title = "\(model.rawValue) is violated\(part)"
      meaning = "Guarantee: \(invariant)."
      notes = [notes[0], "Other operations are not drawn; this model has no minimal history."]
    }
  }

  /// The last rows, and the one that cannot be placed.
  private static func shown(_ example: CounterexampleReport) -> [CounterexampleReport.Row] {
    let rows = example.rows
    guard rows.count > maximumRows else { return rows }
    let tail = rows.suffix(maximumRows)
    if tail.contains(where: \.isUnplaced) { return Array(tail) }
    return rows.filter(\.isUnplaced) + tail.dropFirst()
  }

  private static func lanes(
    _ rows: [CounterexampleReport.Row], over lines: [Int]
  ) -> [Lane] {
    Set(rows.map(\.process)).sorted().map { process in
      let own = rows.filter { $0.process == process }
      return Lane(label: "process \(process)", rows: own.map { self.row($0, over: lines) })
    }
  }

  private static func row(_ row: CounterexampleReport.Row, over lines: [Int]) -> Row {
    let isDone = row.returned != nil
    let isLater = row.returnsLater != nil
    return Row(
      label: row.operation, result: row.result, kind: isDone || isLater ? .operation : .doubt,
      weight: row.isUnplaced ? .wrong : isDone ? .key : .other,
      from: lines.firstIndex(of: row.invoked) ?? 0,
      to: row.returned.flatMap { lines.firstIndex(of: $0) } ?? max(0, lines.count - 1),
      end: isDone ? .plain : isLater ? .later : .open)
  }

  private static func notes(_ example: CounterexampleReport, omitted: Int) -> [String] {
    var notes = ["Not to scale: steps follow the order of the lines."]
    if !example.statesBefore.isEmpty {
      notes.append(
        "State before these operations: \(example.statesBefore.joined(separator: " or ")).")
    }
    if !example.statesAtReturn.isEmpty {
      notes.append(
        "Possible states when the marked operation returned: "
          + "\(example.statesAtReturn.joined(separator: " or ")).")
    }
    if omitted > 0 { notes.append("\(Readable.counted(omitted, "more row")) not drawn.") }
    notes.append(
      example.isVerified
        ? "Verified by a second algorithm: the history is linearizable only before this line."
        : example.isShortest
          ? "The history is linearizable only before this line."
          : "A shorter prefix may fail too; the search reached its time or memory limit.")
    return notes
  }
}
