import Evidence
import Program
import Judging

/// Derives all outputs of a store from its records: summaries, `latest` and the dashboard. It also
/// applies retention. The caller holds the store's lock.
package enum NightPublisher {
  /// Publishes the night and all later ones, whose findings depend on it. Damage in another night
  /// becomes a warning; damage in this one is thrown.
  package static func publish(_ night: NightID, in store: NightStore) throws -> NightSummary {
    _ = try store.night(night)
    var history = try StoreHistory(store)
    guard let position = history.summaries.firstIndex(where: { $0.night.plan.id == night }) else {
      throw CommandFailure(
        ExitStatus.failure,
        "\(store.directory(of: night)) changed while it was being read; run the command again")
    }
    try history.publish(from: position)
    return history.summaries[position]
  }

  /// Restores lost records from run directories, rebuilds the index and publishes every night.
  /// Returns the newest night's summary. If unreadable files remain, it then throws their errors.
  ///
  /// A night that matched its manifest still does afterwards. If it is signed, its files stay as
  /// they are.
  package static func rebuild(_ store: NightStore) throws -> NightSummary? {
    let intact = try store.nightIDs().compactMap { id -> (id: NightID, night: NightEvidence)? in
      guard let night = try? NightEvidence(at: store.directory(of: id)), night.matchesManifest
      else { return nil }
      return (id, night)
    }
    for night in try store.nightIDs() { try RecordRestoration.restore(night, in: store) }
    NightIndex.discard(in: store)
    var history = try StoreHistory(store)
    try history.publish(from: 0, except: Set(intact.filter(\.night.isSigned).map(\.id)))
    for (_, night) in intact where !night.isSigned { _ = try night.writeManifest() }
    guard history.damage.isEmpty else {
      let errors = history.damage.values.flatMap { $0 }.sorted()
      let count = Readable.counted(errors.count, "unreadable file")
      throw CommandFailure(
        ExitStatus.corrupt,
        "\(store.path) was rebuilt without \(count) that no run directory could restore:\n"
          + errors.joined(separator: "\n"))
    }
    return history.summaries.last
  }

  /// The findings that are open after the newest night. It needs no lock.
  package static func openFindings(in store: NightStore) throws -> [TrackedFinding] {
    try history(of: store).open
  }

  /// The entries of a nightly file as a plan of this store has them.
  package static func resolve(_ entries: [AcceptedFinding], in store: NightStore) throws
    -> [AcceptedFinding]
  {
    let history = try history(of: store)
    return history.acceptances.resolve(entries, among: history.open)
  }

  static func history(of store: NightStore) throws -> FindingTracker {
    var tracker = FindingTracker()
    try NightIndex(store).forEachNight { _ = tracker.add($0) }
    return tracker
  }
}

/// The summary of every readable night of a store.
private struct StoreHistory {
  private static let warningLimit = 3

  /// Oldest first.
  private(set) var summaries: [NightSummary]
  let damage: [NightID: [String]]
  private let openFindings: [TrackedFinding]
  private let store: NightStore

  init(_ store: NightStore) throws {
    let index = try NightIndex(store)
    var tracker = FindingTracker()
    var all: [NightSummary] = []
    try index.forEachNight { all.append(tracker.add($0)) }
    summaries = all
    damage = index.damage
    openFindings = tracker.open
    self.store = store
  }

  /// Writes the outputs of the nights from position `first` on, and of those that lack theirs.
  mutating func publish(from first: Int, except kept: Set<NightID> = []) throws {
    guard let newest = summaries.last?.night.plan else { return }
    // First, so that no page links to a removed run, and a full disk has room for the outputs.
    let pruned = Pruning.prune(
      summaries.map { $0.night }, except: Set(damage.keys), by: newest.retention, in: store,
      findings: openFindings)
    let warnings = self.warnings(after: pruned)
    var changed: Set<NightID> = []
    for position in summaries.indices {
      if position >= first { summaries[position].warnings = warnings }
      let summary = summaries[position]
      let id = summary.night.plan.id
      let isStale = position >= first && !kept.contains(id) || !isPublished(id)
      if isStale { try SummaryFiles.write(summary, in: store) }
      if isStale || Self.refers(summary, to: pruned.nights) { changed.insert(id) }
    }
    try store.setLatest(newest.id)
    let earlier = summaries.dropLast(Dashboard.nightsShown)
    for summary in earlier where changed.contains(summary.night.plan.id) {
      try Dashboard.writePages(of: summary, in: store)
    }
    let recent = Array(summaries.suffix(Dashboard.nightsShown))
    let recentIDs: [NightID] = recent.map { $0.night.plan.id }
    try Dashboard.write(
      recent: recent, earlier: earlier.map { $0.night.plan.id },
      changed: recentIDs.filter { changed.contains($0) }, all: summaries.map(\.night), in: store)
  }

  private func isPublished(_ night: NightID) -> Bool {
    let directory = store.directory(of: night)
    return [SummaryFiles.markdown, "index.html"].allSatisfy { Paths.isFile("\(directory)/\($0)") }
  }

  /// Whether the summary's pages may link to a run of one of these nights.
  private static func refers(_ summary: NightSummary, to nights: Set<NightID>) -> Bool {
    if nights.isEmpty { return false }
    if nights.contains(summary.night.plan.id) { return true }
    return summary.findings.contains { finding in
      finding.sightings.contains { nights.contains($0.night) }
    }
  }

  /// Paths are relative to the store, because summaries are stored.
  private func warnings(after pruned: Pruning.Outcome) -> [String] {
    let unreadable: [String] = damage.values.flatMap { $0 }.sorted()
    var all = unreadable.map { "Left out of the history of findings: " + $0 }
    all += pruned.remaining.map { "Retention could not remove \($0); check its permissions" }
    var shown = all.prefix(Self.warningLimit).map { $0.replacing(store.path + "/", with: "") }
    if all.count > shown.count { shown.append("and \(all.count - shown.count) more") }
    return shown
  }
}
