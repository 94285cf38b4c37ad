import Environment
import Harness
import Judging
import Operations

extension HTMLReport {
  /// What this run says nothing about.
  var openFindings: Markup {
    let rows = run.openFindings.map { open in
      [
        MarkupTable.Cell("\(open.guarantee.rawValue)\(open.isRequired ? "*" : "")"),
        MarkupTable.Cell("\(Readable.list(open.queues))"),
        MarkupTable.Cell("\(open.words)", style: open.isRequired ? "doubtful" : nil),
        MarkupTable.Cell("\(open.reason.isEmpty ? Readable.absent : open.reason)"),
      ]
    }
    let doubts = run.doubts
    let (warnings, exemptions) = (run.remarks, run.exemptions)
    var content = Markup()
    if !rows.isEmpty {
      content +=
        MarkupTable(
          caption: "Guarantees without a result (* required)",
          headings: ["guarantee", "queue", "result", "reason"].map { MarkupTable.Cell("\($0)") },
          rows: rows
        ).markup
    }
    if !doubts.isEmpty {
      content +=
        .tag("h3", [:], "Why the run is not valid") + list(doubts.map { "\($0)" })
    }
    if !exemptions.isEmpty {
      content += .tag("h3", [:], "Exemptions") + list(exemptions.map { "\($0)" })
    }
    if !warnings.isEmpty {
      content += .tag("h3", [:], "Warnings") + list(warnings.map { "\($0)" })
    }
    return content.isEmpty
      ? paragraph("Every checked guarantee was tested.") : content
  }

  /// What keeps the result from holding elsewhere.
  var threats: Markup {
    list(ThreatsToValidity(result).items.map { Markup(markdown: $0) })
  }

  /// The planned faults, what became of them, and how that was seen.
  var faults: Markup {
    let rows = run.judgement.stepCourses.map { course in
      [
        MarkupTable.Cell("\(course.step.id.description)", style: "number"),
        MarkupTable.Cell("\(course.label)"),
        MarkupTable.Cell("\(course.step.target.isEmpty ? "the cluster" : course.step.target)"),
        MarkupTable.Cell.figure(course.step.plannedWords),
        .figure(course.began.map(offset) ?? Readable.absent),
        course.resultCell,
        MarkupTable.Cell("\(course.last?.event.displayDetail ?? "")"),
        MarkupTable.Cell("\(run.trafficWords(of: course.step.id))"),
      ]
    }
    if rows.isEmpty { return paragraph("The scenario has no faults.") }
    let headings = [
      MarkupTable.Cell("no.", style: "number"), MarkupTable.Cell("fault"),
      MarkupTable.Cell("target"), MarkupTable.Cell("planned", style: "number"),
      MarkupTable.Cell("began", style: "number"), MarkupTable.Cell("result"),
      MarkupTable.Cell("evidence"), MarkupTable.Cell("traffic"),
    ]
    return MarkupTable(
      caption: "The steps of the scenario “\(run.schedule.name)”", headings: headings, rows: rows
    ).markup
      + paragraph(Markup(run.faultTableNote), "note")
  }

  /// The same workload without faults.
  var control: Markup {
    guard let control = result.control else {
      return paragraph("There was no control run: the workload was not checked without faults.")
    }
    let tone = control.verdict.tone.style
    let verdict = "\(control.verdict.symbol) \(control.verdict.rawValue)"
    let text: Markup =
      "The same workload without faults, \(Readable.duration(control.identity.duration)): "
      + "\(.tag("strong", ["class": tone], Markup(verdict))). "
      + "A violation here is not caused by the faults."
    let measures = FigureTable(control).presentMeasures
    return paragraph(text) + list(control.problems.map { "\($0)" })
      + (control.queues.isEmpty || measures.isEmpty
        ? Markup() : figureTable("Counts of the control run", measures, of: control))
  }

  var fileList: Markup {
    list(files.map { "\(.tag("code", [:], Markup(whole: $0.path))): \($0.about)" })
  }
}

extension FaultCourse {
  fileprivate var resultCell: MarkupTable.Cell {
    guard isProved || isInDoubt else { return MarkupTable.Cell("\(shortWord)") }
    return MarkupTable.Cell(
      isProved ? "✓ verified" : .tag("strong", [:], "? \(shortWord)"),
      style: isProved ? "good" : "doubtful")
  }

  /// What came of a fault, in a word or two.
  var shortWord: String {
    switch last?.event.stage {
    case .proved: "verified"
    case .began, .unproved: "not verified"
    case .failed: "failed"
    case .skipped: "skipped"
    case .superseded: "superseded"
    case nil: "never began"
    }
  }
}

extension RunResult {
  /// How to read the table of faults.
  var faultTableNote: String {
    "Times count from the start of the history; the load began at "
      + "\(Readable.offset(timeline.loadBegan - .zero)). A fault that was not verified tests "
      + "nothing. Traffic is the publishes and deliveries in flight while the fault was active."
  }
}

extension Markup {
  /// A sentence of the program's own with `**strong**` and `` `code` `` in it.
  init(markdown text: String) {
    self.init()
    for (place, strong) in text.split(separator: "**", omittingEmptySubsequences: false)
      .enumerated()
    {
      let codes = strong.split(separator: "`", omittingEmptySubsequences: false).enumerated()
      let pieces = codes.map { place, piece -> Markup in
        place % 2 == 1 ? .tag("code", [:], Markup(String(piece))) : Markup(String(piece))
      }
      self +=
        place % 2 == 1
        ? .tag("strong", [:], joining: pieces) : Markup(joining: pieces)
    }
  }
}
