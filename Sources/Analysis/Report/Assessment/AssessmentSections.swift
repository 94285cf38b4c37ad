import Environment
import Applications
import Configurations
import Harness
import Judging
import Operations

/// The sections of an assessment's page, that are folded below its overview.
struct AssessmentSections {

  /// The entries of a run's environment that describe the configuration.
  private static let settingNames: Set<String> = [
    "nodes", "cluster_partition_handling", "net_ticktime", "metadata store", "erlang", "mirroring",
    "members of quorum queues", "workload", "client", "client choices", "planted bugs",
  ]

  let assessment: Assessment
  let links: RunReportLinks

  var blocks: [Block] {
    let added = AddedGuaranteeTally(runs: assessment.results.map(\.run)).sentences
    let isRabbitMQ = assessment.isRabbitMQ && !assessment.results.isEmpty
    let (survey, own) = (assessment.migration.survey, MigrationSections(assessment: assessment))
    let groups = survey.map { SurveySections(survey: $0).blocks } ?? []
    return groups + [
      .section("Warnings about your files", [.list(texts: assessment.migration.warnings)]),
      .section("Results by group", id: "groups", own.results),
      .section("Results by fault", id: survey == nil ? nil : "faults", results),
      .section("Proposed definitions", id: "proposal", own.proposal),
      .section("Other violated guarantees", violations),
      .section("Added guarantees", [.list(texts: added)]),
      .section(
        "Moving to quorum queues", isRabbitMQ && survey?.groups.isEmpty != false ? migration : []),
      .section(
        "Known bugs of " + (assessment.versions.count > 1 ? "these versions" : "this version"),
        isRabbitMQ ? bugs : []),
      .section(
        "Scenarios of RabbitMQ bugs",
        !assessment.isRabbitMQ && assessment.scenarios.contains { $0.bug != nil } ? bugs : []),
      ChangeList(assessment.results.map(\.run)).section,
      .section("Configuration", settings), .section("What was not tested", untested),
    ]
  }

  /// The plans with the assessed queues and clients, which the runs of known bugs do not use.
  private var plans: [TestPlan] {
    [assessment.plan] + assessment.scenarios.filter { $0.bug == nil }.flatMap(\.plans)
  }

  /// What the user's programs did wrong, which a page does not fold.
  var application: Block { .section("The application", [.list(applicationFindings)]) }

  private var applicationFindings: [RichText] {
    assessment.results.flatMap { result in
      let types = Readable.list(result.run.kinds.map(\.displayName))
      return (result.run.judgement.application?.findings(.invalid) ?? []).map {
        links.span(result) + .text(", \(types) queues: \($0.clause). \($0.remedy)")
      }
    }
  }

  private var results: [Block] {
    if assessment.measured.isEmpty { return [] }
    let runs = assessment.applicationResults.map { (links.span($0), $0.run) }
    let overload = Block.overload(of: assessment.results.map(\.run))
    if !runs.isEmpty { return [.table(DataTable(applicationRuns: runs)), overload] }
    let legend =
      "Lost: confirmed messages that disappeared; \"unknown\" if a run could not tell. "
      + "Duplicates: repeated deliveries. Longest outage: the longest time without a confirm on "
      + "any node. p99 confirm: over the whole run, without publishes that got no confirm. Over "
      + "several seeds, counts are added and the worst time is shown."
    var blocks = [AssessmentTable(assessment, links: links).block, overload, .note(.text(legend))]
    for alike in assessment.measured.grouped(by: differences) {
      let names = differences(of: alike[0])
      if names.isEmpty { continue }
      let text =
        " \(alike.count == 1 ? "differs" : "differ") from the baseline in \(Readable.list(names))."
      let scenarios = alike.map { RichText.link($0.name, to: links.url(of: $0.results.first)) }
      blocks.append(.note(RichText(joining: scenarios, separator: ", ") + .text(text)))
    }
    return blocks
  }

