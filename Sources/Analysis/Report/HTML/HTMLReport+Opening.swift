import Environment
import Harness
import Judging
import Operations

extension HTMLReport {
  /// What the report is about, in a line.
  var title: String {
    let scenario = Readable.shortened(run.schedule.name, to: 60)
    return "\(run.queuesInTitle) of \(run.identity.system) in the scenario “\(scenario)”"
  }

  /// The verdict, and in plain words what was tested, what came out, what that does not prove.
  var opening: Markup {
    let identity = run.identity
    let eyebrow =
      "Stoat report · run \(identity.name) · seed \(identity.seedText) · "
      + Readable.time(unixNanoseconds: identity.startedAtUnixNanoseconds)
    let columns = Markup.tag(
      "div", ["class": "columns"],
      .tag("div", [:], .tag("h2", [:], "What was tested"), tested),
      .tag("div", [:], .tag("h2", [:], "Verdict"), outcome),
      .tag("div", [:], .tag("h2", [:], "Limits of this result"), limits))
    let again =
      Markup.tag("h2", ["class": "small"], "Reproduce") + command(run.reproduce)
      + paragraph(
        "The seed determines the operations and faults, but the cluster's timing differs between "
          + "runs. With the run's directory, stoat replay DIRECTORY needs no scenario file.", "note"
      )
    let summary = RunSummary(result)
    let about = scenarioSummary.map { paragraph(Markup($0), "faint") } ?? Markup()
    return .tag(
      "header", [:], paragraph("\(eyebrow)", "eyebrow"), .tag("h1", [:], Markup(title)), about,
      banner(summary), overview(summary), pictures, columns, again)
  }

  private func banner(_ summary: RunSummary) -> Markup {
    .tag(
      "div", ["class": "verdict \(result.verdict.tone.style ?? "")"],
      .tag("strong", [:], "\(result.verdict.symbol) \(Readable.sentence(result.verdict.rawValue))"),
      paragraph(Markup(summary.headline)))
  }

  /// The table of the summary, one column per queue type.
  private func overview(_ summary: RunSummary) -> Markup {
    if run.queues.isEmpty { return Markup() }
    let rows = summary.table.rows.map { row -> [MarkupTable.Cell] in
      let label = String(row.label.drop { $0 == " " || $0 == "-" })
      let style = label == row.label ? row.tone.style : "part"
      let cells = row.cells.map { MarkupTable.Cell.figure($0.text, tone: $0.tone) }
      return [MarkupTable.Cell(Markup(label), style: style)] + cells
    }
    let headings = summary.header.map { MarkupTable.Cell(Markup($0), style: "number") }
    let table = MarkupTable(caption: "Summary", headings: headings, rows: rows, style: "summary")
    return table.markup + (summary.notTested.map { paragraph(Markup($0), "note") } ?? Markup())
  }

  private var tested: Markup {
    let attempts = run.queues.compactMap { $0.count(.attempts) }.reduce(0, &+)
    let labels = run.kinds.map(\.displayName)
    let load = run.timeline.phases.first { $0.phase == .load }
    let time = load.flatMap { load in load.to.map { Readable.duration($0 - load.from) } }
    var text =
      "\(Readable.counted(run.queues.count, "queue")) (\(Readable.list(labels))) on a cluster of "
      + "\(Readable.counted(run.cluster.nodes, "node")) of \(run.identity.system). "
      + "Clients tried to publish \(Readable.counted(attempts, "message"))"
    text += time.map { " in \($0)" } ?? ""
    text += " while consuming; then they drained the queues."
    let spans = run.faultSpans
    let faults = run.faultCourses.filter { !$0.step.isUndo }.map { course in
      deed(course, spans.first { $0.fault == course.step.id })
    }
    if faults.isEmpty { return paragraph("\(text)") + paragraph("No faults were injected.") }
    return paragraph("\(text)") + paragraph("Faults:") + list(faults)
  }

  private func deed(_ course: FaultCourse, _ span: FaultSpan?) -> Markup {
    guard let span else { return "\(course.label): \(course.shortcoming)" }
    let end = span.undone.map { " until " + offset($0) + span.aftermath } ?? ""
    let proof: Markup =
      course.isProved
      ? "verified"
      : "\(.tag("strong", ["class": "doubtful"], Markup(course.shortcoming)))"
    return "\(.tag("code", [:], Markup(course.label))) from \(offset(span.from))\(end); \(proof)"
  }

  private var outcome: Markup {
    let summary = PlainSummary(result)
    var items = [summary.verdictReason, summary.control, summary.unasked]
    items += (result.outcomes ?? []).map { "Expectation \($0.line)" }
    return list(items.filter { !$0.isEmpty }.map { Markup($0) })
  }

  private var limits: Markup {
    var items: [Markup] = [
      "This is one run. “Held” means only that it found no violation."
    ]
    if !run.openFindings.isEmpty {
      items.append(
        "\(.tag("a", ["href": "#\(Section.open.rawValue)"], "Some guarantees")) were not tested "
          + "or are unknown.")
    }
    if !run.isAttached, run.cluster.netTick != .seconds(60) {
      items.append(
        "The net tick time was \(Readable.setting(run.cluster.netTick)), not RabbitMQ’s default "
          + "of 60 s.")
    }
    items.append(Markup(markdown: ThreatsToValidity(result).untried))
    items.append(
      "For other differences from your deployment, see "
        + "\(.tag("a", ["href": "#\(Section.threats.rawValue)"], "threats to validity")).")
    return list(items)
  }
}

extension Verdict {
  /// A symbol that can be told apart without colour.
  var symbol: String {
    switch self {
    case .valid: "✓"
    case .unknown: "?"
    case .invalid: "✗"
    }
  }
}
