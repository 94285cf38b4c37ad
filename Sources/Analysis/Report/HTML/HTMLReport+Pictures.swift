import Environment
import Harness
import Judging
import Operations

extension HTMLReport {
  /// The outcomes of all publishes, and a picture of each queue. Only the first queue of each type
  /// that lost messages or broke a guarantee is unfolded.
  var pictures: Markup {
    guard let traces else { return Markup() }
    let bar = FateBar(run: run, layout: .wide)
    var fates = bar.markup + FateBar(run: run, layout: .narrow).markup
    if !bar.caption.isEmpty { fates += paragraph(Markup(bar.caption), "bar-caption") }
    let queues = run.queues.compactMap { QueuePicture(of: $0, in: run, traces) }
    let lossy = queues.filter { !$0.missing.isEmpty }
    var shownKinds: [QueueKind] = []
    var shown = Markup()
    var folded = Markup()
    for picture in lossy + queues.filter(\.missing.isEmpty) {
      if picture.isTelling, !shownKinds.contains(picture.queue.kind) {
        shownKinds.append(picture.queue.kind)
        shown += paragraph(Markup(picture.title), "picture-title") + content(of: picture)
      } else {
        let lost = picture.queue.losses?.total ?? 0
        let note = lost > 0 ? " (\(Readable.count(lost)) lost)" : ""
        folded += fold(Markup(picture.title + note), content(of: picture))
      }
    }
    return .tag("div", ["class": "pictures"], fates, shown, folded)
  }

  private func content(of picture: QueuePicture) -> Markup {
    let chart = picture.chart
    let tone = picture.isLost ? "strong bad" : "strong"
    let headline = picture.headline.map { paragraph("\($0)", tone) } ?? Markup()
    return headline + ChartDrawing(chart, .wide).markup + ChartDrawing(chart, .narrow).markup
      + notes(of: picture) + stages(of: picture)
  }

  private func notes(of picture: QueuePicture) -> Markup {
    if picture.notes.isEmpty { return Markup() }
    let items: [Markup] = picture.notes.map { note in
      "\(.tag("span", ["class": "faint"], "\(Readable.moment(note.at))")) \(note.text)"
    }
    let end = Markup.tag("a", ["href": "#\(Section.run.rawValue)"], "in the broker events")
    let more =
      picture.omittedNotes == 0
      ? Markup()
      : paragraph(
        "\(Readable.count(picture.omittedNotes)) more \(end).",
        "note")
    return .tag("ol", ["class": "notes"], joining: items.map { .tag("li", [:], $0) }) + more
  }

  /// What nobody received of what each node had confirmed, by what was broken then.
  private func stages(of picture: QueuePicture) -> Markup {
    let boundaries = traces?.confirms.boundaries ?? []
    if picture.missing.isEmpty || boundaries.isEmpty { return Markup() }
    let stages = Array(0...boundaries.count)
    let headings =
      [MarkupTable.Cell("confirmed by")]
      + stages.map { MarkupTable.Cell("\(stage($0, boundaries))", style: "number") }
    let rows = picture.lanes.map { lane in
      [MarkupTable.Cell("\(lane.node?.description ?? "an unknown node")")]
        + stages.map { stage in
          let missing = picture.missing.count { message in
            message.node == lane.node && traces?.confirms.stage(of: message.at) == stage
          }
          let confirmed = Readable.count(lane.byStage[stage])
          return .figure(
            missing == 0 ? "0 of \(confirmed)" : "\(Readable.count(missing)) of \(confirmed)",
            tone: missing > 0 ? .bad : .plain)
        }
    }
    return MarkupTable(
      caption: "\(picture.isLost ? "Lost" : "Unconsumed") of confirmed messages, by node and by "
        + "the fault that was active at the confirm", headings: headings, rows: rows,
      style: "compact"
    ).markup
  }

  /// What was in force in a stage, and when that was.
  private func stage(_ stage: Int, _ boundaries: [Instant]) -> String {
    let from = stage == 0 ? nil : boundaries[stage - 1]
    let inForce = run.faultSpans.filter { span in
      guard let from else { return false }
      return span.from <= from && span.undone.map { $0 > from } ?? true
    }
    let name = inForce.isEmpty ? "no fault" : Readable.list(inForce.map(\.label))
    if stage == boundaries.count { return "\(name), from \(offset(boundaries[stage - 1]))" }
    return "\(name), until \(offset(boundaries[stage]))"
  }
}

extension QueuePicture {
  /// Whether it shows what people came for: a required guarantee that was broken, or a loss.
  var isTelling: Bool { queue.hasVerdict && queue.verdict == .invalid || !missing.isEmpty }
}
