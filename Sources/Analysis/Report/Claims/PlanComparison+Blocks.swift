import Environment
import Judging
import Operations

extension PlanComparison {
  private static let headings = [
    "runs", "faults", "confirmed", "lost", "duplicated", "linearizable", "longest outage",
  ]

  /// The compared runs, and apart from them the others.
  package var sections: [Block] {
    let apart =
      "No other queue type ran these plans with a result, so their figures cannot be compared."
    return [
      .section("Queue types with the same plan", id: "comparison", [table(of: compared)]),
      .section(
        "Other runs", id: "others", others.isEmpty ? [] : [.text(apart), table(of: others)]),
    ]
  }

  /// At most `limit` scenarios, those with losses first, and the names of the other runs.
  package func brief(limit: Int) -> [Block] {
    let lossy = compared.filter { $0.entries.contains { $0.lost != 0 } }
    let shown = Array((lossy + compared).uniqued().prefix(limit))
    let hidden = compared.count - shown.count
    let names = others.map { group in
      let kinds = group.entries.map(\.kind.displayName).uniqued().joined(separator: ", ")
      return "\(Readable.shortened(group.scenario, to: 40)) (\(kinds))"
    }.uniqued()
    let more = names.count > 4 ? " and \(names.count - 4) more" : ""
    let notes = [
      hidden == 0 ? nil : "The full summary compares \(Readable.counted(hidden, "more scenario")).",
      names.isEmpty ? nil : "Not compared: \(names.prefix(4).joined(separator: "; "))\(more).",
    ]
    return [table(of: shown), .text(notes.compactMap(\.self).joined(separator: " "))]
  }

  private func table(of groups: [Group]) -> Block {
    let hasVersions = Set((compared + others).map(\.broker)).count > 1
    let rows = groups.flatMap { group -> [[RichText]] in
      let isNamed = !hasVersions || group.scenario.contains(group.broker.brief)
      let title =
        Readable.shortened(group.scenario, to: 60) + (isNamed ? "" : " on \(group.broker.brief)")
      return [[.strong(title)] + Self.headings.map { _ in "" }] + group.entries.map(\.cells)
    }
    return .table(
      DataTable("", [""] + Self.headings.map { .figure($0) }, rows: rows, style: "compact"))
  }
}

extension PlanComparison.Entry {
  fileprivate var cells: [RichText] {
    let loss = RichText.text(lost.map(Readable.count) ?? "unknown")
    return [
      .text(kind.displayName), .text(Readable.count(runs)), .text(Readable.count(faults)),
      .text(Readable.count(confirmed)),
      loss.toned(lost == nil ? .doubtful : lost == 0 ? .plain : .bad),
      .text(Readable.count(duplicated)), .text(linearizable?.rawValue ?? Readable.absent),
      .text(outage.map { $0 == .zero ? "none" : Readable.duration($0) } ?? Readable.absent),
    ]
  }
}
