import Environment
import Harness
import Judging
import Operations

/// The tables of a run with one column per queue type. Their rows come from `MeasureCatalogue`.
struct FigureSections {
  private static let fates: [MeasureName] = [
    .delivered, .deadLettered, .recovered, .vanished, .refused, .returned, .lost, .droppedByPolicy,
    .lostByClientChoice, .undrained,
  ]
  private static let anomalies: [MeasureName] = [
    .redelivered, .unflagged, .undecided, .resurrected, .deliveredAfterAck, .overlappingHolds,
    .outOfOrder, .failedYetDelivered, .deadLetteredAgain, .phantom,
  ]

  let run: RunResult

  var counts: [Block] {
    let (all, types) = (FigureTable(run), run.queueTypes)
    let others = all.otherMeasures.map { ReportedMeasure($0, meaning: "") }
    let details = all.details.filter { measure in
      measure.unit == .time || types.contains { $0.hasAny(measure) }
    }
    let page: [Block] = [
      table("Counts and times", all.measures.filter(isTelling) + others),
      .fold("More counts and times", [table("Details", all.details)]),
    ]
    let text = [table(nil, all.measures + details + others), .list(texts: all.legend)]
    return run.queues.isEmpty ? [] : [.page(page, otherwise: text), .list(texts: absences)]
  }

  /// Without a caption it is a bare list of figures, for text.
  func table(
    _ caption: String?, of label: DataTable.Column = "measure", _ measures: [ReportedMeasure]
  ) -> Block {
    let types = run.queueTypes
    let rows = measures.map { measure -> [RichText] in
      var name = RichText.text(measure.label).toned(measure.isLossTotal ? .strong : .plain)
      name.isPart = measure.isLossKind && caption != nil
      let figures = types.map { RichText(FigureTable.cell(measure, $0.figure(of: measure))) }
      return [name] + figures + [.text(measure.meaning)]
    }
    let table = DataTable(caption ?? "", [label] + run.typeColumns + [.meaning], rows: rows)
    return .table(caption == nil ? table.narrowed : table)
  }

  /// Whether a figure belongs to the few that say how the queues differ; the ledger has the rest.
  private func isTelling(_ measure: ReportedMeasure) -> Bool {
    let always: [MeasureName] = [.attempts, .confirmed, .delivered, .lost, .unflagged]
    return always.contains { measure.key == .whole($0) } || measure.unit == .time
      || run.queues.contains { ($0.count(measure.key) ?? 0) != 0 }
  }

  /// Why figures are missing where a checker said so.
  private var absences: [String] {
    let all = run.queues.flatMap { queue in
      queue.measures.compactMap { measure -> (key: MeasureKey, queue: String, reason: String)? in
        guard case .absent(let reason) = measure.value, !reason.isEmpty else { return nil }
        return (measure.key, run.label(of: queue), reason)
      }
    }
    func label(_ key: MeasureKey) -> String {
      MeasureCatalogue.measure(key)?.label ?? key.description
    }
    guard run.hasBehaviours else {
      return all.map { "No \(label($0.key)) of \($0.queue): \($0.reason)." }
    }
    // Many generated queues lack a figure for the same reason.
    return all.grouped { [label($0.key.ofWholeQueue), $0.reason] }.map { alike in
      let queues = alike.map(\.queue).uniqued()
      let subject = queues.count == 1 ? queues[0] : "\(queues.count) queues"
      return "No \(label(alike[0].key.ofWholeQueue)) of \(subject): \(alike[0].reason)."
    }
  }

  // MARK: Ledger

  /// The outcomes with their sum, the anomalies, and whether the totals reconcile.
  var ledger: [Block] {
    if run.queues.isEmpty { return [] }
    let kinds = MeasureCatalogue.lossKinds
    // Of the kinds of loss, only the first is an outcome of the publish.
    let outcomes = (Self.fates + [.attempts]).map { name -> ReportedMeasure in
      kinds.first { $0.key == .whole(name) } ?? MeasureCatalogue.measure(name)
    }
    let intro = Block.text(
      "Every attempted publish has exactly one outcome, so the outcomes add up to the attempts. A "
        + "message that was lost after its first delivery has the outcome “delivered”. A message "
        + "may also have several anomalies.")
    return [
      intro, table("Lost messages", of: "kind", known([MeasureCatalogue.measure(.lost)] + kinds)),
      table("Outcomes", of: "outcome", known(outcomes)),
      table("Anomalies", of: "anomaly", known(Self.anomalies.map { MeasureCatalogue.measure($0) })),
      balance,
    ]
  }

  private func known(_ measures: [ReportedMeasure]) -> [ReportedMeasure] {
    measures.filter { measure in run.queues.contains { $0.figure(measure.key) != nil } }
  }

  private var balance: Block {
    let lines = run.queues.flatMap { queue in
      LedgerBalance(queue).lines.filter { $0.holds != nil }.map { (run.label(of: queue), $0) }
    }
    if lines.isEmpty {
      return .text("The totals cannot be reconciled, because some counts are missing.")
    }
    let wrong = lines.count { $0.1.holds == false }
    let share = "\(Readable.counted(wrong, "total")) of \(Readable.count(lines.count))"
    let verdict: RichText = wrong == 0 ? "✓ The totals reconcile" : "✗ \(share) do not reconcile"
    let rows = lines.map { label, line -> [RichText] in
      let sum: RichText =
        line.holds == true ? "✓ \(line.figures)" : .text("✗ \(line.figures)").toned(.bad)
      return [.text(label), .text(line.rule).toned(.faint), sum]
    }
    let table = DataTable(
      "Sums per queue, with the measure names of results.json", [.text("queue"), "rule", "counts"],
      rows: rows)
    return .fold(verdict.toned(wrong == 0 ? .good : .bad), [.table(table)])
  }
}
