import Environment
import Judging
package import Operations

/// The figures of the queue types, compared only where they ran the same plan.
package struct PlanComparison: Hashable, Sendable {
  /// One queue type in the runs of a group.
  package struct Entry: Hashable, Sendable {
    package let kind: QueueKind
    package let runs: Int
    package let faults: Int
    package let confirmed: Int
    /// Nil if the runs cannot tell.
    package let lost: Int?
    package let duplicated: Int
    package let outage: Duration?
    /// The worst of the runs.
    package let linearizable: LinearizabilityAnswer?
  }

  /// Runs of one scenario on one version.
  package struct Group: Hashable, Sendable {
    package let broker: BrokerName
    package let scenario: String
    package let entries: [Entry]

    func entry(_ kind: QueueKind) -> Entry? { entries.first { $0.kind == kind } }
  }

  private typealias Part = (run: ClaimRun, figures: ClaimRun.Figures)

  /// All queue types of a group met the same plans, and can tell what they lost in each.
  package let compared: [Group]
  /// The rest.
  package let others: [Group]

  init(_ runs: [ClaimRun]) {
    let parts: [Part] = runs.filter { $0.plan != nil }.flatMap { run in
      run.figures.map { (run, $0) }
    }
    var (shared, rest) = ([[Part]](), [Part]())
    for plan in parts.grouped(by: { [$0.run.system, $0.run.scenario, $0.run.plan] }) {
      let byKind = plan.filter { $0.figures.lost != nil }.grouped(by: \.figures.kind)
      rest += plan.filter { $0.figures.lost == nil }
      if byKind.count > 1 { shared.append(byKind.map { $0[0] }) }
      rest += byKind.flatMap { $0.dropFirst(byKind.count > 1 ? 1 : 0) }
    }
    compared = shared.grouped { plan in
      [plan[0].run.system, plan[0].run.scenario] + plan.map(\.figures.kind.rawValue).sorted()
    }.map { Self.group(Array($0.joined())) }
    others = rest.grouped { [$0.run.system, $0.run.scenario] }.map(Self.group)
  }

  private static func group(_ parts: [Part]) -> Group {
    let entries = QueueKind.allCases.flatMap { kind in
      parts.filter { $0.figures.kind == kind }.grouped { $0.figures.lost == nil }.map(entry)
    }
    return Group(
      broker: BrokerName(parts[0].run.system), scenario: parts[0].run.scenario, entries: entries)
  }

  private static func entry(_ parts: [Part]) -> Entry {
    let figures = parts.map(\.figures)
    return Entry(
      kind: figures[0].kind, runs: parts.count,
      faults: parts.reduce(0) { $0 + $1.run.faults.count },
      confirmed: figures.reduce(0) { $0 &+ $1.confirmed },
      lost: figures[0].lost.map { _ in figures.reduce(0) { $0 &+ ($1.lost ?? 0) } },
      duplicated: figures.reduce(0) { $0 &+ $1.duplicated },
      outage: figures.compactMap(\.outage).max(),
      linearizable: LinearizabilityAnswer.allCases.first { answer in
        figures.contains { $0.linearizable == answer }
      })
  }
}

extension ClaimTable {
  /// For each version on which mirrored and quorum queues ran the same plan: which was safer, and
  /// what qualifies that.
  package var conclusions: [String] {
    let pairs = comparison.compared.filter {
      $0.entry(.mirrored) != nil && $0.entry(.quorum) != nil
    }
    return pairs.grouped(by: \.broker).map { groups in
      let broker = groups[0].broker
      func lossy(_ kind: QueueKind) -> String {
        Readable.list(groups.filter { $0.entry(kind)?.lost ?? 0 > 0 }.map(\.scenario).uniqued())
      }
      func hasLost(_ kind: QueueKind) -> Bool {
        lossAnswers.contains { $0.column == Column(broker: broker, kind: kind) && $0.kind == .lost }
      }
      let start = Set(columns.map(\.broker)).count > 1 ? "on \(broker.text), " : ""
      for (safer, other) in [(QueueKind.quorum, QueueKind.mirrored), (.mirrored, .quorum)]
      where !lossy(other).isEmpty && !hasLost(safer) {
        let text =
          "\(start)\(safer.displayName) queues were safer: with the same plan, "
          + "\(other.displayName) queues lost confirmed messages in \(lossy(other)), and "
          + "\(safer.displayName) queues none."
        return Readable.sentence(text) + qualification(of: Column(broker: broker, kind: safer))
      }
      let reason =
        hasLost(.mirrored) && hasLost(.quorum)
        ? "both lost confirmed messages" : "with the same plan, neither lost a confirmed message"
      return Readable.sentence(
        "\(start)these runs rank neither mirrored nor quorum queues as safer: \(reason).")
        + (hasLost(.quorum) ? "" : qualification(of: Column(broker: broker, kind: .quorum)))
    }
  }

  private func qualification(of column: Column) -> String {
    let own = violations.filter { $0.column == column }
    let clauses = own.map { violation in
      Readable.list(violation.claims.filter { !$0.isRule }.map(\.name))
        + " (\(violation.briefCause))"
    }
    if clauses.isEmpty { return "" }
    let risk = own.contains(where: \.risksLoss) ? ", so they can lose messages too" : ""
    return
      " But \(column.typeName) queues violated \(Readable.list(clauses.uniqued()))\(risk)."
  }
}
