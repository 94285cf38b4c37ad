import CanonicalJSON
import Configurations
import Environment
import Evidence
package import Execution
import Harness
import Hosts
package import Judging
import Locks
import Management
package import Planning
import Program
import Report
import RunFiles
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
  /// For each run, the later run of its scenario and seed on the target version.
  private let partners: [Int?]
  private let hasTarget: Bool
  private let workers: Int
  /// Nil if any worker may take any run.
  private let placements: [SeriesRunner.Placement]?
  private let proposalImport: ProposalImport?
  private let trial: Lock<ProposalTrial?>
  /// The runs on the target version whose partners have started, so that they are owed their time.
  private let owed = Lock<Set<Int>>([])
  private let series: SeriesRunner
  private let budget: Lock<AssessmentBudget>
  /// Whether a run was skipped or stopped for lack of time.
  private let hasRunOut = Lock(false)
  /// The command without `--budget` and `--resume`.
  private let resumeCommand: String
  private let clock = MonotonicClock()

  /// Creates the assessment's directory under `runsDirectory` and starts the budget. With
  /// `addsSeeds`, the scenarios repeat as often as they fit on the `workers`. With `resumes`, it
  /// continues an unfinished assessment of the same runs if there is one. With `isPaired`, two
  /// workers run the two versions at the same time.
  package init(
    _ plan: AssessmentPlan, budget total: Duration, addsSeeds: Bool, workers: Int = 1,
    isPaired: Bool = false, resumes: Bool = false, command: String, resumeCommand: String,
    runsDirectory: String,
    makeRequest: (RunSpec, AssessmentPlan.Entry) throws -> RunRequest
  ) async throws {
    let budget = AssessmentBudget(total, on: plan.system)
    let all = plan.runs(rounds: addsSeeds ? budget.rounds(of: plan, workers: workers) : 1)
    let paired = isPaired ? PairedRuns(all) : nil
    let runs = paired?.runs ?? all
    placements = paired?.placements
    let requests = try runs.map { run in
      var request = try makeRequest(run.spec, run.entry)
      request.settings += plan.userQueues(in: run.entry)
      return request
    }
    let owners = runs.map(\.entry.owner)
    partners = runs.indices.map { index in
      runs[(index + 1)...].prefix(plan.entries.count).firstIndex {
        $0.entry.owner == owners[index] && $0.spec.plan.seed == runs[index].spec.plan.seed
      }
    }
    hasTarget = plan.target != nil
    self.workers = workers
    self.resumeCommand = resumeCommand
    var planned = plan.assessment(budget: total)
    (planned.command, planned.isPaired) = (command, isPaired)
    // Only the first round counts, so that the budget and the number of workers may change.
    let firstRound = try plan.runs(rounds: 1).map { try makeRequest($0.spec, $0.entry) }.map {
      $0.spec.json.text() + ($0.expectation?.text ?? "")
    }
    let versions = try await [
      RunManifest.thisProgram, plan.system.resolved().version, plan.target?.resolved().version,
    ].compactMap(\.self)
    let digest = String(FNV1a.hash64((versions + firstRound).joined().utf8), radix: 16)
    let earlier = resumes ? try AssessmentDirectory(resuming: digest, under: runsDirectory) : nil
    isResumed = earlier != nil
    folder =
      try earlier
      ?? AssessmentDirectory(under: runsDirectory, seed: planned.plan.seed, digest: digest)
    trial = Lock(try plan.proposal.map(folder.write))
    proposalImport = plan.proposal.map {
      ProposalImport($0, baseline: planned.plan, on: plan.target ?? plan.system)
    }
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
        throw CommandFailure.usage(
          "\(result.run.identity.directory) is not among the planned runs: resume with at least "
            + "the earlier --budget and --jobs")
      }
      budget.withLock { $0.record(plan, took: result.run.identity.duration) }
    }
    return left
  }

  /// Tries the proposed definitions on a test node; nil if there are none.
  package func tryProposal(on pool: RunPool) async -> ProposalTrial? {
    guard var tried = trial.withLock({ $0 }), let survey = planned.migration.survey else {
      return nil
    }
    await proposalImport?.run(&tried, for: survey.targetVersion, on: pool.workers[0])
    if pool.isStopped { return nil }
    trial.withLock { [tried] in $0 = tried }
    return tried
  }

  /// Runs the runs that fit; `skipped` hears of a scenario that does not. Returns the exit code of
  /// an error that leaves nothing to report, such as a rejected configuration. Throws if the pool
  /// is stopped, or the broker has changed since an earlier process.
  package func run(
    on pool: RunPool, observe: (SeriesRunner.Event) -> Void, skipped: (String) -> Void
  ) async throws -> Int32? {
    let outcome = try await series.run(
      on: pool, placements: placements, timeout: { remaining },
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
      throw CommandFailure.usage("the broker's version has changed: start a new assessment")
    }
    let isRefused = outcome.results.isEmpty && SeriesRunner.isFatal(outcome.exitCode)
    return isRefused ? outcome.exitCode : nil
  }

  /// After this it can be resumed only if the budget has left a scenario out.
  package func markEnded() {
    if remaining <= .zero { hasRunOut.withLock { $0 = true } }
    folder.markEnded(canContinue: assessment(endedBecause: "").continuation != nil)
  }

  /// Its budget covers the unfinished runs up to the first of each missing scenario, because the
  /// runs keep their order.
  private func continuation(of found: Assessment, _ progress: [SeriesRunner.Progress]) -> String? {
    let missing = Set(found.missing.map(\.name))
    let firstRuns = planned.scenarios.indices.filter {
      missing.contains(planned.scenarios[$0].name)
    }
    .compactMap { owners.firstIndex(of: $0) }
    guard hasRunOut.withLock({ $0 }), let last = firstRuns.map({ partners[$0] ?? $0 }).max() else {
      return nil
    }
    let runs = (0...last).compactMap { index -> (plan: TestPlan, isBug: Bool)? in
      guard case .unfinished = progress[index] else { return nil }
      return (requests[index].spec.plan, planned.scenarios[owners[index]].bug != nil)
    }
    let needed = budget.withLock { $0 }.budget(for: runs, after: elapsed)
    let total = max(needed, planned.budget + .seconds(60))
    return "\(resumeCommand) --budget \(total.components.seconds / 60)m --resume"
  }

  /// Only a run tells whether a remote or attached cluster was upgraded before the resumption.
  private var hasMixedVersions: Bool {
    isResumed && Set(series.outcome.results.map(\.run.identity.system)).count > (hasTarget ? 2 : 1)
  }

  private func refusal(of index: Int) -> String? {
    if hasMixedVersions { return "the broker's version has changed" }
    let bug = planned.scenarios[owners[index]].bug
    let sofar = series.outcome
    if let bug, !hasTarget, let run = sofar.results.first?.run,
      !bug.affects(run.identity.systemVersion)
    {
      return "\(run.identity.system) does not have this bug"
    }
    if sofar.results.isEmpty, sofar.unfinished.count(where: { $0.state == .failed }) >= 2 {
      return "the first two runs failed"
    }
    let current = budget.withLock { $0 }
    let later = owed.withLock { $0 }.union([partners[index]].compactMap(\.self)).filter {
      $0 > index
    }
    let reserved = later.reduce(Duration.zero) {
      $0 + current.estimate(requests[$1].spec.plan, isBug: false)
    }
    let isOwed = owed.withLock { $0.contains(index) }
    let reason = current.refusal(
      of: requests[index].spec.plan, isBug: bug != nil,
      elapsed: elapsed + (isOwed ? .zero : reserved / workers))
    if reason == nil { owed.withLock { $0 = later } } else { hasRunOut.withLock { $0 = true } }
    return reason
  }

  /// What has been found so far. `reason` explains the runs that were stopped or not reached.
  package func assessment(endedBecause reason: String) -> Assessment {
    var found = planned
    found.elapsed = elapsed
    found.migration.trial = trial.withLock { $0 }
    let runs = series.progress(endedBecause: reason)
    for (owner, progress) in zip(owners, runs) {
      switch progress {
      case .finished(let result): found.scenarios[owner].results.append(result)
      case .unfinished(let run): found.scenarios[owner].unfinished.append(run)
      }
    }
    // Only a run tells the version of a remote or attached cluster.
    if !hasTarget, let identity = found.results.first?.run.identity {
      let isRabbitMQ = identity.systemName.lowercased() == "rabbitmq"
      found.isRabbitMQ = isRabbitMQ
      found.scenarios.removeAll { scenario in
        guard let bug = scenario.bug, !scenario.isChosen else { return false }
        return !isRabbitMQ || !bug.affects(identity.systemVersion)
      }
    }
    found.continuation = continuation(of: found, runs)
    found.migration.rehearsal = planned.migration.rehearsal.map {
      ([$0] + found.rehearsalSelection.map(ShellWord.quoted)).joined(separator: " ")
    }
    return found
  }

  package func write(_ assessment: Assessment) throws {
    try AssessmentFiles(RunDirectory(existing: directory)).write(assessment)
  }
}
