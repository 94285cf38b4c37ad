import Harness
import Judging

/// Turns the events of a night into text for standard error: a line per run that ends, and on a
/// terminal also a status line that is rewritten in place.
package struct NightLog: Sendable {
  private static let erase = "\r\u{1B}[K"

  /// Nil unless the output is a terminal.
  private let width: Int?
  private let isQuiet: Bool
  /// The runs that have ended since the last progress event, which supplies the time left.
  private var pending: [String] = []
  /// Empty if none is shown.
  private var statusLine = ""

  /// A quiet log shows only warnings.
  package init(terminalWidth: Int?, isQuiet: Bool) {
    width = terminalWidth.map { max(20, $0) }
    self.isQuiet = isQuiet
  }

  /// The text to write; it may be empty.
  package mutating func text(for event: NightRunner.Event) -> String {
    switch event {
    case .started: return ""
    case .warning(let text): return message("stoat: warning: \(text)")
    case .retrying(let run, let cell, let error):
      return isQuiet ? "" : message("\(Self.name(run, cell)): retrying after an error: \(error)")
    case .ended(let record, let cell):
      if !isQuiet { pending.append("\(Self.name(record.run, cell)): \(Self.result(of: record))") }
      return ""
    case .progress(let progress): return isQuiet ? "" : show(progress)
    }
  }

  /// The text that puts a line above the status line.
  package func message(_ line: String) -> String {
    (statusLine.isEmpty ? "" : Self.erase) + Readable.printable(line) + "\n" + statusLine
  }

  /// The text that removes the status line and reports the remaining runs.
  package mutating func finish() -> String { flush(prefix: "", suffix: "") }

  private mutating func show(_ progress: NightRunner.Progress) -> String {
    let count = "[\(progress.done)/\(progress.planned)] "
    let seconds = progress.remaining.components.seconds
    let left = seconds > 0 ? "about \(Readable.setting(.seconds(seconds))) left" : ""
    let lines = flush(prefix: count, suffix: left.isEmpty ? "" : "; " + left)
    guard let width else { return lines }
    let parts = [left, progress.active.joined(separator: "; ")].filter { !$0.isEmpty }
    let line = Readable.printable(count + parts.joined(separator: " · "))
    // Some terminals wrap when the last column is written.
    statusLine = line.count < width ? line : String(line.prefix(width - 2)) + "…"
    return lines + statusLine
  }

  private mutating func flush(prefix: String, suffix: String) -> String {
    var text = statusLine.isEmpty ? "" : Self.erase
    for line in pending { text += prefix + Readable.printable(line) + suffix + "\n" }
    pending = []
    statusLine = ""
    return text
  }

  private static func name(_ run: PlannedRun, _ cell: Cell) -> String {
    switch run.purpose {
    case .canary: "canary"
    case .retest: "\(cell.label), seed \(run.seed) (retest)"
    case .fresh: "\(cell.label), seed \(run.seed)"
    }
  }

  private static func result(of record: RunRecord) -> String {
    guard let outcome = record.outcome else {
      return "could not run: " + (record.errors.last ?? "no error was recorded")
    }
    let verdict = outcome.verdict
    if verdict != .invalid, outcome.scope?.isSpoiled == true {
      return "could not run: " + (outcome.inconclusive ?? "")
    }
    if record.run.purpose == .canary, verdict != .unknown {
      return verdict == .invalid ? "planted bug detected" : "planted bug missed"
    }
    guard !outcome.findings.isEmpty else { return verdict.rawValue }
    if outcome.findings.allSatisfy(\.isExpected) { return verdict.rawValue + ", as expected" }
    return verdict.rawValue + ", " + Readable.counted(outcome.findings.count, "finding")
  }
}
