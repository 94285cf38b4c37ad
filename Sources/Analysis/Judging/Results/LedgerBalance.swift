import Harness
import Operations

/// Whether the ledger's totals of a queue add up, shown with the figures, so that a reader can add
/// them herself.
package struct LedgerBalance {
  /// One equation.
  package struct Line: Hashable {
    /// What is equal: `attempts = refused + returned + …`.
    package var rule: String
    /// The same in figures; empty if one of them is missing.
    package var figures: String
    /// Whether it holds; nil if a figure is missing.
    package var holds: Bool?
  }

  private static let rules: [(total: MeasureName, parts: [MeasureName])] = [
    (.attempts, [.refused, .returned, .delivered, .recovered, .vanished, .lost, .undrained]),
    (.attempts, [.refused, .returned, .confirmed, .doubtful]),
    (.firstDeliveries, [.delivered, .recovered, .failedYetDelivered]),
  ]
  /// Outcomes that only some queues have.
  private static let optionalFates: [MeasureName] = [
    .deadLettered, .droppedByPolicy, .lostByClientChoice,
  ]

  private let queue: QueueResult

  /// The balance of a queue's figures.
  package init(_ queue: QueueResult) {
    self.queue = queue
  }

  /// The equations of the ledger that can be checked with the figures of a result.
  package var lines: [Line] {
    let isMoved = [MeasureName.deadLettersIn, .deadLettersOut].contains {
      (queue.count($0) ?? 0) > 0
    }
    return Self.rules.compactMap { rule in
      // Dead letters are first received elsewhere than they were published.
      if rule.total == .firstDeliveries, isMoved { return nil }
      var optional: [MeasureName] = rule.parts.contains(.lost) ? Self.optionalFates : []
      if rule.total == .firstDeliveries { optional = [.droppedAfterDelivery] }
      return line((rule.total, rule.parts + optional.filter { queue.count($0) != nil }))
    }
  }

  /// The ledger's own figure `lost` is only one kind of loss.
  private static func label(_ name: MeasureName) -> String {
    let kind = MeasureCatalogue.lossKinds.first { $0.key == .whole(name) }
    return (kind ?? MeasureCatalogue.measure(name)).label
  }

  private func line(_ rule: (total: MeasureName, parts: [MeasureName])) -> Line {
    let words = Self.label(rule.total) + " = " + rule.parts.map(Self.label).joined(separator: " + ")
    let parts = rule.parts.compactMap { queue.count($0) }
    guard let total = queue.count(rule.total), parts.count == rule.parts.count else {
      return Line(rule: words, figures: "", holds: nil)
    }
    let sum = parts.reduce(0, &+)
    let figures =
      "\(Readable.count(total)) \(sum == total ? "=" : "≠") "
      + parts.map(Readable.count).joined(separator: " + ")
    return Line(rule: words, figures: figures, holds: sum == total)
  }
}
