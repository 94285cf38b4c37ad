import Judging
import Report

extension NightSummary {
  /// The text of junit.xml: a case per cell, one for the canary, and one that is an error if the
  /// night is incomplete. No name depends on a seed or on other cells, so CI systems can follow a
  /// case over time.
  var junit: String {
    let seen = Dictionary(grouping: findings.filter(\.isSeenTonight), by: \.cell.id)
    var cases = cells.map { tally in
      JUnitCase(
        className: "stoat.nightly.matrix",
        name: tally.cell.settings.isEmpty ? "defaults" : CellLabels.label(of: tally.cell.settings),
        state: Self.junitState(of: tally, findings: seen[tally.cell.id] ?? []))
    }
    var completion = JUnitCase.State.passed
    if let gap = gaps.first { completion = .open(kind: "incomplete", message: gap, lines: gaps) }
    cases.append(JUnitCase(className: "stoat.nightly", name: "canary", state: canaryCaseState))
    cases.append(JUnitCase(className: "stoat.nightly", name: "complete", state: completion))
    return JUnitReport(suite: "stoat.nightly", cases: cases, duration: night.status.elapsed).text
  }

  private var canaryCaseState: JUnitCase.State {
    switch canary {
    case .detected: .passed
    case .missed: .failed(kind: "missed", message: "the harness missed a planted bug", lines: [])
    case .notRun: .skipped(message: "the canary has no verdict in this store")
    }
  }

  private static func junitState(
    of tally: CellTally, findings: [TrackedFinding]
  ) -> JUnitCase.State {
    let counts: [String] = [
      "\(tally.finished) of \(Readable.counted(tally.planned, "run")) finished",
      "\(tally.inconclusive) inconclusive", "\(tally.errors) could not run",
      "\(tally.notRun) did not run",
    ]
    let progress = counts.joined(separator: ", ")
    func message(_ findings: [TrackedFinding]) -> String {
      findings.map { "\($0.statusText): \($0.title), \($0.detailWithAcceptance)" }
        .joined(separator: "; ")
    }
    switch tally.state {
    case .passed: return .passed
    case .accepted: return .skipped(message: message(findings))
    case .notRun where tally.errors == 0: return .skipped(message: "not run: " + progress)
    case .notRun, .incomplete: return .open(kind: "incomplete", message: progress, lines: [])
    case .failing:
      let failing = findings.filter(\.failsNight)
      var lines = [progress]
      for finding in failing {
        lines.append("\(finding.id) \(finding.title)")
        guard let sighting = finding.sightings.last else { continue }
        if let report = sighting.reportInStore { lines.append("Report: " + report) }
        if let outcome = sighting.record.outcome { lines.append("Reproduce: " + outcome.reproduce) }
      }
      return .failed(kind: "finding", message: message(failing), lines: lines)
    }
  }
}
