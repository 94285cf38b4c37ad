import Environment
import Harness
import Judging
import Operations

/// Every violated guarantee of every queue. A page traces some of the messages; the other formats
/// quote the first examples.
struct ViolationSection {
  private static let exampleLimit = 3

  let run: RunResult
  let traces: RunTraces?
  /// Why there are no traces.
  let gap: String
  let counterexamples: [MinimalWitness]

  var blocks: [Block] {
    let teller = traces.map { StoryTeller(run, $0) }
    return run.violations.map { section($0, teller) }
  }

  private func section(_ violation: Violation, _ teller: StoryTeller?) -> Block {
    let (finding, queue) = (violation.finding, violation.queue.description)
    let anchor = PageAnchor.violation(finding.guarantee, of: queue)
    var page: [Block] = []
    if let minimal = counterexamples.first(where: {
      $0.guarantee == finding.guarantee && $0.queue == queue.id
    }) {
      let drawing = DiagramDrawing(IntervalDiagram(minimal)).markup(id: anchor + "-diagram")
      page.append(.drawing(.scrolling(drawing, label: "Counterexample")))
    }
    if let teller {
      for (place, story) in teller.stories(of: violation).enumerated() {
        let chart = StoryChart(
          story: story, teller: teller, id: "\(anchor)-\(place)", queue: queue.id)
        let body = Block.drawing(
          .tag("div", ["class": "story"], Self.blocks(of: story, chart.chart).markup()))
        let title = story.title + (story.gist.isEmpty ? "" : " · " + story.gist)
        page.append(place == 0 ? .section(title, [body]) : .fold(.text(title), [body]))
      }
    } else {
      page.append(.paragraph(.text("There are no message traces: \(gap).").toned(.doubtful)))
    }
    // Each story quotes its example.
    if teller == nil || finding.witnesses.count > violation.storyWitnesses.count {
      page.append(examples(of: finding))
    }
    let first = finding.witnesses.prefix(violation.isRequired ? Self.exampleLimit : 1).map {
      "\($0.from.offsetText): \(Readable.shortened($0.text, to: 400))"
    }
    let title = "\(violation.subject(in: run)): \(finding.guarantee.rawValue)"
    let content: [Block] = [
      .paragraph(.text(violation.sentence).toned(violation.isRequired ? .bad : .doubtful)),
      .note(.text(violation.groupWordings(in: run).first ?? "")),
      .page(page, otherwise: [.list(texts: first)]),
    ]
    return .section(title + (violation.isRequired ? "" : " (not required)"), id: anchor, content)
  }

  private func examples(of finding: Finding) -> Block {
    let rows = finding.witnesses.map {
      [$0.from.offsetText, $0.to.offsetText, $0.message?.description ?? Readable.absent, $0.text]
    }
    let (kept, all) = (Readable.count(rows.count), Readable.count(finding.violations))
    let table = DataTable(
      finding.violations <= rows.count ? "All \(kept) examples" : "The first \(kept) of \(all)",
      [.figure("from"), .figure("to"), "message", .text("what happened")], texts: rows)
    return .fold("Examples from the checker", [.table(table)])
  }

  static func blocks(of story: Story, _ chart: Chart?) -> [Block] {
    let rows = story.steps.map { step -> [RichText] in
      let since = step.at - story.from
      let texts = [
        Readable.moment(step.at), since == .zero ? "" : "+" + Readable.duration(since), step.text,
      ]
      return texts.map {
        .text($0).toned(step.kind == .key ? .strong : step.kind == .context ? .faint : .plain)
      }
    }
    let steps = DataTable(
      "Step by step: \(story.title)", [.figure("time"), .figure("after"), "what happened"],
      rows: rows)
    let omitted = story.omittedSteps
    return [
      .text(story.sentences.joined(separator: " ")), .drawing(chart?.markup ?? Markup()),
      .note("Checker: \(story.finding)"), .table(steps),
      .note(omitted == 0 ? "" : "\(Readable.counted(omitted, "more step")) in the history."),
    ]
  }
}
