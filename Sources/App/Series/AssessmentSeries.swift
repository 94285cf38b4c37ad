import Evidence
package import Execution
package import Planning
import Program
import RunFiles
import CanonicalJSON
import Environment
import Harness
import Hosts
package import Judging
import Locks
import Report
import Store
import Systems

/// The runs of an assessment as one series, and the pages about them.
package final class AssessmentSeries: Sendable {
  package let requests: [RunRequest]
  package let isResumed: Bool
  private let folder: AssessmentDirectory
  /// For each run, the position of its scenario.
  private let owners: [Int]
  private let planned: Assessment
  private let series: SeriesRunner
  private let budget: Lock<AssessmentBudget>
  private let clock = MonotonicClock()

  /// Creates the assessment's directory under `runsDirectory` and starts the budget. With
  /// `addsSeeds`, the scenarios repeat as often as they fit on the `workers`. With `resumes`, it
  /// continues an unfinished assessment of the same runs if there is one.
  package init(
    _ plan: AssessmentPlan, budget total: Duration, addsSeeds: Bool, workers: Int = 1,
    resumes: Bool = false, command: String, runsDirectory: String,
    makeRequest: (RunSpec, AssessmentPlan.Entry) throws -> RunRequest
  ) async throws {
    let budget = AssessmentBudget(total, on: plan.system)
    var requests: [RunRequest] = []
    var owners: [Int] = []
    let rounds = addsSeeds ? budget.rounds(of: plan, workers: workers) : 1
    for round in 0..<rounds {
      for (owner, entry) in plan.entries.enumerated() {
        guard let spec = plan.spec(of: entry, round: round) else { continue }
        requests.append(try makeRequest(spec, entry))
        owners.append(owner)
      }
    }
    var planned = plan.assessment(budget: total)
    planned.command = command
    // Only the first round counts, so that the budget and the number of workers may change.
    let firstRound = requests.prefix(Set(owners).count).map {
      $0.spec.json.text() + ($0.expectation?.text ?? "")
    }
    let versions = try await [RunManifest.thisProgram, plan.system.localVersion()].compactMap(
      \.self)
    let digest = String(FNV1a.hash64((versions + firstRound).joined().utf8), radix: 16)
    let earlier = resumes ? try AssessmentDirectory(resuming: digest, under: runsDirectory) : nil
    isResumed = earlier != nil
    folder =
      try earlier
      ?? AssessmentDirectory(under: runsDirectory, seed: planned.plan.seed, digest: digest)
    self.requests = requests
    self.owners = owners
    self.planned = planned
    self.budget = Lock(budget)
    series = SeriesRunner(requests)
  }

  /// Holds the pages and the run directories.
  package var directory: String { folder.path }
  package var page: String { directory + "/assessment.html" }

  /// How long runs may still go on.
  package var remaining: Duration { budget.withLock { $0.deadline } - elapsed }

  private var elapsed: Duration { folder.progress.elapsed + (clock.now() - .zero) }

  /// Takes over the runs that an earlier process finished. Returns what could not be cleaned up.
  package func recover() async throws -> [String] {
    let (results, left) = try await folder.recover()
    for result in results {
      // Leaving a finished run out could hide a violation.
      guard let plan = series.adopt(result) else {
        throw CommandFailure(
          ExitStatus.usage,
          "\(result.run.identity.directory) is not among the planned runs: resume with at least "
            + "the earlier --budget and --jobs")
      }
      budget.withLock { $0.record(plan, took: result.run.identity.duration) }
    }
    return left
  }

  /// Runs the runs that fit; `skipped` hears of a scenario that does not. Returns the exit code of
  /// an error that leaves nothing to report, such as a rejected configuration. Throws if the pool
  /// is stopped, or the broker has changed since an earlier process.
  package func run(
    on pool: RunPool, observe: (SeriesRunner.Event) -> Void, skipped: (String) -> Void
  ) async throws -> Int32? {
    let outcome = try await series.run(
      on: pool, timeout: { remaining },
      refusal: { index in
        guard let reason = self.refusal(of: index) else { return nil }
        let plan = self.requests[index].spec.plan
        skipped("skipping \(plan.schedule.name), seed \(plan.seed): \(reason)")
        return reason
      },
      observe: { event in
        if case .finished(let index, let finished) = event, !self.hasMixedVersions {
          let (plan, duration) = (
            self.requests[index].spec.plan, finished.result.run.identity.duration
          )
          self.budget.withLock { $0.record(plan, took: duration) }
          // So that a page exists even after SIGKILL; the final write reports errors.
          try? self.write(self.assessment(endedBecause: "the assessment had not finished"))
          try? self.folder.save(elapsed: self.elapsed)
        }
        observe(event)
      })
    markEnded()
    if hasMixedVersions {
      throw CommandFailure(
        ExitStatus.usage, "the broker's version has changed: start a new assessment")
    }
    let isRefused = outcome.results.isEmpty && SeriesRunner.isFatal(outcome.exitCode)
    return isRefused ? outcome.exitCode : nil
  }

  /// After this it cannot be resumed.
  package func markEnded() { folder.markEnded() }

  /// Only a run tells whether a remote or attached cluster was upgraded before the resumption.
  private var hasMixedVersions: Bool {
    isResumed && Set(series.outcome.results.map(\.run.identity.system)).count > 1
  }

  private func refusal(of index: Int) -> String? {
    if hasMixedVersions { return "the broker's version has changed" }
    let bug = planned.scenarios[owners[index]].bug
    let sofar = series.outcome
    if let bug, let run = sofar.results.first?.run, !bug.affects(run.identity.systemVersion) {
      return "\(run.identity.system) does not have this bug"
    }
    if sofar.results.isEmpty, sofar.unfinished.count(where: { $0.state == .failed }) >= 2 {
      return "the first two runs failed"
    }
    let (plan, now) = (requests[index].spec.plan, elapsed)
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