  private func differences(of scenario: AssessedScenario) -> [String] {
    guard let plan = scenario.plan else { return [] }
    let base = assessment.plan
    let (own, assessed) = (plan.cluster, base.cluster)
    let group = base.groups.first { $0.id == plan.groups.first?.id }
    let (queue, reference) = (
      plan.queues.first, base.queues.dropFirst(group?.queues.lowerBound ?? 0).first
    )
    let checks: [(name: String, isSame: Bool)] = [
      ("the number of nodes", own.nodes == assessed.nodes),
      ("partition handling", own.partitionHandling == assessed.partitionHandling),
      ("net tick time", own.netTick == assessed.netTick),
      ("node settings", own.configuration.settings == assessed.configuration.settings),
      ("initial mirroring", queue?.mirroring == reference?.mirroring),
      ("queue policy", queue?.policy == reference?.policy),
      ("queue arguments", queue?.options == reference?.options),
      ("workload", plan.workload == base.workload && plan.traffic == base.traffic),
    ]
    return checks.filter { !$0.isSame }.map { $0.name }
  }

  private var violations: [Block] {
    if assessment.results.isEmpty { return [] }
    var found: [(text: String, run: CompareResult)] = []
    for scenario in assessment.scenarios {
      // The table shows the losses, and the section on bugs the reproductions.
      for result in scenario.results where scenario.bug?.isShown(by: result.run) != true {
        let shown = Violation.all(in: result.run).filter {
          !$0.isLoss || scenario.bug != nil
        }
        var texts = shown.map { Self.words($0) }
        texts += (result.outcomes ?? []).filter { !$0.isMet }.map(\.line)
        found += texts.map { ($0, result) }
      }
    }
    let lines = found.grouped(by: \.text).map {
      RichText.text($0[0].text + ": ") + links.line($0.map(\.run))
    }
    return [lines.isEmpty ? .text("None was found in these runs.") : .list(lines)]
  }

  private static func words(_ violation: Violation) -> String {
    var text = violation.clause
    if !violation.isAboutLogs { text += " in \(violation.kind.displayName) queues" }
    let status = violation.isRequired ? "" : ", not required"
    return Readable.sentence(text) + " (\(violation.finding.guarantee.rawValue)\(status))"
  }

  private var migration: [Block] {
    let advice = MigrationAdvice(plans.filter { !$0.changesMirroring })
    let keys = advice.keys
    guard assessment.kinds.contains(.quorum) else {
      return [.text("Not assessed: --queue-types has no quorum queues.")]
    }
    let intro =
      keys.isEmpty
      ? "Quorum queues support all policy keys and arguments that were tested."
      : "Quorum queues do not support these keys and arguments, and ran without them."
    let scope =
      "Create a separate policy without them: removing ha-mode from the live policy would unmirror "
      + "the queues that have not moved. With the queues in --definitions, Stoat writes that "
      + "policy."
    return [
      .text(intro), .facts(keys.map { ($0, .text(advice.advice(for: $0))) }), .note(.text(scope)),
    ]
  }

  private var bugs: [Block] {
    var blocks: [Block] = []
    for scenario in assessment.scenarios {
      guard let bug = scenario.bug else { continue }
      let urls: [RichText] = bug.links.map { .link($0, to: $0) }
      let upstream: RichText =
        urls.isEmpty ? .text("Not reported yet.") : RichText(joining: urls, separator: ", ")
      let certainty = bug.isCauseConfirmed ? "Cause (confirmed)" : "Cause (inferred)"
      let facts: [Block.Fact] = [
        ("In this assessment", status(of: scenario)), ("Affected versions", .text(bug.versions)),
        (certainty, .text(bug.cause)), ("Upstream", upstream),
      ]
      blocks.append(.section(bug.title, [.facts(facts)]))
    }
    let intro =
      blocks.isEmpty
      ? "Stoat has no scenario for a known bug of this version. That does not mean it has none."
      : "These are the bugs that Stoat can reproduce, not all that are known. Each runs on the "
        + "assessed node configuration with its own queues and clients. A reproduction shows the "
        + "symptoms; it does not prove the cause."
    return [Block.text(intro)] + blocks
  }

