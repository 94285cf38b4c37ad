import CanonicalJSON
import Configurations
import ArgumentParser
import Execution
import Planning
import Program
import Requests
import Series
import Environment
import Glibc
import Harness
import Installation
import Judging
import Operations
import Report

/// `stoat assess`: a standard set of scenarios within a time budget, and one page about them.
struct Assess: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "assess",
    abstract: "Test your RabbitMQ version and configuration; write one report.",
    discussion: """
      Groups the queues in --definitions by their effective settings, and says which can become \
      quorum queues. Tries the definitions that it proposes on a test node. Then runs the largest \
      groups, as they are and as quorum queues, through a baseline and a standard set of faults, \
      adds the known bugs of the version, and writes assessment.html. --scenario takes a \
      comma-separated list and replaces the standard set.

      Without definitions it compares mirrored and quorum queues, or classic and quorum queues on \
      RabbitMQ 4, an attached cluster or the embedded broker.

      Exit codes: 0 complete, with no violation except loss from mirrored or classic queues under \
      faults; 1 another violation, a reproduced bug, or an unmet --expect; 2 incomplete or \
      inconclusive. A complete assessment tests a fault, finishes every applicable scenario, and \
      imports the proposal. The standard scenarios must cover a crash, a partition and each known \
      loss bug.

      Example:
        stoat assess --definitions definitions.json --dry-run
        stoat assess --rabbitmq 3.13.7 --target-version 4.2.5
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

  @Option(
    help: """
      The number of runs at the same time, 1 to 64. Each needs about two cores. Unless you pass \
      it, --groups all runs the current and the target version at the same time.
      """)
  var jobs = JobCount()

  @Flag(
    help: """
      Continue the last assessment with these options that was interrupted or ran out of budget, \
      if there is one. Its finished runs count against --budget.
      """)
  var resume = false

  @Option(
    help: """
      The RabbitMQ version that you are moving to, from stoat rabbitmq install. The quorum queues \
      run on it. (default: the current version)
      """, completion: .custom { _, _, _ in UnpackedRabbitMQ.versions })
  var targetVersion: String?

  @Option(
    help: """
      The number of queue groups to test, the largest first: 1 to \(GroupSelection.mostGroups), or \
      all for that maximum. Groups that differ only in a TTL or another limit count as one.
      """)
  var groups = GroupCount()

  @Option(
    help: ArgumentHelp(
      """
      Read the definitions from this management API, e.g. https://host:15671. It takes the user \
      in the URL or else that of the attached cluster, and the TLS options of --attach. (default: \
      none)
      """, valueName: "url"))
  var management: String?

  @Flag(help: "List the queue groups and the planned runs with a time estimate; start nothing.")
  var dryRun = false

  @Flag(help: "With --dry-run, print JSON that names every queue.")
  var json = false

  var input: AssessmentInput {
    var input = AssessmentInput()
    input.mayTrace = system.input.trace == nil
    input.plan = plan.input
    input.expect = output.expect
    input.targetVersion = targetVersion
    input.groups = groups.count ?? GroupSelection.mostGroups
    input.management = management
    input.dryRun = dryRun
    return input
  }

  func run() async throws {
    if json, !dryRun {
      throw CommandFailure.usage("--json needs --dry-run; a full assessment writes assessment.json")
    }
    if output.expect?.lowercased().contains("control:") == true {
      throw CommandFailure.usage(
        "--expect cannot use control: in an assessment, whose baseline is a run of its own")
    }
    plan.applications.consent(isDryRun: dryRun)
    let spec = try await system.input.spec(isDryRun: dryRun, notices: Terminal.notices)
    try spec.checkWorkers(jobs.count)
    let planner = try await AssessmentPlanner(input, on: spec, notices: Terminal.notices)
    let assessment = try await planner.plan()
    let isPaired = pairsVersions(of: assessment, on: spec)
    let jobs = isPaired ? 2 : jobs.count
    if dryRun {
      preview(assessment, planner, on: spec, jobs: jobs)
      if !json { try await FaultPreview.show([], on: spec) }
      return
    }
    let prefix = system.input.reproductionPrefix(for: spec)
    let arguments = ProgramArguments.ofCommand.filter { $0 != "--resume" }
    let words = Reproduction(arguments: arguments, isPlan: true).text
    let series = try await AssessmentSeries(
      assessment, budget: budget?.duration ?? AssessmentBudget.standard, addsSeeds: budget != nil,
      workers: jobs, isPaired: isPaired, resumes: resume,
      command: "\(prefix)\(ProgramName.quoted) assess \(words)",
      resumeCommand: "\(prefix)\(ProgramName.quoted) assess \(resumeOptions(in: arguments))",
      runsDirectory: output.runsDirectory,
      makeRequest: {
        try planner.request(
          $0, for: $1, prefix: prefix, hasTarget: assessment.entries.contains(where: \.isOnTarget))
      })
    if resume, !series.isResumed {
      Terminal.complain(
        "\(output.runsDirectory) has no unfinished assessment with these options and versions; "
          + "starting a new one")
    }
    let plans = series.requests.map(\.spec.plan)
    // A run that cannot have its own files reports that.
    try? RunPool.ensureDescriptors(for: plans, concurrentRuns: jobs)
    let reuse: ClusterReuse = spec.isLocalRabbitMQ ? try .series(plans) : .never
    Glibc.exit(try await AssessmentConsole(series, output: output).run(workers: jobs, reuse: reuse))
  }

  /// The options by which `--resume` finds this assessment.
  private func resumeOptions(in arguments: [String]) -> String {
    var options = Reproduction(arguments: arguments, isPlan: true, without: ["--budget"])
    if let expectation = output.expect { options.add("--expect", expectation) }
    if output.runsDirectory != "runs" { options.add("--runs-directory", output.runsDirectory) }
    return options.text
  }

  /// Whether the current and the target version run at the same time.
  private func pairsVersions(of plan: AssessmentPlan, on system: SystemSpec) -> Bool {
    groups.count == nil && !jobs.isGiven && (try? system.checkWorkers(2)) != nil
      && plan.entries.contains { $0.isOnTarget && $0.scenario.testsGroups }
  }

  private func preview(
    _ plan: AssessmentPlan, _ planner: AssessmentPlanner, on system: SystemSpec, jobs: Int
  ) {
    let total = budget?.duration ?? AssessmentBudget.standard
    let estimates = AssessmentBudget(total, on: system)
    let runs = plan.runs(rounds: budget == nil ? 1 : estimates.rounds(of: plan, workers: jobs)).map
    { entry, spec in
      (
        spec.plan, planner.name(of: spec.system),
        estimates.estimate(spec.plan, isBug: entry.scenario.bug != nil)
      )
    }
    let preview = AssessmentPreview(
      plan.assessment(budget: total), proposal: plan.proposal, runs: runs,
      workers: jobs)
    Terminal.say(
      json ? String(preview.json.text(pretty: true).dropLast()) : preview.text(Terminal.style))
  }
}

extension Assess {
  /// The value of `--groups`.
  struct GroupCount: ExpressibleByArgument {
    /// Nil for `all`.
    var count: Int? = AssessmentInput().groups
    var defaultValueDescription: String { count.map { "\($0)" } ?? "all" }

    init() {}

    init?(argument: String) {
      count = Int(argument)
      if count != nil || argument == "all" { return }
      RefusedValue.record(argument, expected: "a number or all")
      return nil
    }
  }

  /// The value of `--jobs`, which tells `--jobs 1` from the default.
  struct JobCount: ExpressibleByArgument {
    var count = 1
    var isGiven = false
    var defaultValueDescription: String { "\(count)" }

    init() {}

    init?(argument: String) {
      guard let number = Int(argument) else { return nil }
      (count, isGiven) = (number, true)
    }
  }
}
