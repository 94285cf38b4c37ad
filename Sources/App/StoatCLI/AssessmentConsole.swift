import Execution
import Program
import Series
import Glibc
import Harness
import Judging
import Report

/// Runs an assessment on the terminal.
struct AssessmentConsole: Sendable {
  private let series: AssessmentSeries
  private let console: RunConsole

  init(_ series: AssessmentSeries, output: OutputArguments) {
    var nested = output
    nested.runsDirectory = series.directory
    self.series = series
    console = RunConsole(nested)
  }

  /// Returns the exit code.
  func run(workers: Int, reuse: ClusterReuse) async throws -> Int32 {
    for left in try await series.recover() { Terminal.complain("not cleaned up: \(left)") }
    let planned = series.assessment(endedBecause: "")
    Terminal.say(
      "Assessing with \(Readable.counted(series.requests.count, "run")) in at most "
        + "\(Readable.setting(planned.budget)): \(Readable.printable(series.directory))")
    if series.isResumed {
      Terminal.say("Resuming after \(Readable.counted(planned.results.count, "finished run")).")
    }
    if let note = planned.netTickNote { Terminal.complain("warning: \(note)") }
    let refusal = try await console.withPool(size: workers, reuse: reuse) { pool in
      try await runWithinBudget(on: pool)
    } afterInterrupt: {
      Terminal.complain("to continue the assessment, run the same command with --resume")
      _ = conclude(isInterrupted: true)
    }
    return refusal
      ?? conclude()
  }

  /// The pool stops a run when the budget ends, but cannot stop a check or a simulation in
  /// progress. The process then ends without them.
  private func runWithinBudget(on pool: RunPool) async throws -> Int32? {
    try await withThrowingTaskGroup(of: Int32??.self) { group in
      group.addTask {
        if let trial = await series.tryProposal(on: pool) {
          Terminal.say(Readable.printable(trial.sentence))
        }
        return .some(
          try await series.run(
            on: pool, observe: { console.show($0, of: series.requests) },
            skipped: { Terminal.say(Readable.printable($0)) }))
      }
      group.addTask {
        try await Task.sleep(for: max(series.remaining, .zero) + .seconds(1))
        return .none
      }
      defer { group.cancelAll() }
      if case .some(.some(let refusal)) = try await group.next() { return refusal }
      for left in await pool.stop() { Terminal.complain("not cleaned up: \(left)") }
      Glibc.exit(conclude())
    }
  }

  /// Writes the pages, prints the summary and returns the exit code.
  private func conclude(isInterrupted: Bool = false) -> Int32 {
    var reason = "the assessment " + (isInterrupted ? "was interrupted" : "ended early")
    if !isInterrupted, series.remaining <= .zero {
      reason = "the budget ran out"
      series.markEnded()
      Terminal.complain("the budget has run out: the current run was stopped")
    }
    let assessment = series.assessment(endedBecause: reason)
    var code = isInterrupted ? ExitStatus.interrupted : assessment.verdict.exitCode
    if code == 0, let halt = RunPool.halt { code = halt.status }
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
