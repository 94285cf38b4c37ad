import Environment
import Harness
import Judging
import Operations

/// Whether the queues of one column can lose confirmed messages, on what evidence, and what to do.
package struct LossAnswer: Hashable, Sendable {
  /// The first that applies decides.
  package enum Kind: String, Hashable, Sendable {
    case lost
    /// None was lost, but a violation or its cause can lose them.
    case atRisk = "at-risk"
    case noneFound = "none-found"
    case unknown
  }

  package let column: ClaimTable.Column
  package let kind: Kind
  /// Whether the fate of some confirmed messages is unknown.
  let isPartial: Bool
  /// Sentences.
  package let evidence: String
  /// Clauses in the imperative.
  package let remedies: [String]

  /// Completes a sentence whose subject is the queue type.
  package var words: String {
    switch kind {
    case .lost: "lost confirmed messages"
    case .atRisk: "can lose confirmed messages"
    case .noneFound where isPartial: "had no certain loss, but some messages are unaccounted for"
    case .noneFound:
      column.lossByDesign.map { "lost no confirmed message here, but can lose them \($0)" }
        ?? "lost no confirmed message in these runs"
    case .unknown: "were not tested for loss"
    }
  }

  /// Runs without a loss do not prove that there can be none, so they are not shown as good.
  var tone: Tone {
    switch kind {
    case .lost, .atRisk: .bad
    case .noneFound: isPartial ? .doubtful : .plain
    case .unknown: .doubtful
    }
  }

  var title: String {
    "\(Readable.sentence(column.typeName)) queues on \(column.broker.text) \(words)."
  }

  var advice: String? {
    remedies.isEmpty ? nil : "To do: \(remedies.prefix(2).joined(separator: "; "))."
  }
}

extension ClaimTable.Column {
  /// When RabbitMQ's queues of this type lose messages without any bug.
  fileprivate var lossByDesign: String? {
    guard broker.isRabbitMQ else { return nil }
    return kind == .plain ? "with their node" : kind == .mirrored ? "in a partition" : nil
  }
}

extension ClaimTable {
  /// One per column.
  package var lossAnswers: [LossAnswer] { columns.map(lossAnswer) }

  private func lossAnswer(for column: Column) -> LossAnswer {
    let own = violations.filter { $0.column == column }
    let risks = own.filter(\.risksLoss)
    let runs = runs(of: column)
    let figures = runs.flatMap { run in
      run.figures.filter { $0.kind == column.kind }.map { (run: run, figures: $0) }
    }
    let lossy = figures.filter { $0.figures.lost ?? 0 > 0 }
    let cell = cell(.noLoss, in: column)
    let open = cell?.undecided.map(Self.sentence)
    func answer(_ kind: LossAnswer.Kind, _ sentences: [String?]) -> LossAnswer {
      LossAnswer(
        column: column, kind: kind, isPartial: cell?.undecided?.messages ?? 0 > 0,
        evidence: sentences.compactMap(\.self).joined(separator: " "),
        remedies: ClaimViolation.remedies(of: own))
    }
    let losses = risks.filter { $0.night == nil && $0.claims[0].isAboutLoss }
    if !lossy.isEmpty || !losses.isEmpty || cell?.count(.notPromised) ?? 0 > 0 {
      let lost = lossy.reduce(0) { $0 &+ ($1.figures.lost ?? 0) }
      let confirmed = lossy.reduce(0) { $0 &+ $1.figures.confirmed }
      let places = Self.list(ofCells: lossy.map(\.run.scenario).uniqued())
      let amount =
        lossy.isEmpty
        ? Readable.sentence(losses.first?.details.first ?? cell?.detail ?? "")
        : "\(Readable.count(lost)) of \(Readable.count(confirmed)) in \(places) (\(lossy.count) of "
          + "\(Readable.counted(runs.count, "run")))"
      let causes = losses.map(\.briefCause).uniqued().joined(separator: "; ")
      let titles = losses.flatMap(\.losingBugs).map { $0.title + "." }.uniqued().prefix(2)
      let headline = amount + (causes.isEmpty ? "." : ": \(causes).")
      return answer(.lost, [headline] + titles + [losses.first?.cause?.lead, open])
    }
    let tested = runs.filter { run in
      run.results.contains { $0.kind == column.kind && $0.claim == .noLoss && $0.status == .held }
    }
    let clean = tested.isEmpty ? nil : Self.effort(of: tested, column, cell: cell)
    if let risk = risks.first {
      let place = risk.sightings.first.map { "in \($0.scenario)" } ?? ""
      let when = risk.night.map { "Night \($0), \(place)" } ?? Readable.sentence(place)
      let detail = risk.details.first ?? risk.claims[0].name
      return answer(
        .atRisk,
        [
          "\(when): \(detail) (\(risk.briefCause)).", risk.cause?.lead,
          clean.map { "These runs lost none of \($0)." }, open,
        ])
    }
    guard let clean else {
      let reason = cell.map(\.detail).flatMap { $0.isEmpty ? nil : Readable.shortened($0, to: 160) }
      return answer(.unknown, ["No run could tell" + (reason.map { ": " + $0 } ?? "") + "."])
    }
    return answer(.noneFound, ["None of \(clean).", open, Self.limit(of: column)])
  }

  private static func sentence(about undecided: UndecidedQueues) -> String {
    let queues = Readable.counted(undecided.queues, "other queue")
    return undecided.messages == 0
      ? "Loss is unknown in \(queues)."
      : "\(Readable.counted(undecided.messages, "confirmed message")) in \(queues) "
        + "\(undecided.messages == 1 ? "is" : "are") unaccounted for."
  }

  /// A cell's label has commas, so a list of several gives only their first settings.
  private static func list(ofCells labels: [String]) -> String {
    guard labels.count > 1 else { return labels.first ?? "" }
    return Readable.list(Array(labels.map { String($0.prefix { $0 != "," }) }.uniqued().prefix(3)))
  }

  /// Such as `4,000 in 2 runs with 3 faults (kill, isolate)`.
  private static func effort(of runs: [ClaimRun], _ column: Column, cell: Cell?) -> String {
    let confirmed =
      cell?.tried?.count
      ?? runs.flatMap(\.figures).filter { $0.kind == column.kind }.reduce(0) { $0 &+ $1.confirmed }
    let faults = runs.flatMap(\.faults)
    let names = faults.uniqued()
    let shown = names.prefix(3).joined(separator: ", ") + (names.count > 3 ? ", …" : "")
    let undecided = cell?.count(.notTested) ?? 0
    return "\(Readable.count(confirmed)) in \(Readable.counted(runs.count, "run"))"
      + (faults.isEmpty ? "" : " with \(Readable.counted(faults.count, "fault")) (\(shown))")
      + (undecided == 0 ? "" : "; \(Readable.counted(undecided, "more run")) could not tell")
  }

  /// Why runs without a loss do not rule one out.
  private static func limit(of column: Column) -> String? {
    guard column.broker.isRabbitMQ else { return nil }
    switch column.kind {
    case .plain: return "They keep only one copy."
    case .mirrored: return "RabbitMQ documents their loss in a partition."
    case .quorum, .stream:
      let count = KnownBug.losingMessages(of: column.kind, on: column.broker.version).count
      if count == 0 { return nil }
      return "That does not rule out \(Readable.counted(count, "known bug")) that can lose "
        + "messages; see reports/README.md in Stoat's manual."
    }
  }
}
