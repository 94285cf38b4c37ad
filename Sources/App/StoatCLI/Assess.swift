import ArgumentParser
import Execution
import Planning
import Program
import Series
import Environment
import Glibc
import Harness
import Judging
import Operations
import Report

/// `stoat assess`: a standard set of scenarios within a time budget, and one page about them.
struct Assess: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "assess",
    abstract: "Test your RabbitMQ version and configuration; write one report.",
    discussion: """
      Runs a baseline, a standard set of faults and the known bugs of the version, and writes \
      assessment.html. By default mirrored and quorum queues run side by side, or classic and \
      quorum queues on RabbitMQ 4, an attached cluster or the embedded broker. --scenario takes a \
      comma-separated list and replaces the standard set.

      Exit codes: 0 complete, with no violation except loss from mirrored or classic queues under \
      faults; 1 another violation, a reproduced bug, or an unmet --expect; 2 no fault was tested, \
      an applicable scenario did not run, or a run failed or was inconclusive.

      Example:
        stoat assess --rabbitmq 3.13.7 --partition-handling pause_minority
        stoat assess --scenario kill-leader,kill-all --budget 1h
      """)

  @OptionGroup(title: "Plan") var plan: PlanArguments
  @OptionGroup(title: "System") var system: SystemArguments
  @OptionGroup(title: "Output") var output: OutputArguments

  @Option(
    help: """
      Finish within this time: runs that cannot fit are skipped, and time to spare adds seeds. \
      (default: 45m, with one seed)
      """)
  var budget: TimeSpan?

  @Option(help: "The number of runs at the same time, 1 to 64. Each needs about two cores.")
  var jobs = 1

  @Flag(help: "Continue the last interrupted assessment with these options, if there is one.")
  var resume = false

  func run() async throws {
    if output.expect?.lowercased().contains("control:") == true {
      throw CommandFailure(
        ExitStatus.usage,
        "--expect cannot use control: in an assessment, whose baseline is a run of its own")
    }
    let spec = try system.spec()
    try spec.checkWorkers(jobs)
    let assessment = try await makePlan(on: spec)
    // Before the assessment gets a directory.
    for planned in assessment.entries.compactMap(\.scenario.plan) {
      try spec.checkConfiguration(of: planned)
    }
    let prefix = system.reproductionPrefix(for: spec)
    let arguments = ProgramArguments.ofCommand.filter { $0 != "--resume" }
    let words = Reproduction(arguments: arguments, isPlan: true).text
    let series = try await AssessmentSeries(
      assessment, budget: budget?.duration ?? AssessmentBudget.standard, addsSeeds: budget != nil,
      workers: jobs, resumes: resume,
      command: "\(prefix)\(ProgramName.quoted) assess \(words)",
      runsDirectory: output.runsDirectory,
      makeRequest: { try makeRequest($0, for: $1, prefix: prefix) })
    let plans = series.requests.map(\.spec.plan)
    // A run that cannot have its own files reports that.
    try? RunPool.ensureDescriptors(for: plans, concurrentRuns: jobs)
    let reuse: ClusterReuse = spec.isLocalRabbitMQ ? try .series(plans) : .never
    Glibc.exit(try await AssessmentConsole(series, output: output).run(workers: jobs, reuse: reuse))
  }

  private func makePlan(on spec: SystemSpec) async throws -> AssessmentPlan {
    let available = try await spec.availableKinds()
    let hasMirrors = available.contains(.mirrored) && spec.broker == .rabbitmq
    let version = try await spec.localVersion()
    var arguments = plan
    arguments.kinds = plan.kinds ?? (hasMirrors ? "mirrored,quorum" : "classic,quorum")
    let chosen: [String?] = try plan.scenarioNames()
    return try AssessmentPlan(
      system: spec, version: version,
      chosen: plan.schedule == nil ? nil : chosen.compactMap(\.self)
    ) { scenario in
      arguments.schedule = scenario
      return try arguments.options(attachedTo: spec.addresses, available: available)
    }
  }

  private func makeRequest(
    _ spec: RunSpec, for entry: AssessmentPlan.Entry, prefix: String
  ) throws -> RunRequest {
    var job = RunRequest(spec, reproduce: "")
    // --expect is about the assessed queues, which the run of a known bug does not have.
    if entry.scenario.bug == nil, let options = entry.options {
      job.expectation = try output.job(
        spec, reproduce: "", scenario: ScenarioExpectation(options, on: spec.system)
      ).expectation
    }
    // No command of compare gives every plan of an assessment.
    job.reproduceFromDirectory = {
      "\(prefix)\(ProgramName.quoted) replay " + Reproduction.quoted($0)
    }
    return job
  }
}
