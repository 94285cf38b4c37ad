import Harness

/// What happened at the same time as what: a bar for each operation from its invocation to its
/// return, in lanes, over columns that stand for instants in their order.
///
/// The columns are equally far apart, however long the time between them: what counts is what came
/// before what. One model serves the terminal and SVG.
package struct IntervalDiagram: Hashable, Sendable {
  /// The most rows; of more the least telling ones are left out, and that is said.
  package static let maximumRows = 30

  /// How much a row matters.
  enum Weight: Int, Hashable, Sendable, Comparable {
    case context
    case other
    /// The violation is about it.
    case key
    /// It is what cannot be.
    case wrong

    static func < (lhs: Weight, rhs: Weight) -> Bool { lhs.rawValue < rhs.rawValue }
  }

  /// What a bar stands for.
  enum Kind: Hashable, Sendable {
    /// An operation from its invocation to its return.
    case operation
    /// An operation of which nobody knows when it took effect, or whether it did.
    case doubt
    /// A message from its receipt until somebody was done with it.
    case hold
    case fault
    /// Something that was seen at an instant.
    case moment
    /// That a queue was proved empty at an instant, which the whole diagram shows.
    case proof
  }

  /// How a bar ends.
  enum End: Hashable, Sendable {
    case plain
    /// The message was acknowledged, given back, thrown away, lost with its session.
    case acked, returned, discarded, lost
    /// It has no end in the history.
    case open
    /// It ends behind what is shown.
    case later

    /// Whether nothing ends it in the diagram.
    var isOpen: Bool { self == .open || self == .later }
  }

  /// One bar with its name.
  struct Row: Hashable, Sendable {
    /// What was done: `publish 0.3`.
    var label: String
    /// What came of it: `confirmed`.
    var result: String
    var kind: Kind
    var weight: Weight
    /// The column where it begins.
    var from: Int
    /// The column where it ends; where it has no end, the last one.
    var to: Int
    var end: End
    /// The columns where the same was seen again.
    var again: [Int] = []

    /// Both in one.
    var text: String { result.isEmpty ? label : "\(label) → \(result)" }
  }

  /// What one client did, or what happened to the brokers.
  struct Lane: Hashable, Sendable {
    var label: String
    var rows: [Row]
  }

  /// What is wrong, in a few words: `linearizable-fifo violated`.
  package var title: String
  /// What ought to be, as a sentence.
  package var meaning: String
  /// What was found.
  package var finding: String
  /// How far it can be trusted, and what is left out.
  package var notes: [String]
  var lanes: [Lane]
  /// What each column stands for: a time, or a line of a file.
  var columns: [String]
  /// What the labels of columns are: `time`.
  var axis: String
  /// How many rows were left out.
  package var omittedRows: Int

  /// The columns that the whole diagram shows.
  var cuts: [Int] {
    lanes.flatMap(\.rows).filter { $0.kind == .proof }.map(\.from)
  }

  /// The diagram with at most `count` rows: the weightiest, then faults, then the latest.
  func keeping(_ count: Int) -> IntervalDiagram {
    let rows = lanes.flatMap(\.rows)
    let ranks = rows.map { row -> Int in
      row.weight >= .key ? row.weight.rawValue + 1 : row.kind == .fault ? 2 : row.weight.rawValue
    }
    let order = rows.indices.sorted { (first: Int, second: Int) -> Bool in
      (ranks[second], rows[second].from, first) < (ranks[first], rows[first].from, second)
    }
    let kept = Set(order.prefix(count))
    var diagram = self
    diagram.lanes = []
    diagram.omittedRows += rows.count - kept.count
    var start = 0
    for lane in lanes {
      let own = lane.rows.indices.filter { kept.contains(start + $0) }.map { lane.rows[$0] }
      if !own.isEmpty { diagram.lanes.append(Lane(label: lane.label, rows: own)) }
      start += lane.rows.count
    }
    return diagram
  }

  /// What began and ended, in the order of the columns.
  var events: [(column: Int, text: String)] {
    var events: [(column: Int, text: String)] = []
    for lane in lanes {
      for row in lane.rows {
        let ends = row.end == .plain && !row.result.isEmpty
        events.append((row.from, "\(lane.label) began \(row.label)"))
        if ends { events.append((row.to, "\(lane.label) ended \(row.text)")) }
      }
    }
    let order = events.indices.sorted { (events[$0].column, $0) < (events[$1].column, $1) }
    return order.map { events[$0] }
  }

  /// What the signs mean of those that occur.
  var legend: [(sign: Sign, words: String)] {
    let rows = lanes.flatMap(\.rows)
    return Sign.allCases.filter { rows.contains(where: $0.meaning.isUsed) }
      .map { ($0, $0.meaning.words) }
  }

  /// A sign of which the legend says what it means.
  enum Sign: CaseIterable, Hashable, Sendable {
    case wrong, key, operation, doubt, hold, acked, returned, discarded, lost, open, later, fault
    case proof, moment

    fileprivate var meaning: (words: String, isUsed: (Row) -> Bool) {
      switch self {
      case .wrong: ("the violation", { $0.weight == .wrong })
      case .key: ("conflicts with it", { $0.weight == .key })
      case .operation: ("operation, from invocation to return", { $0.kind == .operation })
      case .doubt: ("indeterminate: may take effect later or never", { $0.kind == .doubt })
      case .hold: ("unacked since delivery", { $0.kind == .hold })
      case .acked: ("acknowledged", { $0.end == .acked })
      case .returned: ("requeued", { $0.end == .returned })
      case .discarded: ("rejected", { $0.end == .discarded })
      case .lost: ("session lost", { $0.end == .lost })
      case .open: ("no end in the history", { $0.end == .open && $0.kind != .doubt })
      case .later: ("returns after the last step", { $0.end == .later })
      case .fault: ("fault", { $0.kind == .fault })
      case .proof: ("queue confirmed empty", { $0.kind == .proof })
      case .moment: ("observed event", { $0.kind == .moment })
      }
    }
  }
}
