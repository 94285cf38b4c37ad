/// Every run that a night intends to make. It is stored before the first run and decides what a
/// resumed night still has to do.
package struct NightPlan: Hashable, Sendable {
  package var id: NightID
  /// Unix seconds. Nights are ordered by this, then by their IDs.
  package var started: Int
  /// Covers the cells and seed settings. Only a night with the same digest is resumed or merged.
  package var digest: String
  /// Without the canary.
  package var cells: [Cell]
  /// In order of priority: the canary, retests, then one round of all cells after another.
  package var runs: [PlannedRun]
  package var accepted: [AcceptedFinding] = []
  /// No run starts after a process has worked this long, summed over its resumptions.
  package var budget: Duration?
  /// Whether the file leaves the number of rounds to the budget. `runs` then lists the first round,
  /// and the runner appends further rounds as it reaches them.
  package var isOpenEnded = false
  package var retention = Retention()

  package init(id: NightID, started: Int, digest: String, cells: [Cell], runs: [PlannedRun]) {
    self.id = id
    self.started = started
    self.digest = digest
    self.cells = cells
    self.runs = runs
  }
}

/// One run of a night.
package struct PlannedRun: Hashable, Sendable {
  /// Why the run is in the plan.
  package enum Purpose: String, CaseIterable, Sendable {
    /// A run with a planted bug, which has to be detected.
    case canary
    /// A seed that failed in an earlier night.
    case retest
    /// A seed of this night.
    case fresh
  }

  package var cell: CellID
  package var seed: UInt64
  package var purpose: Purpose
  /// Counts the fresh seeds of a cell from 0; 0 for the other purposes.
  package var round: Int

  package init(cell: CellID, seed: UInt64, purpose: Purpose, round: Int = 0) {
    self.cell = cell
    self.seed = seed
    self.purpose = purpose
    self.round = round
  }

  /// Unique within a night, and safe as a file name.
  package var key: String { "\(cell)-\(seed)" }
}

/// Which run directories and bundles a store keeps. Run records are always kept.
package struct Retention: Hashable, Sendable {
  /// The number of most recent nights that keep all their run directories; nil for all nights.
  package var nights: Int?
  /// The same for the bundles in the store; nil for `nights`, and `Int.max` for all.
  package var bundles: Int?

  package init(nights: Int? = nil) {
    self.nights = nights
  }
}

/// One of several processes that divide a night.
package struct Shard: Hashable, Sendable, CustomStringConvertible {
  /// From 1 to `count`.
  package var index: Int
  package var count: Int

  package init(index: Int, count: Int) {
    precondition(count >= 1 && (1...count).contains(index), "a shard is one of its count")
    self.index = index
    self.count = count
  }

  package var description: String { "\(index)/\(count)" }
}
