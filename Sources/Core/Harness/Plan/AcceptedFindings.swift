import Environment

/// The entries of `--accept`: `FINDING` for all programs, or `PROGRAM:FINDING` for one.
extension ApplicationOptions {
  /// The findings that version 2 of the plan can accept.
  static let firstAcceptableFindings = [
    "discarded", "expired", "delivery-limit", "dead-letter-unroutable", "returned-never-resent",
    "unroutable", "declares-classic",
  ]

  /// The findings that need version 4.
  static let workFindings = [
    "never-completed", "completed-twice", "stopped-promising", "promised-twice",
    "unknown-completion", "point-missed",
  ]

  /// Every finding that can keep a run from passing, unless it may be the broker's fault or means
  /// that the application was not recorded.
  package static let acceptableFindings =
    firstAcceptableFindings + [
      "refused", "lost-without-confirms", "never-resent", "lost-in-flight", "lost-transient",
      "lost-in-dead-lettering", "never-consumed", "never-reconnected", "never-consumed-again",
      "stalled", "exited", "check-failed", "starved", "check-inconclusive", "never-connected",
      "untouched", "helper-failed", "unknown-outcome", "unknown-recovery", "unknown-handling",
    ] + workFindings

  /// The number of the program, if an entry has one, and the rest of the entry.
  package static func parts(ofAccepted text: String) -> (program: Int?, finding: String) {
    guard let (before, after) = text.cut(atFirst: ":"), let program = Int(before.trimmingSpace)
    else {
      return (nil, text)
    }
    return (program, after.trimmingSpace)
  }

  /// An entry as plans store it; nil if it names no acceptable finding.
  package static func canonical(accepted text: String) -> String? {
    let (program, finding) = parts(ofAccepted: text)
    return acceptableFindings.first { WrittenName.matches(finding, $0) }
      .map { name in program.map { "\($0):\(name)" } ?? name }
  }

  /// `program` counts from 0.
  package func accepts(_ finding: String, of program: Int) -> Bool {
    accepted.contains(finding) || accepted.contains("\(program + 1):\(finding)")
  }
}
