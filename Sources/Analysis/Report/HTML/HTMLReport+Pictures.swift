import Environment
import Harness
import Judging
import Operations

extension HTMLReport {
  /// What became of all publishes, and a picture of each queue; of those that lost nothing and
  /// broke nothing it is folded.
  var pictures: Markup {
    guard let traces else { return Markup() }
    let fates = FateBar(run: run, layout: .wide).markup + FateBar(run: run, layout: .narrow).markup
    let queues = run.queues.compactMap { QueuePicture(of: $0, in: run, traces) }
    let ranked = queues.filter(\.isTelling) + queues.filter { !$0.isTelling }
    return .tag(
      "div", ["class": "pictures"], fates,
      Markup(
        joining: ranked.map { picture in
          let name = run.label(of: picture.queue)
          let label = name == picture.queue.kind.rawValue ? Readable.sentence(name) : name
          let title = "\(label) queue: who led it, what was confirmed, what was lost"
          if picture.isTelling {
            return paragraph("\(title)", "picture-title") + content(of: picture)
          }
          return fold("\(title)", content(of: picture))
        }))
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
    let end = Markup.tag("a", ["href": "#\(Section.run.rawValue)"], "at the end")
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
      [MarkupTable.Cell("through")]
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
      caption: "Confirmed messages that nobody received, by node and by what was broken when they "
        + "were confirmed", headings: headings, rows: rows, style: "compact"
    ).markup
  }

  /// What was in force in a stage, and when that was.
  private func stage(_ stage: Int, _ boundaries: [Instant]) -> String {
    let from = stage == 0 ? nil : boundaries[stage - 1]
    let inForce = run.faultSpans.filter { span in
      guard let from else { return false }
      return span.from <= from && span.undone.map { $0 > from } ?? true
    }
    let name = inForce.isEmpty ? "nothing" : Readable.list(inForce.map(\.label))
    if stage == boundaries.count { return "\(name), from \(offset(boundaries[stage - 1]))" }
    return "\(name), until \(offset(boundaries[stage]))"
  }
}

extension QueuePicture {
  /// Whether it shows what people came for: a required guarantee that was broken, or a loss.
  var isTelling: Bool { queue.hasVerdict && queue.verdict == .invalid || !missing.isEmpty }
}
