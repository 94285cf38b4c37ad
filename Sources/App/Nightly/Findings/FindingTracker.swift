import Digests
import Harness
import Judging
import Operations

/// Follows findings from night to night. Adding a night takes time linear in its runs and in the
/// number of open findings.
package struct FindingTracker {
  /// The fewest clean runs that close a finding.
  static let closingRuns = 10
  /// A finding is dropped once its cell has been missing for this many nights and this many days.
  static let absenceLimit = 14
  private static let sightingLimit = 10

  private struct Key: Hashable {
    var cell: CellID
    var signature: FindingSignature
  }

  private struct Entry {
    var finding: TrackedFinding
    /// Whether the expectation allowed it in every run of the last night that showed it.
    var isExpected = false
    /// The start of the last night that had its cell, and the number of nights since.
    var lastPlanned: Int
    var nightsAbsent = 0
  }

  private var entries: [Key: Entry] = [:]
  private(set) var acceptances = AcceptanceHistory()

  /// The open findings after the last night added, in the order of its summary.
  package var open: [TrackedFinding] { Self.ordered(entries.values.map(\.finding)) }

  /// Nights have to be added oldest first.
  package mutating func add(_ night: Night) -> NightSummary {
    let plan = night.plan
    adoptFormerCells(of: plan)
    let earlier = entries.values
    acceptances.add(plan, after: Self.ordered(earlier.map(\.finding)))
    let runs = night.countedRuns
    let finished = runs.compactMap(\.record).filter {
      $0.state == .finished && $0.run.purpose != .canary
    }
    let records = Dictionary(grouping: finished, by: \.run.cell)
    var cells: [CellID: Cell] = [:]
    for cell in plan.cells { cells[cell.id] = cell }

    for record in finished {
      guard let cell = cells[record.run.cell] else { continue }
      for found in record.outcome?.findings ?? [] {
        let key = Key(cell: cell.id, signature: found.signature)
        if entries[key] == nil { entries[key] = Self.entry(found.signature, of: cell, in: plan) }
      }
    }

    var findings: [TrackedFinding] = []
    var remaining: [Key: Entry] = [:]
    for (key, earlier) in entries {
      var entry = earlier
      Self.count(records[key.cell] ?? [], of: plan.id, in: &entry)
      Self.age(&entry, cell: cells[key.cell], in: plan)
      Self.accept(&entry, by: plan)
      findings.append(entry.finding)
      if entry.finding.isOpen { remaining[key] = entry }
    }
    entries = remaining
    var summary = NightSummary(of: night, runs: runs, findings: Self.ordered(findings))
    summary.comparison = NightComparison(of: night)
    return summary
  }

  private mutating func adoptFormerCells(of plan: NightPlan) {
    for cell in plan.cells where cell.stableID != nil {
      for (key, var entry) in entries where cell.continues(entry.finding.cell) {
        entry.finding.cell = cell
        entry.finding.id = key.signature.findingID(in: cell.stableID ?? cell.id)
        entries[key] = nil
        entries[Key(cell: cell.id, signature: key.signature)] = entry
      }
    }
  }

  private static func entry(
    _ signature: FindingSignature, of cell: Cell, in plan: NightPlan
  ) -> Entry {
    let finding = TrackedFinding(
      id: signature.findingID(in: cell.stableID ?? cell.id), cell: cell, signature: signature,
      status: .new, detail: "", failures: 0, runs: 0, runsSinceLastSeen: 0, isSeenTonight: false,
      firstSeen: plan.id, sightings: [], acceptance: nil, expiredAcceptance: nil, isOpen: true)
    return Entry(finding: finding, lastPlanned: plan.started)
  }

  /// Counts a night's finished runs of the finding's cell, and decides its status.
  private static func count(_ records: [RunRecord], of night: NightID, in entry: inout Entry) {
    var finding = entry.finding
    let signature = finding.signature
    var seen: [(record: RunRecord, found: RunFinding)] = []
    var clean = 0
    for record in records {
      guard let outcome = record.outcome else { continue }
      if var found = outcome.findings.first(where: { $0.signature == signature }) {
        found.isExpected = outcome.isExcused(found)
        seen.append((record: record, found: found))
      } else if outcome.inconclusive == nil, outcome.held.contains(signature.withoutCrashSite),
        outcome.hasControl || !signature.isControl
      {
        clean += 1
      }
    }
    // Summaries link to the last sighting, which should be one that fails the night, and is the
    // least explained: a documented loss in one run must not hide a new one in another.
    seen = [FindingExplanation.Kind?.none, .documented, .knownBug, .unexplained].flatMap { kind in
      [false, true].flatMap { hasLead in
        seen.filter {
          let explanation = $0.record.outcome?.explanation(of: signature)
          return explanation?.kind == kind && (explanation?.lead != nil) == hasLead
        }
      }
    }
    seen = seen.filter { $0.found.isExpected } + seen.filter { !$0.found.isExpected }
    let isNew = finding.failures == 0
    let wasExplained = finding.explanation.map { $0.kind != .unexplained } ?? false
    finding.failures += seen.count
    finding.runs += seen.count + clean
    finding.isSeenTonight = !seen.isEmpty
    if let last = seen.last {
      let sightings = seen.map { TrackedFinding.Sighting(night: night, record: $0.record) }
      finding.sightings = Array((finding.sightings + sightings).suffix(sightingLimit))
      finding.detail = last.found.detail
      finding.runsSinceLastSeen = 0
      finding.status = finding.failures == finding.runs ? .stillFailing : .intermittent
      if isNew || wasExplained && finding.explanation?.kind == .unexplained {
        finding.status = .new
      }
      entry.isExpected = last.found.isExpected
    } else {
      finding.runsSinceLastSeen += clean
      finding.status = clean > 0 ? .notSeenAgain : .notRetested
      finding.isOpen = finding.runsSinceLastSeen < finding.runsToClose
    }
    entry.finding = finding
  }

  /// Drops a finding whose cell has left the matrix; `cell` is nil if the plan does not have it.
  private static func age(_ entry: inout Entry, cell: Cell?, in plan: NightPlan) {
    if let cell {
      entry.finding.cell = cell
      entry.lastPlanned = plan.started
      entry.nightsAbsent = 0
      return
    }
    entry.nightsAbsent += 1
    let days = (plan.started - entry.lastPlanned) / 86_400
    if min(entry.nightsAbsent, days) >= absenceLimit { entry.finding.isOpen = false }
  }

  private static func accept(_ entry: inout Entry, by plan: NightPlan) {
    let finding = entry.finding
    let current = plan.accepted.filter { !$0.isExpired(in: plan) }
    let matching = plan.accepted.filter { $0.covers(finding, with: current + [$0]) }
    var reason = matching.first { !$0.isExpired(in: plan) }?.reason
    if reason == nil, entry.isExpected {
      reason = "its scenario or \"expect\" allows it; with the option \"expect: verdict\", it fails"
    }
    entry.finding.acceptance = reason
    entry.finding.exceedsAcceptance =
      matching.isEmpty && plan.accepted.contains { $0.bug == nil && $0.matches(finding) }
    entry.finding.expiredAcceptance = reason == nil ? matching.compactMap(\.expires).max() : nil
  }

  private static func ordered(_ findings: [TrackedFinding]) -> [TrackedFinding] {
    func rank(_ finding: TrackedFinding) -> (Int, Int, String, String, String) {
      let status = TrackedFinding.Status.allCases.firstIndex(of: finding.status) ?? 0
      let acceptance = finding.acceptance == nil ? 0 : 1
      return (acceptance, status, finding.cell.label, finding.signature.text, finding.id)
    }
    return findings.map { (rank($0), $0) }.sorted { $0.0 < $1.0 }.map { $0.1 }
  }
}

extension FindingSignature {
  fileprivate func findingID(in cell: CellID) -> String {
    let parts =
      [cell.description, queueType?.rawValue ?? "", guarantee, crashSite ?? ""]
      + (isControl ? ["control"] : [])
    return String(
      SHA256Digest.of([UInt8](parts.joined(separator: "\n").utf8)).description.prefix(8))
  }
}

extension TrackedFinding {
  /// Its ID, and those that earlier releases printed for it.
  var allIDs: [String] {
    [id] + [cell.id, cell.firstID].compactMap { $0.map(signature.findingID) }
  }

  /// The clean runs that close the finding. One that showed in k of n runs survives 3n/k further
  /// runs unseen with a probability below 5 %.
  var runsToClose: Int {
    let shown = max(1, failures)
    let tried = runs - runsSinceLastSeen
    return max(FindingTracker.closingRuns, (3 * tried + shown - 1) / shown)
  }

  /// Whether it makes the night exit with 1.
  var failsNight: Bool { isSeenTonight && acceptance == nil }
}
