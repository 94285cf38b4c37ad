import Environment
import Harness
package import Judging
import Operations

/// The full report on a run: report.html, report.md, and what `--verbose` prints.
///
/// Its size does not grow with the run: charts have at most `RunSeries.binLimit` bins, and lists
/// are bounded where the checkers and the timeline bound them.
package struct RunReport {
  private let result: CompareResult
  private let traces: RunTraces?
  private let gap: String
  private let files: [ReportFile]
  private let scenarioSummary: String?
  private let counterexamples: [MinimalWitness]
  private let claims: ClaimTable

  private var run: RunResult { result.run }

  /// A report on `result`. Without `traces` of the run's history there are no charts and stories,
  /// and the report says why: `gap`. `files` are named at its end, and `counterexamples` are drawn
  /// at their violations.
  package init(
    _ result: CompareResult, traces: RunTraces? = nil,
    gap: String = "the run's history was not read",
    files: [ReportFile] = [], scenarioSummary: String? = nil,
    counterexamples: [MinimalWitness] = []
  ) {
    self.result = result
    self.traces = traces
    self.gap = gap
    self.files = files
    self.scenarioSummary = scenarioSummary
    self.counterexamples = counterexamples
    claims = ClaimTable(result)
  }

  package var html: String { document.html(status: result.verdict.rawValue + ": ") }

  /// Its opening fits a pull-request comment.
  package var markdown: String { document.markdown }

  /// A terminal shows the end of a long text, so the verdict comes last. The background is left to
  /// the files.
  package func text(_ style: TerminalStyle) -> String {
    let verdict = RichText.text(result.verdictLine).toned(result.verdict.tone)
    let closing: [Block] = [
      .section("Reproduce", [.code([run.reproduce])]), .list(texts: expectation),
      .text(run.linearizabilityLimits), .paragraph(verdict), .text(result.rulesWarning),
    ]
    let results = sections.filter { section in
      if case .section(_, let id?, _) = section {
        !["threats", "faults", "run"].contains(id)
      } else {
        true
      }
    }
    let opening = Block.text(PlainSummary(result).text)
    return Document(
      run.titleLine,
      opening: [opening] + causes + (ApplicationSection(run)?.blocks ?? []),
      body: [claimSection(claims.terminalBlocks(isBrief: false, isNarrow: true))] + results
        + closing
    ).text(style) + "\n"
  }

  private var document: Document {
    let (identity, scenario) = (run.identity, Readable.shortened(run.schedule.name, to: 60))
    let scope = ["run \(identity.name)", "seed \(identity.seedText)", identity.startText]
    return Document(
      "\(run.subjectInTitle) of \(identity.systemText) in the scenario “\(scenario)”",
      scope: scope.compactMap(\.self).joined(separator: " · "), opening: opening,
      body: [claimSection(claims.blocks + [.page(run.vendorPromises)])], details: sections)
  }

  /// The broker's figures count an application's losses as allowed, and its retries as nothing.
  private var showsQueues: Bool { run.applicationKind == nil }

  private func claimSection(_ table: [Block]) -> Block {
    let rules = RuleCoverage(of: [run]).sentences.joined(separator: " ")
    return .section("Claims", id: "claims", (showsQueues ? table : []) + [.text(rules)])
  }

  /// What the violations mean and where they come from, or why the run is inconclusive.
  private var causes: [Block] {
    let advice = result.verdict == .unknown ? DoubtAdvice(result) : nil
    return [
      .paragraph(advice.map { .text($0.cause + " ") + .strong("Next step: " + $0.step) } ?? ""),
      showsQueues ? claims.violationBlock : .text(nil),
    ]
  }

  private var sections: [Block] {
    let (figures, events) = (FigureSections(run: run), EventSections(run: run))
    let violations = ViolationSection(
      run: run, traces: traces, gap: gap, counterexamples: counterexamples)
    let threats = ThreatsToValidity(result).items.map(RichText.init(markdown:))
    return [
      ChangeList([run]).section,
      .section("Results by queue type", id: "queues", showsQueues ? figures.counts : []),
      .section(
        "Throughput and latency", id: "time", TimeSection(run: run, traces: traces, gap: gap).blocks
      ),
      .section(
        "All operations", id: "operations",
        [.drawing(OperationTimeline(run: run, traces: traces).markup)]),
      .section("Message outcomes", id: "ledger", showsQueues ? [.page(figures.ledger)] : []),
      .section("Violations", id: "violations", violations.blocks),
      .section(
        "Steps before each failure", id: "steps", StepSection(run: run, traces: traces).blocks),
      .section("Behaviours", id: "behaviours", BehaviourSection(run).blocks),
      .section("Broker crashes", id: "crashes", events.crashes),
      .section("Not tested or unknown", id: "open", openFindings),
      .section("Threats to validity", id: "threats", [.list(threats)]),
      .section("Faults", id: "faults", events.faults),
      .section("Control run without faults", id: "control", control),
      .section("Configuration", id: "configuration", ConfigurationSection(run).blocks),
      .section("Environment and events", id: "run", events.environment),
      .section(
        "Files", id: "files", [.list(files.map { .code($0.path) + .text(": " + $0.about) })]),
    ]
  }

  // MARK: Opening

  private var opening: [Block] {
    let (summary, words, verdict) = (RunSummary(result), PlainSummary(result), result.verdict)
    let answer: [RichText] = [
      summary.headline, result.rulesWarning, run.linearizabilityLimits, run.identity.disclaimer,
    ]
    .compactMap { $0.map(RichText.text) }
    let meaning =
      verdict == .invalid
      ? "The verdict is invalid: it describes the tested system, not the test." : ""
    let outcome = [meaning, words.verdictReason, words.control, words.unasked] + expectation
    let seed =
      "The seed determines the operations and faults, but the cluster's timing differs between "
      + "runs. Paths in the command are those of the original machine. Elsewhere, run stoat replay "
      + "on the directory that contains this report."
    let details: [Block] = [
      .drawing(picture),
      .columns([
        .section("What was tested", tested), .section("Verdict", [.list(texts: outcome)]),
        .section("Limits of this result", [.list(limits)]),
      ]),
      .columns([.section("Reproduce", [.code([run.reproduce]), .note(.text(seed))])]),
    ]
    return [
      .paragraph(.text(scenarioSummary ?? "").toned(.faint)),
      .page(
        [.banner("\(verdict.symbol) \(bannerTitle)", verdict.tone, answer)],
        otherwise: [.banner("Verdict: \(verdict.rawValue)", verdict.tone, answer)]),
    ] + causes + [
      .section("The application", ApplicationSection(run)?.blocks ?? []),
      FailedQueues(run: run).table, overview(summary), .overload(of: [run]),
      .note(.text(run.applicationKind == nil ? summary.notTested ?? "" : "")),
      .page(
        details,
        otherwise: [.list(texts: expectation), .text("Reproduce:"), .code([run.reproduce])]),
    ]
  }

  /// "Invalid" alone reads as if the test had been broken.
  private var bannerTitle: String {
    guard result.verdict == .invalid else { return Readable.sentence(result.verdict.rawValue) }
    let hasLoss = run.applicationKind == nil && run.queueTypes.contains { $0.count(.lost) ?? 0 > 0 }
    return hasLoss ? "The test found lost messages" : "The test found a violation"
  }

  private var picture: Markup {
    guard let traces, run.applicationKind == nil else { return Markup() }
    return PictureSection(run: run, traces: traces).markup
  }

  private var expectation: [String] { (result.outcomes ?? []).map { "Expectation \($0.line)" } }

  private func overview(_ summary: RunSummary) -> Block {
    let rows = summary.table.rows.map { row -> [RichText] in
      var label = RichText.text(String(row.label.drop { $0 == " " || $0 == "-" })).toned(row.tone)
      label.isPart = row.label.hasPrefix(" ")
      return [label] + row.cells.map(RichText.init)
    }
    let columns = run.applicationKind.map { [.figure($0.displayName)] } ?? run.typeColumns
    return .table(
      DataTable(
        "Summary", [""] + columns, rows: run.queues.isEmpty ? [] : rows, style: "summary"))
  }

  private var tested: [Block] {
    let attempts = run.queues.compactMap { $0.count(.attempts) }.reduce(0, &+)
    let labels = run.queueTypes.map(\.name)
    let load = run.timeline.phases.first { $0.phase == .load }
    let time = load.flatMap { load in load.to.map { Readable.duration($0 - load.from) } }
    var text =
      "\(Readable.counted(run.queues.count, "queue")) (\(Readable.list(labels))) on a cluster of "
      + "\(Readable.counted(run.cluster.nodes, "node")) of \(run.identity.systemText). "
      + "Clients tried to publish \(Readable.counted(attempts, "message"))"
    text += time.map { " in \($0)" } ?? ""
    text +=
      " while consuming; then \(run.applicationKind == nil ? "they" : "Stoat") drained the queues."
    let spans = run.faultSpans
    let faults = run.faultCourses.filter { !$0.step.isUndo }.map { course in
      deed(course, spans.first { $0.fault == course.step.id })
    }
    return [
      .text(text), .text(faults.isEmpty ? "No faults were injected." : "Faults:"), .list(faults),
    ]
  }

  private func deed(_ course: FaultCourse, _ span: FaultSpan?) -> RichText {
    guard let span else { return "\(course.label): \(course.shortcoming)" }
    let end = span.undone.map { " until " + $0.offsetText + span.aftermath } ?? ""
    let proof: RichText = course.isProved ? "verified" : .strong(course.shortcoming)
    return .code(course.label) + .text(" from \(span.from.offsetText)\(end); ") + proof
  }

  private var limits: [RichText] {
    let open: RichText = .link("Some guarantees", to: "#open") + " were not tested or are unknown."
    let threats = RichText.link("threats to validity", to: "#threats")
    return [
      "This is one run. “Held” means only that it found no violation.",
      run.openFindings.isEmpty ? "" : open,
      RichText(markdown: ThreatsToValidity(result).untried),
      .text("For other differences from your deployment, see ") + threats + .text("."),
    ]
  }

  // MARK: What limits the result

  private var openFindings: [Block] {
    let open = run.condensedOpenFindings
    let rows = open.map { finding -> [RichText] in
      [
        .text(finding.guarantee.rawValue + (finding.isRequired ? "*" : "")),
        .text(Readable.list(finding.queues)),
        .text(finding.words).toned(finding.isRequired ? .doubtful : .plain),
        .text(finding.reason.isEmpty ? Readable.absent : finding.reason),
      ]
    }
    let table = DataTable(
      "Guarantees without a result (* required)", ["guarantee", "queue", "result", "reason"],
      rows: rows)
    let hasMarks = open.contains { $0.isRequired || $0.isClaimed }
    let legend = hasMarks ? "A required guarantee is marked with *, and a claimed one with +." : nil
    return [
      .page([.table(table)], otherwise: [.list(texts: open.map(\.text)), .text(legend)]),
      .text(open.isEmpty && run.doubts.isEmpty ? "Every checked guarantee was tested." : nil),
      .section("Why the run is not valid", [.list(texts: run.doubts)]),
      .section("Exemptions", [.list(texts: run.applicationKind == nil ? run.exemptions : [])]),
      .section("Warnings", [.list(texts: run.remarks)]),
    ]
  }

  private var control: [Block] {
    guard let control = result.control else {
      return [
        .page([.text("There was no control run: the workload was not checked without faults.")])
      ]
    }
    let intro =
      "The same workload without faults, \(Readable.duration(control.identity.duration)): "
    let losses = control.queueTypes.map { type -> String in
      let lost = type.losses.map { Readable.count($0.total) } ?? Readable.absent
      return "\(type.name) lost \(lost) of "
        + Readable.figure(control.figure(.confirmed, of: type.kind))
    }
    let counts = FigureSections(run: control).table(
      "Counts of the control run", FigureTable(control).presentMeasures)
    return [
      .paragraph(
        .text(intro) + .strong(control.verdict.rawValue)
          + .text(". A violation here is not caused by the faults.")),
      .list(texts: control.problems),
      .page([counts], otherwise: [.text(losses.joined(separator: ", ") + ".")]),
    ]
  }
}
