import Environment
import LogScans
import Operations

/// What an Erlang server logs when it terminates abnormally. Its crash report follows, but an
/// overloaded node can write that minutes later, and a killed one never does.
enum TerminationNotice {
  private static let marker = "** Reason for termination"
  private static let crashReport = "crash-report"

  static let pattern = LogPattern(
    "termination", marker, continuedUntil: "** Client ", keeping: ["[{"])

  /// Turns each notice without a crash report of its process into one, and drops the others. With
  /// `limit` reports, a missing one may only have been left out.
  static func merged(_ lines: [LogLine], limit: Int) -> [LogLine] {
    let reports = lines.filter { $0.pattern == crashReport }
    return lines.compactMap { line in
      guard line.pattern == pattern.name else { return line }
      guard reports.count < limit, let start = line.line.firstRange(of: marker) else { return nil }
      let head = line.line[..<start.lowerBound]
      let process = head.split(separator: " ").last { $0.hasPrefix("<") } ?? ""
      let isReported = reports.contains {
        $0.line.contains(process) && $0.unixNanoseconds ?? .max >= line.unixNanoseconds ?? .min
      }
      if isReported { return nil }
      var report = line
      report.pattern = crashReport
      let text = line.line[start.upperBound...]
      let module = text.firstMatch(of: #/Callback modules? = \[?(\w+)/#)?.output.1
      report.line =
        head + "terminated, without a crash report: "
        + (module.map { "initial call: \($0):init/1 " } ?? "")
        + "exception exit: " + reason(in: text)
      return report
    }
  }

  /// `gen_server` logs `== ** {Reason,Stack}`, and `gen_statem` logs `= Class:Reason`, then its
  /// callback modules, then `** Stacktrace = ** Stack`.
  private static func reason(in text: Substring) -> String {
    let term = text.drop { " =*".contains($0) }
    guard let parts = term.firstMatch(of: #/^(?:error|exit|throw):(.*?) \*\* Callback .*?(\[\{.*)/#)
    else {
      return String(term)
    }
    return "{\(parts.output.1),\(parts.output.2)"
  }
}
