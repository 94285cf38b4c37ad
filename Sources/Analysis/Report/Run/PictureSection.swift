import Environment
import Harness
import Judging
import Operations

/// The outcomes of all publishes, and a picture of each queue. Only the first queue of each type
/// that lost messages or broke a guarantee is unfolded. A generated queue must have broken one,
/// since its behaviours may remove messages.
struct PictureSection {
  /// More folded pictures than this are folded together.
  private static let mostListed = 4

  let run: RunResult
  let traces: RunTraces

  var markup: Markup {
    let bar = FateBar(run: run, layout: .wide)
    var fates = bar.markup + FateBar(run: run, layout: .narrow).markup
    if !bar.caption.isEmpty { fates += .tag("p", ["class": "bar-caption"], Markup(bar.caption)) }
    let queues = run.queues.compactMap { QueuePicture(of: $0, in: run, traces) }
    let telling = queues.map { run.hasBehaviours ? $0.isInvalid : $0.isTelling }
    let order =
      queues.indices.filter { telling[$0] && !queues[$0].missing.isEmpty } + queues.indices
    var shownKinds: [QueueKind] = []
    var shown = Markup()
    var folded: [Block] = []
    for place in order.uniqued() {
      let picture = queues[place]
      if telling[place], !shownKinds.contains(picture.queue.kind) {
        shownKinds.append(picture.queue.kind)
        shown += .tag("p", ["class": "picture-title"], Markup(picture.title))
        shown += content(of: picture).markup()
      } else {
        let lost = picture.queue.losses?.total ?? 0
        let note = lost > 0 ? " (\(Readable.count(lost)) lost)" : ""
        folded.append(.fold(.text(picture.title + note), content(of: picture)))
      }
    }
    if folded.count > Self.mostListed {
      let title = shown.isEmpty ? "Each of the \(folded.count)" : "The other \(folded.count)"
      folded = [.fold(.text(title + " queues"), folded)]
    }
    return .tag("div", ["class": "pictures"], fates, shown, folded.markup())
  }

  private func content(of picture: QueuePicture) -> [Block] {
    let headline = picture.headline.map {
      RichText.strong($0).toned(picture.isLost ? .bad : .plain)
    }
    let notes = picture.notes.map { note in
      Markup.tag(
        "li", [:], .tag("span", ["class": "faint"], Markup(Readable.moment(note.at))),
        " \(note.text)")
    }
    let more = RichText.link(
      "\(Readable.count(picture.omittedNotes)) more in the broker events.", to: "#run")
    return [
      .paragraph(headline ?? ""), .drawing(picture.chart.markup),
      .drawing(notes.isEmpty ? Markup() : .tag("ol", ["class": "notes"], joining: notes)),
      .note(picture.omittedNotes == 0 ? "" : more),
    ] + stages(of: picture)
  }

  /// What nobody received of what each node had confirmed, by what was broken then.
  private func stages(of picture: QueuePicture) -> [Block] {
    let boundaries = traces.confirms.boundaries
    if picture.missing.isEmpty || boundaries.isEmpty { return [] }
    let stages = Array(0...boundaries.count)
    let columns: [DataTable.Column] = stages.map { .figure(stage($0, boundaries)) }
    let rows = picture.lanes.map { lane -> [RichText] in
      [.text(lane.node?.description ?? "an unknown node")]
        + stages.map { stage -> RichText in
          let missing = picture.missing.count { message in
            message.node == lane.node && traces.confirms.stage(of: message.at) == stage
          }
          let confirmed = Readable.count(lane.byStage[stage])
          return .text("\(Readable.count(missing)) of \(confirmed)").toned(
            missing > 0 ? .bad : .plain)
        }
    }
    let caption =
      "\(picture.isLost ? "Lost" : "Unconsumed") of confirmed messages, by node and by "
      + "the fault that was active at the confirm"
    return [.table(DataTable(caption, ["confirmed by"] + columns, rows: rows, style: "compact"))]
  }

  /// What was in force in a stage, and when that was.
  private func stage(_ stage: Int, _ boundaries: [Instant]) -> String {
    let from = stage == 0 ? nil : boundaries[stage - 1]
    let inForce = run.faultSpans.filter { span in
      guard let from else { return false }
      return span.from <= from && span.undone.map { $0 > from } ?? true
    }
    let name = inForce.isEmpty ? "no fault" : Readable.list(inForce.map(\.label))
    if stage == boundaries.count { return "\(name), from \(boundaries[stage - 1].offsetText)" }
    return "\(name), until \(boundaries[stage].offsetText)"
  }
}

extension QueuePicture {
  /// Whether it shows what people came for: a required guarantee that was broken, or a loss.
  var isTelling: Bool { isInvalid || !missing.isEmpty }

  var isInvalid: Bool { queue.hasVerdict && queue.verdict == .invalid }
}
