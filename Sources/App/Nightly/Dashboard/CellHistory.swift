import Operations

/// One configuration over the nights of the index.
struct CellHistory {
  /// As the most recent night that has it describes it.
  private(set) var cell: Cell
  /// One per night, oldest first; nil if the night's matrix lacked the cell.
  private(set) var tallies: [NightSummary.CellTally?]
  /// The outcomes of its finished runs, per night.
  private(set) var outcomes: [[RunOutcome]]
  private(set) var terms: FilterTerms

  private init(_ cell: Cell, nights: Int) {
    self.cell = cell
    tallies = Array(repeating: nil, count: nights)
    outcomes = Array(repeating: [], count: nights)
    terms = FilterTerms(text: cell.searchTerms, statuses: [])
  }

  /// The cells of the last night in its order, then those that only earlier nights had.
  static func all(in nights: [NightSummary]) -> [CellHistory] {
    var histories: [CellHistory] = []
    var rows: [CellID: Int] = [:]
    for column in nights.indices.reversed() {
      for tally in nights[column].cells {
        let row = rows[tally.cell.id] ?? histories.count
        if row == histories.count {
          rows[tally.cell.id] = row
          histories.append(CellHistory(tally.cell, nights: nights.count))
        }
        histories[row].tallies[column] = tally
      }
      for record in nights[column].night.records where record.run.purpose != .canary {
        guard let row = rows[record.run.cell], let outcome = record.outcome else { continue }
        histories[row].add(outcome, toNight: column)
      }
    }
    // A night labels its cells by what differs within it, so those of different nights may collide.
    for twins in Dictionary(grouping: histories.indices, by: { histories[$0].cell.label }).values
    where twins.count > 1 {
      let labels = CellLabels.labels(of: histories.map(\.cell))
      for row in twins { histories[row].cell.label = labels[row] }
    }
    for tally in nights.last?.cells ?? [] {
      guard let row = rows[tally.cell.id] else { continue }
      histories[row].terms.statuses.append(tally.state.rawValue)
    }
    for finding in nights.last?.findings ?? [] {
      guard let row = rows[finding.cell.id] else { continue }
      histories[row].terms.statuses.append(finding.status.rawValue)
    }
    return histories
  }

  private mutating func add(_ outcome: RunOutcome, toNight column: Int) {
    outcomes[column].append(outcome)
    for figures in outcome.figures where !terms.types.contains(figures.queueType) {
      terms.types.append(figures.queueType)
    }
  }
}
