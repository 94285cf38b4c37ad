import Campaign
import Harness
import Judging
import Locks
import Report

/// Shows jobs on the terminal: progress, results, and what an interrupt does to them.
final class JobConsole: Sendable {
  private let output: OutputArguments
  /// The progress of the run that is going on.
  private let desk = Lock<ProgressDesk?>(nil)
  /// A series prints each remark once.
  private let remarks = Lock<Set<String>>([])
  /// A command prints each notice once.
  private static let notices = Lock(PlanNotices())

  init(_ output: OutputArguments) {
    self.output = output
  }

  /// Runs a job and prints its summary or report. The caller may print `reserved` more lines.
  func run(_ job: Job, reserved: Int = 0) async throws -> Job.Outcome {
    Self.note(job.spec.plan)
    let outcome = try await withRunner(shared: nil, series: nil) { try await $0.run(job) }
    let (result, style) = (outcome.result, Terminal.style)
    var footer = SummaryFooter(
      about: result.run.identity.directory,
      exitCode: outcome.writeError == nil ? outcome.exitCode : ExitStatus.failure)
    footer.remark = outcome.remark
    if job.expectation == nil, result.outcomes?.allSatisfy(\.isMet) == false {
      footer.remark = "To ignore the expectation, pass --expect verdict."
    }
    if output.verbose {
      Terminal.say(TerminalReport(result, style: style, files: outcome.files).text)
      Terminal.say(footer.text(of: result, style: style))
    } else {
      Terminal.say(TerminalSummary(result, style: style, footer: footer, reserved: reserved).text)
    }
    if let error = outcome.writeError {
      throw CommandFailure(ExitStatus.failure, "some reports could not be written: \(error)")
    }
    return outcome
  }

  /// Runs jobs, prints a line for each and a table of all, and returns the exit code.
  func run(_ jobs: [Job], sharingCluster: Bool, budget: Duration?) async throws -> Int32 {
    let shared = sharingCluster ? try SharedCluster(for: jobs.flatMap(\.spec.plans)) : nil
    let series = JobSeries(jobs, budget: budget)
    return try await withRunner(shared: shared, series: series) { runner in
      let outcome = try await series.run(with: runner) { self.show($0, of: jobs) }
      try Self.summarise(outcome)
      return outcome.exitCode
    }
  }

  /// Prints the table of a series, complete or not, and writes its page.
  private static func summarise(_ outcome: JobSeries.Outcome) throws {
    if !outcome.results.isEmpty || !outcome.unfinished.isEmpty {
      Terminal.say("\n" + CampaignTable(outcome.results, unfinished: outcome.unfinished).text)
    }
    if let error = outcome.recordError {
      Terminal.complain("warning: later reports may not list the unfinished runs: \(error)")
    }
    if let path = try outcome.writePage() {
      Terminal.say("Report: \(Readable.printable(path))")
    }
  }

  /// Prints what in a plan will probably not do what its author means.
  static func warn(about plan: TestPlan) {
    for doubt in ScheduleDoubts(plan).sentences { Terminal.complain("warning: \(doubt)") }
  }

  /// Prints the settings that a plan leaves out, and the losses and duplicates that it allows.
  static func note(_ plan: TestPlan) {
    for notice in notices.withLock({ $0.add(plan) }) { Terminal.complain(notice) }
  }

  /// Prints what is surprising about the effect of the user's configuration files.
  static func noteConfiguration(of options: PlanOptions) {
    if let notice = notices.withLock({ $0.addNetTick(of: options) }) { Terminal.complain(notice) }
    if let notice = notices.withLock({ $0.addMirroring(of: options) }) { Terminal.complain(notice) }
  }

  /// Calls `body` with a runner that is stopped afterwards, or when a signal arrives.
  func withRunner<Value: Sendable>(
    shared: SharedCluster?, series: JobSeries?, afterInterrupt: (@Sendable () -> Void)? = nil,
    _ body: @escaping @Sendable (JobRunner) async throws -> Value
  ) async throws -> Value {
    let runner = JobRunner(runsDirectory: output.runsDirectory, shared: shared) { self.show($0) }
    let stop: @Sendable () async -> Void = {
      for left in await runner.stop() { Terminal.complain("not cleaned up: \(left)") }
    }
    return try await InterruptWatch.run {
      do {
        let value = try await body(runner)
        await stop()
        return value
      } catch {
        // An interrupt is already stopping it.
        if !runner.isStopped { await stop() }
        throw error
      }
    } end: {
      let desk = self.desk.withLock { $0 }
      if shared == nil {
        desk?.noteInterrupt()
      } else {
        Terminal.complain("interrupted: taking the cluster down; finished runs have their results")
      }
      await stop()
      desk?.finish()
      afterInterrupt?()
      guard let series else { return }
      do {
        try Self.summarise(series.outcome)
      } catch {
        Terminal.complain(CommandFailure(error).message)
      }
    }
  }

  private func show(_ event: JobRunner.Event) {
    switch event {
    case .warning(let text): Terminal.complain("warning: \(text)")
    case .began(let plan): desk.withLock { $0 = ProgressDesk(plan: plan, isQuiet: output.quiet) }
    case .progress(let signal): desk.withLock { $0 }?.hear(signal)
    case .ended: desk.withLock { $0.take() }?.finish()
    }
  }

  func show(_ event: JobSeries.Event, of jobs: [Job]) {
    func name(_ index: Int) -> String {
      let plan = jobs[index].spec.plan
      return "run \(index + 1) of \(jobs.count): \(plan.schedule.name), seed \(plan.seed)"
    }
    switch event {
    case .finished(let index, let outcome):
      let result = outcome.result
      let expected = result.outcomes.map {
        $0.allSatisfy(\.isMet) ? ", as expected" : ", not as expected"
      }
      let directory = result.run.identity.directory
      Terminal.say("\(name(index)): \(result.verdict.rawValue)\(expected ?? ""). \(directory)")
      for term in result.outcomes ?? [] where !term.isMet {
        Terminal.say("  " + Readable.printable(term.line))
      }
      if let remark = outcome.remark, remarks.withLock({ $0.insert(remark).inserted }) {
        Terminal.say("  " + Readable.printable(remark))
      }
      if let error = outcome.writeError {
        Terminal.complain("some reports could not be written: \(error)")
      }
      if output.verbose {
        Terminal.say(TerminalReport(result, style: Terminal.style, files: outcome.files).text)
      }
    case .failed(let index, let failure): Terminal.complain("\(name(index)): \(failure.message)")
    case .budgetSpent(let index):
      Terminal.say("the time budget is spent: \(index) of \(jobs.count) runs were started")
    }
  }
}
