import Harness
import Scans

extension SuiteReport {
  /// Everything in one report.
  var checkerReport: CheckerReport {
    CheckerReport(
      findings: findings, measures: measures, totals: totals, availability: availability)
  }
}
