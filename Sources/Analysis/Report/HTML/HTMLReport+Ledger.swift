import Harness
import Judging
import Operations

extension HTMLReport {
  private static let fates: [MeasureName] = [
    .delivered, .deadLettered, .recovered, .vanished, .refused, .returned, .lost, .droppedByPolicy,
    .lostByClientChoice, .undrained,
  ]
  private static let anomalies: [MeasureName] = [
    .redelivered, .unflagged, .undecided, .resurrected, .deliveredAfterAck, .overlappingHolds,
    .outOfOrder, .failedYetDelivered, .deadLetteredAgain, .phantom,
  ]

  /// The fates with their sum, the anomalies, and whether the totals reconcile.
  var ledger: Markup {
    if run.queues.isEmpty { return Markup() }
    let kinds = MeasureCatalogue.lossKinds
    // Of the kinds of loss, only the first is an outcome of the publish.
    let outcomes = (Self.fates + [.attempts]).map { name -> ReportedMeasure in
      kinds.first { $0.key == .whole(name) } ?? MeasureCatalogue.measure(name)
    }
    let intro = paragraph(
      "Every attempted publish has exactly one outcome, so the outcomes add up to the attempts. A "
        + "message that was lost after its first delivery has the outcome “delivered”. A message "
        + "may also have several anomalies.")
    return Markup(joining: [
      intro, table("Lost messages", of: "kind", [MeasureCatalogue.measure(.lost)] + kinds),
      table("Outcomes", of: "outcome", outcomes),
      table("Anomalies", of: "anomaly", Self.anomalies.map { MeasureCatalogue.measure($0) }),
      balance,
    ])
  }

  private func table(_ caption: String, of kind: String, _ measures: [ReportedMeasure]) -> Markup {
    let headings =
      [MarkupTable.Cell("\(kind)")] + run.typeHeadings + [MarkupTable.Cell("meaning")]
    let known = measures.filter { measure in run.queues.contains { $0.figure(measure.key) != nil } }
    if known.isEmpty { return Markup() }
    let rows = known.map { row($0, of: run) }
    return MarkupTable(caption: caption, headings: headings, rows: rows).markup
  }

  private var balance: Markup {
    let lines = run.queues.flatMap { queue in
      LedgerBalance(queue).lines.map { (run.label(of: queue), $0) }
    }
    let known = lines.filter { $0.1.holds != nil }
    if known.isEmpty {
      return paragraph("The totals cannot be reconciled, because some counts are missing.")
    }
    let wrong = known.filter { $0.1.holds == false }.count
    let verdict: Markup =
      wrong == 0
      ? .tag("strong", ["class": "good"], "✓ The totals reconcile")
      : .tag(
        "strong", ["class": "bad"],
        "✗ \(Readable.counted(wrong, "total")) of \(Readable.count(known.count)) do not reconcile")
    let rows = known.map { label, line in
      [
        MarkupTable.Cell("\(label)", style: "text"),
        MarkupTable.Cell("\(line.rule)", style: "faint"),
        MarkupTable.Cell(
          "\(line.holds == true ? "✓" : "✗") \(line.figures)",
          style: line.holds == true ? nil : "bad"),
      ]
    }
    let table = MarkupTable(
      caption: "Sums per queue, with the measure names of results.json",
      headings: [MarkupTable.Cell("queue"), MarkupTable.Cell("rule"), MarkupTable.Cell("counts")],
      rows: rows)
    return fold("\(verdict) \(.tag("span", ["class": "note"], "(the sums)"))", table.markup)
  }
}
