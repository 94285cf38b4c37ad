import Operations
import Requests
import Store
import Evidence
import Execution
import Planning
import Program
import Series
import Harness
import Judging
import Locks
import Report

/// Shows runs on the terminal: progress, results, and what an interrupt does to them.
final class RunConsole: Sendable {
  private let output: OutputArguments
  /// The progress of the run that is going on.
  private let desk = Lock<ProgressDesk?>(nil)
  /// A series prints each remark once.
  private let remarks = Lock<Set<String>>([])

  init(_ output: OutputArguments) {
    self.output = output
  }

  /// Makes a run and prints its summary or report. The caller may print `reserved` more lines.
  func run(_ request: RunRequest, reserved: Int = 0) async throws -> RunRequest.Outcome {
    Terminal.notices.note(request.spec.plan)
    let outcome = try await withPool { try await $0.workers[0].run(request) }
    let (result, style) = (outcome.result, Terminal.style)
    var footer = SummaryFooter(
      about: result.run.identity.directory,
      exitCode: outcome.writeError == nil ? outcome.exitCode : ExitStatus.failure)
    footer.remark = outcome.remark
    if request.expectation == nil, result.outcomes?.allSatisfy(\.isMet) == false {
      footer.remark = "To ignore the expectation, pass --expect verdict."
    }
    if output.verbose {
      Terminal.say(RunReport(result, files: ResultFiles(result).written).text(style))
      Terminal.say(footer.text(of: result, style: style))
    } else {
      Terminal.say(TerminalSummary(result, style: style, footer: footer, reserved: reserved).text)
    }
    if let error = outcome.writeError {
      throw CommandFailure(ExitStatus.failure, "some reports could not be written: \(error)")
    }
    return outcome
  }

  /// Runs a series, prints a line for each and a table of all, and returns the exit code.
  func run(_ requests: [RunRequest], sharingCluster: Bool, budget: Duration?) async throws -> Int32
  {
    let reuse: ClusterReuse = sharingCluster ? try .series(requests.flatMap(\.spec.plans)) : .never
    let series = SeriesRunner(requests, budget: budget)
    return try await withPool(reuse: reuse) { pool in
      let outcome = try await series.run(on: pool, observe: { self.show($0, of: requests) })
      try Self.summarise(outcome)
      return outcome.exitCode
    } afterInterrupt: {
      try Self.summarise(series.outcome)
    }
  }

  /// Prints the table of a series, complete or not, and writes its page.
  private static func summarise(_ outcome: SeriesRunner.Outcome) throws {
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

  /// Calls `body` with a pool that is stopped afterwards, or when a signal arrives.
  func withPool<Value: Sendable>(
    size: Int = 1, reuse: ClusterReuse = .never,
    _ body: @escaping @Sendable (RunPool) async throws -> Value,
    afterInterrupt: @escaping @Sendable () throws -> Void = {}
  ) async throws -> Value {
    let pool = RunPool(
      size: size, runsDirectory: output.runsDirectory, reuse: reuse, linksLatest: true
    ) { event in
      // The progress of several runs does not fit on one line.
      if case .began = event, size > 1 { return }
      self.show(event)
    }
    let stop: @Sendable () async -> Void = {
      for left in await pool.stop() { Terminal.complain("not cleaned up: \(left)") }
    }
    return try await InterruptWatch.run {
      do {
        let value = try await CopyDisplay.showing(isQuiet: self.output.quiet) {
          try await body(pool)
        }
        await stop()
        if let halt = RunPool.halt { Terminal.complain(Readable.printable(halt.message)) }
        return value
      } catch {
        // An interrupt is cleaning up, and ends the process; throwing now would cancel it.
        if pool.isStopped { try await Task.sleep(for: .seconds(600)) } else { await stop() }
        throw error
      }
    } end: {
      let desk = self.desk.withLock { $0 }
      if size == 1, await !pool.workers[0].hasCluster() {
        desk?.noteInterrupt()
      } else {
        Terminal.complain("interrupted: taking the cluster down; finished runs have their results")
      }
      await stop()
      desk?.finish()
      do { try afterInterrupt() } catch { Terminal.complain(CommandFailure(error).message) }
    }
  }

  private func show(_ event: RunPool.Event) {
    switch event {
    case .warning(let text): Terminal.complain("warning: \(text)")
    case .began(let plan): desk.withLock { $0 = ProgressDesk(plan: plan, isQuiet: output.quiet) }
    case .progress(let signal): desk.withLock { $0 }?.hear(signal)
    case .ended: desk.withLock { $0.take() }?.finish()
    }
  }

  func show(_ event: SeriesRunner.Event, of requests: [RunRequest]) {
    func name(_ index: Int) -> String {
      let plan = requests[index].spec.plan
      return "run \(index + 1) of \(requests.count): \(plan.schedule.name), seed \(plan.seed)"
        + (plan.application.map { ", \($0.kind.displayName)" } ?? "")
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
        Terminal.say(
          RunReport(result, files: ResultFiles(result).written).text(Terminal.style))
      } else if result.run.judgement.application != nil {
        Terminal.say(TerminalSummary(result, style: Terminal.style).text + "\n")
      }
    case .failed(let index, let failure): Terminal.complain("\(name(index)): \(failure.message)")
    case .budgetSpent(let index):
      Terminal.say("the time budget is spent: \(index) of \(requests.count) runs were started")
    }
  }
}
