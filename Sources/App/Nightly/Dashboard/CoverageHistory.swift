import Environment
import Judging
import Report
import Workloads

/// The behaviours, and the pairs of them, that have occurred in any night of a store.
struct CoverageHistory {
  /// What has occurred on one version.
  struct Version {
    let system: String
    /// By behaviour: the nights in which it occurred.
    fileprivate(set) var nights: [String: Set<NightID>] = [:]
    /// By behaviour: those that occurred with it on one queue.
    fileprivate(set) var partners: [String: Set<String>] = [:]
    fileprivate var unsupported: Set<String> = []

    var behaviours: [Behaviour] { Behaviour.all.filter { !unsupported.contains($0.name) } }

    /// Those with which it can be combined, and has not been yet.
    func missingPartners(of behaviour: Behaviour) -> [String] {
      possiblePartners(of: behaviour).filter { partners[behaviour.name]?.contains($0) != true }
    }

    func possiblePartners(of behaviour: Behaviour) -> [String] {
      behaviours.filter { $0.name != behaviour.name && behaviour.conflict(with: $0) == nil }.map(
        \.name)
    }

    var pairs: (covered: Int, possible: Int) {
      let possible = behaviours.reduce(0) { $0 + possiblePartners(of: $1).count }
      let missing = behaviours.reduce(0) { $0 + missingPartners(of: $1).count }
      return ((possible - missing) / 2, possible / 2)
    }
  }

  private(set) var versions: [Version] = []

  init(_ nights: [Night]) {
    for night in nights {
      for record in night.records where record.run.purpose != .canary {
        if let outcome = record.outcome { add(outcome, of: night.plan.id) }
      }
    }
  }

  /// A run whose host failed covers nothing.
  private mutating func add(_ outcome: RunOutcome, of night: NightID) {
    guard let scope = outcome.scope, !scope.behaviours.isEmpty, !scope.isSpoiled else { return }
    let place = versions.firstIndex { $0.system == outcome.system } ?? versions.count
    if place == versions.count { versions.append(Version(system: outcome.system)) }
    versions[place].unsupported = Set(scope.unsupportedBehaviours)
    for tally in scope.behaviours where tally.occurrences > 0 {
      versions[place].nights[tally.name, default: []].insert(night)
    }
    for combination in outcome.details?.combinations ?? [] {
      for name in combination { versions[place].partners[name, default: []].formUnion(combination) }
    }
  }

  var sections: [Block] {
    let parts = versions.flatMap { version -> [Block] in
      let (behaviours, pairs) = (version.behaviours, version.pairs)
      let occurred = behaviours.count { version.nights[$0.name] != nil }
      let text =
        "\(BrokerName(version.system).text): \(occurred) of \(behaviours.count) behaviours have "
        + "occurred, and \(Readable.count(pairs.covered)) of their "
        + "\(Readable.count(pairs.possible)) possible pairs on one queue."
      return [
        .text(Readable.sentence(text)),
        .fold("Behaviours and missing pairs", [.table(table(of: version))]),
      ]
    }
    return [.section("Covered so far", id: "coverage", parts)]
  }

  private func table(of version: Version) -> DataTable {
    let rows = version.behaviours.map { behaviour -> [RichText] in
      let (possible, missing) = (
        version.possiblePartners(of: behaviour), version.missingPartners(of: behaviour)
      )
      let nights = version.nights[behaviour.name]?.count ?? 0
      return [
        .code(behaviour.name),
        .text(Readable.count(nights)).toned(nights == 0 ? .doubtful : .plain),
        .text("\(possible.count - missing.count) of \(possible.count)"),
        .text(missing.joined(separator: ", ")).toned(.faint),
      ]
    }
    return DataTable(
      "", ["behaviour", .figure("nights"), .figure("pairs"), .text("not yet with")], rows: rows)
  }
}