  private func status(of scenario: AssessedScenario) -> RichText {
    let (hits, runs) = (scenario.reproductions, Readable.counted(scenario.results.count, "run"))
    if let first = hits.first {
      let symptoms = Violation.all(in: first.run).filter { !$0.isAboutLogs }.map(\.clause)
      let text = "Reproduced in \(hits.count) of \(runs) (\(Readable.list(symptoms))): "
      return RichText.text(text) + links.line(hits)
    }
    if scenario.results.isEmpty {
      let reason = scenario.exclusion ?? scenario.unfinished.first?.reason ?? "no run was planned"
      return .text("Not run: \(reason).")
    }
    let isClean = scenario.results.allSatisfy { $0.verdict == .valid }
    let text =
      isClean ? "Not reproduced in \(runs), which does not rule it out: " : "Inconclusive: "
    return RichText.text(text) + links.line(scenario.results)
  }

  private var settings: [Block] {
    var blocks: [Block] = []
    for result in (assessment.measured.first?.results ?? []).grouped(
      by: \.run.identity.systemVersion
    ).map(\.[0]) {
      let known = ConfigurationFacts(result.run.environment)
      let general = known.others.filter { setting in
        Self.settingNames.contains(setting.name)
          && !known.effective.contains { $0.name == setting.name }
      }
      let facts: [Block.Fact] = (general + known.effective).map { ($0.name, .text($0.value)) }
      blocks.append(
        .paragraph(
          .text("In effect during ") + links.span(result)
            + .text(" on \(result.run.identity.systemText):")))
      blocks.append(.facts(facts))
    }
    let omitted = plans.flatMap(\.cluster.configuration.omitted).uniqued()
    let allowances = plans.flatMap(\.allowances).uniqued()
    let lines = omitted.filter { !$0.isUnsupportedByQuorum }.map {
      RichText.code($0.key) + .text(" (\($0.source.rawValue)): \($0.reason)")
    }
    return blocks + [
      .section("Left out of the test cluster", [.list(lines)]),
      .section("Losses and duplicates that these settings allow", [.list(texts: allowances)]),
    ]
  }

  private var untested: [Block] {
    var lines: [RichText] = []
    if assessment.isSelection {
      lines.append("The standard scenarios that --scenario does not name.")
    }
    for scenario in assessment.scenarios {
      if let reason = scenario.exclusion {
        let isLeftOut = assessment.isSelection && !scenario.isChosen
        let state = scenario.bug == nil ? "not applicable" : "not tested"
        lines.append(
          "\(scenario.name): \(isLeftOut ? "not selected" : state) (\(reason))")
      }
      let failed = scenario.unfinished.filter { $0.state == .failed }
      let others = scenario.unfinished.filter { $0.state != .failed }
      for run in failed { lines.append(.text(run.line)) }
      if let first = others.first {
        let more = ", and " + Readable.counted(others.count - 1, "more run")
        lines.append(.text(others.count > 1 ? first.line + more : first.line))
      }
      for result in scenario.inconclusive {
        let open = result.run.openFindings.filter(\.isRequired).map(\.text)
        let reasons = (result.run.doubts + open).prefix(3).joined(separator: "; ")
        lines.append(links.span(result) + .text(": inconclusive (\(reasons))"))
      }
    }
    if let note = assessment.netTickNote { lines.append(.text(note)) }
    for text in limits { lines.append(.text(text)) }
    return [.list(lines)]
  }

  private var limits: [String] {
    let streams = plans.contains(where: \.hasStreams) ? "" : "streams, "
    let mayMove = plans.contains { $0.application != nil || $0.combinedTraffic().failsOver }
    return [
      "Disk faults, power failures, resource alarms, membership changes, \(streams)and protocols "
        + "other than AMQP 0-9-1.",
      (assessment.results.first?.run.isAttached == true ? "Other" : "Your")
        + " hardware and network. Outages and latencies are those of the test machines"
        + (mayMove ? "." : ", with clients that do not fail over to another node."),
      "Rare failures. A few runs without a loss do not show that none can occur; a larger "
        + "--budget adds seeds.",
    ]
  }
}

extension TestPlan {
  /// Whether its initial mirroring is a step of the scenario, and no policy of the user's.
  fileprivate var changesMirroring: Bool {
    schedule.steps.contains { $0.fault.kind == .setMirroring }
  }
}
