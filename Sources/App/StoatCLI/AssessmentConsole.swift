import Campaign
import Glibc
import Harness
import Judging
import Report

/// Runs an assessment on the terminal, and ends it when its budget runs out.
struct AssessmentConsole: Sendable {
  private let series: AssessmentSeries
  private let console: JobConsole

  init(_ series: AssessmentSeries, output: OutputArguments) {
    var nested = output
    nested.runsDirectory = series.directory
    self.series = series
    console = JobConsole(nested)
  }

  /// Returns the exit code.
  func run(on shared: SharedCluster?) async throws -> Int32 {
    let planned = series.assessment(endedBecause: "")
    Terminal.say(
      "Assessing with \(Readable.counted(series.jobs.count, "run")) in at most "
        + "\(Readable.setting(planned.budget)): \(Readable.printable(series.directory))")
    if let note = planned.netTickNote { Terminal.complain("warning: \(note)") }
    let refusal = try await console.withRunner(
      shared: shared, series: nil,
      afterInterrupt: { _ = conclude("the assessment was interrupted", isInterrupted: true) },
      { try await runWithinBudget($0) })
    return refusal ?? conclude("the assessment ended early")
  }

  /// Returns the exit code of an error that leaves nothing to report.
  private func runWithinBudget(_ runner: JobRunner) async throws -> Int32? {
    try await withThrowingTaskGroup(of: Ending.self) { group in
      group.addTask {
        let refusal = try await series.run(
          with: runner, observe: { console.show($0, of: series.jobs) },
          skipped: { Terminal.say(Readable.printable($0)) })
        return .finished(refusal: refusal)
      }
      group.addTask {
        // At least a moment, in which a series that can start nothing says why.
        try await Task.sleep(for: max(series.remaining, .seconds(1)))
        return .outOfTime
      }
      defer { group.cancelAll() }
      if case .finished(let refusal)? = try await group.next() { return refusal }
      // As after Ctrl-C, the run that is cut short is not awaited: it would use up its timeouts.
      Terminal.complain("the budget has run out: stopping the current run")
      for left in await runner.stop() { Terminal.complain("not cleaned up: \(left)") }
      Glibc.exit(conclude("the budget ran out"))
    }
  }

  private enum Ending: Sendable {
    case finished(refusal: Int32?)
    case outOfTime
  }

  /// Writes the pages, prints the summary and returns the exit code.
  private func conclude(_ reason: String, isInterrupted: Bool = false) -> Int32 {
    let assessment = series.assessment(endedBecause: reason)
    var code = isInterrupted ? ExitStatus.interrupted : assessment.verdict.exitCode
    var page: String? = series.page
    do {
      try series.write(assessment)
    } catch {
      Terminal.complain("the page could not be written: \(CommandFailure(error).message)")
      page = nil
      if !isInterrupted { code = ExitStatus.failure }
    }
    let report = AssessmentReport(assessment)
    Terminal.say("\n" + report.summary(style: Terminal.style, exitCode: code, page: page))
    return code
  }
}
