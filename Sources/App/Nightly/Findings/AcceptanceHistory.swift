import Judging

/// Relates a nightly file to the earlier nights of its store: which cells it continues, and which
/// findings its `accepted` entries were written for.
struct AcceptanceHistory {
  /// By the entries of the nights so far, without their reasons and dates.
  private var origins: [AcceptedFinding: AcceptedFinding.Origin] = [:]
  /// The cells with remote hosts, the most recent last.
  private var cells: [Cell] = []

  /// `open` are the findings that were open before the night.
  mutating func add(_ plan: NightPlan, after open: @autoclosure () -> [TrackedFinding]) {
    var current: [AcceptedFinding: AcceptedFinding.Origin] = [:]
    for entry in plan.accepted where entry.cause == nil {
      current[entry.pattern] = origin(of: entry, among: open)
    }
    origins = current
    let remote = plan.cells.filter(\.hasHosts)
    cells = cells.filter { earlier in !remote.contains { $0.id == earlier.id } } + remote
  }

  /// The entries with their origins.
  func resolve(_ entries: [AcceptedFinding], among open: [TrackedFinding]) -> [AcceptedFinding] {
    entries.map { entry in
      var resolved = entry
      if entry.cause == nil { resolved.origin = origin(of: entry) { open } }
      return resolved
    }
  }

  /// The cells with their first IDs. An earlier release's cell is recognised by its options.
  func resolve(_ planned: [Cell]) -> [Cell] {
    planned.map { cell in
      guard cell.stableID != nil else { return cell }
      let isAlone = planned.count { $0.hasHosts && $0.isLike(cell) } == 1
      let alike = cells.last { $0.settings == cell.settings || isAlone && $0.isLike(cell) }
      let earlier = cells.last(where: cell.continues) ?? (alike?.stableID == nil ? alike : nil)
      var resolved = cell
      resolved.firstID = earlier?.firstID ?? earlier?.id
      return resolved
    }
  }

  /// An entry was written for the first findings that it matched.
  private func origin(of entry: AcceptedFinding, among open: () -> [TrackedFinding])
    -> AcceptedFinding.Origin
  {
    // Release 0.4.0 advised entries with these reasons.
    if ["Documented behaviour", "Known bug"].contains(entry.reason) {
      return AcceptedFinding.Origin(hasExplained: true)
    }
    let stored = [entry.origin, origins[entry.pattern]].compactMap(\.self)
    if let known = stored.first(where: { $0 != AcceptedFinding.Origin() }) { return known }
    var origin = AcceptedFinding.Origin()
    for finding in open() where entry.matches(finding) {
      guard let kind = finding.explanation?.kind else { continue }
      if kind != .unexplained {
        origin.hasExplained = true
      } else if origins[entry.pattern] == nil || finding.acceptance != nil {
        // One that the entry was too narrow for must not widen it by recurring.
        origin.unexplained.append(finding.id)
      }
    }
    return origin
  }
}

extension AcceptedFinding {
  fileprivate var pattern: AcceptedFinding {
    var bare = self
    (bare.reason, bare.expires, bare.origin) = ("", nil, nil)
    return bare
  }
}

extension Cell {
  fileprivate var hasHosts: Bool { settings.contains(where: \.namesHosts) }

  /// Whether they differ at most in their hosts.
  fileprivate func isLike(_ other: Cell) -> Bool {
    Set(settings).symmetricDifference(other.settings).allSatisfy(\.namesHosts)
  }
}
