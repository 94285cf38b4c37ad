import Environment
import Harness
import Hosts
package import Judging
import Locks
import Report
import Store
import Systems

/// The jobs of an assessment as one series, and the pages about them.
package final class AssessmentSeries: Sendable {
  package let jobs: [Job]
  /// Holds the pages and the run directories.
  package let directory: String
  /// For each job, the position of its scenario.
  private let owners: [Int]
  private let planned: Assessment
  private let series: JobSeries
  private let budget: Lock<AssessmentBudget>
  private let clock = MonotonicClock()

  /// Creates the assessment's directory under `runsDirectory` and starts the budget. With
  /// `addsSeeds`, the scenarios repeat as often as they fit.
  package init(
    _ plan: AssessmentPlan, budget total: Duration, addsSeeds: Bool, command: String,
    runsDirectory: String, makeJob: (RunSpec, AssessmentPlan.Entry) throws -> Job
  ) throws {
    let budget = AssessmentBudget(total, on: plan.system)
    var jobs: [Job] = []
    var owners: [Int] = []
    let rounds = addsSeeds ? budget.rounds(of: plan) : 1
    for round in 0..<rounds {
      for (owner, entry) in plan.entries.enumerated() {
        guard let spec = plan.spec(of: entry, round: round) else { continue }
        jobs.append(try makeJob(spec, entry))
        owners.append(owner)
      }
    }
    var planned = plan.assessment(budget: total)
    planned.command = command
    directory = try RunDirectory.create(
      under: runsDirectory, name: "assessment", seed: planned.plan.seed,
      unixSeconds: Int(WallClock.unixNanoseconds() / 1_000_000_000)
    ).path
    self.jobs = jobs
    self.owners = owners
    self.planned = planned
    self.budget = Lock(budget)
    series = JobSeries(jobs)
  }

  package var page: String { directory + "/assessment.html" }

  /// How long runs may still go on.
  package var remaining: Duration { budget.withLock { $0.deadline } - elapsed }

  private var elapsed: Duration { clock.now() - .zero }

  /// Runs the jobs that fit; `skipped` hears of a scenario that does not. Returns the exit code of
  /// an error that leaves nothing to report, such as a rejected configuration. Throws only if the
  /// runner is stopped.
  package func run(
    with runner: JobRunner, observe: (JobSeries.Event) -> Void, skipped: (String) -> Void
  ) async throws -> Int32? {
    let outcome = try await series.run(
      with: runner,
      refusal: { index in
        guard let reason = self.refusal(of: index) else { return nil }
        let plan = self.jobs[index].spec.plan
        skipped("skipping \(plan.schedule.name), seed \(plan.seed): \(reason)")
        return reason
      },
      observe: { event in
        if case .finished(let index, let finished) = event {
          let (plan, duration) = (self.jobs[index].spec.plan, finished.result.run.identity.duration)
          self.budget.withLock { $0.record(plan, took: duration) }
          // So that a page exists even after SIGKILL; the final write reports errors.
          try? self.write(self.assessment(endedBecause: "the assessment had not finished"))
        }
        observe(event)
      })
    let isRefused = outcome.results.isEmpty && JobSeries.isFatal(outcome.exitCode)
    return isRefused ? outcome.exitCode : nil
  }

  private func refusal(of index: Int) -> String? {
    let bug = planned.scenarios[owners[index]].bug
    let sofar = series.outcome
    if let bug, let run = sofar.results.first?.run, !bug.affects(run.identity.systemVersion) {
      return "\(run.identity.system) does not have this bug"
    }
    if sofar.results.isEmpty, sofar.unfinished.count(where: { $0.state == .failed }) >= 2 {
      return "the first two runs failed"
    }
    let (plan, now) = (jobs[index].spec.plan, elapsed)
    let current = budget.withLock { $0 }
    return current.refusal(of: plan, isBug: bug != nil, elapsed: now)
  }

  /// What has been found so far. `reason` explains the runs that were stopped or not reached.
  package func assessment(endedBecause reason: String) -> Assessment {
    var found = planned
    found.elapsed = elapsed
    for (owner, progress) in zip(owners, series.progress(endedBecause: reason)) {
      switch progress {
      case .finished(let result): found.scenarios[owner].results.append(result)
      case .unfinished(let run): found.scenarios[owner].unfinished.append(run)
      }
    }
    // Only a run tells the version of a remote or attached cluster.
    if let identity = found.results.first?.run.identity {
      let isRabbitMQ = identity.systemName.lowercased() == "rabbitmq"
      found.isRabbitMQ = isRabbitMQ
      found.scenarios.removeAll { scenario in
        guard let bug = scenario.bug, !scenario.isChosen else { return false }
        return !isRabbitMQ || !bug.affects(identity.systemVersion)
      }
    }
    return found
  }

  /// Writes assessment.html and assessment.md.
  package func write(_ assessment: Assessment) throws {
    let report = AssessmentReport(
      assessment, links: RunLinks(page: page).paths(to: assessment.results))
    let folder = RunDirectory(existing: directory)
    try folder.write(Array(report.html.utf8), to: page)
    try folder.write(Array(report.markdown.utf8), to: directory + "/assessment.md")
  }
}

extension SystemSpec {
  /// The version of the RabbitMQ that runs start on this machine; nil for any other system.
  package func localVersion() async throws -> String? {
    guard broker == .rabbitmq, hosts == nil else { return nil }
    return try await RabbitMQInstallation.local(home: resolvedHome()).version
  }
}
