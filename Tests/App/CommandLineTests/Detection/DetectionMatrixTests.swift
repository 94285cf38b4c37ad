import Harness
import Glibc
import TestNeeds
import Testing

/// Planted bugs, crossed with every exemption and every command, in the simulator.
@Suite(.needs(.processes)) struct DetectionMatrixTests {
  private static let isFull = getenv("STOAT_MATRIX") != nil

  /// The short form has the honest broker and the first bug of each row, and the commands in turn.
  /// It has a night only where a night has rules of its own, because each waits for its canary.
  private static var cells: [DetectionCell] {
    MatrixRow.all.enumerated().flatMap { index, row -> [DetectionCell] in
      let bugs: [String?] = [nil] + (isFull ? row.bugs : [row.bugs[0]])
      var commands = DetectionCell.Subcommand.allCases
      if !isFull {
        commands = row.name == "expectation" ? [.compare, .nightly] : [commands[index % 3]]
      }
      if row.acceptsLoss { commands = [.nightly] }
      return bugs.flatMap { bug in commands.map { DetectionCell(row: row, bug: bug, command: $0) } }
    }
  }

  @Test func noHarmPassesAndNoHonestRunFails() async throws {
    var results: [(cell: DetectionCell, outcome: DetectionCell.Outcome)] = []
    try await withThrowingTaskGroup(of: (DetectionCell, DetectionCell.Outcome).self) { group in
      for (index, cell) in Self.cells.enumerated() {
        if index >= (Self.isFull ? 4 : 2), let result = try await group.next() {
          results.append(result)
        }
        group.addTask { (cell, try await cell.run()) }
      }
      for try await result in group { results.append(result) }
    }
    let wrong = results.filter { !Self.isRight($0.outcome, for: $0.cell) }
    for (cell, outcome) in wrong {
      let harms = outcome.harms.map(\.rawValue)
      Issue.record("\(cell.name): exit code \(outcome.status), harm \(harms)\n\(outcome.output)")
    }
    for (cell, outcome) in results where cell.bug == nil || cell.bug == cell.row.bugs[0] {
      #expect(outcome.harms.isEmpty == (cell.bug == nil), "\(cell.name): the row tests nothing")
    }
    for row in MatrixRow.all {
      guard let exemption = row.applies else { continue }
      #expect(
        results.contains {
          $0.cell.row.name == row.name && $0.outcome.exemptions.contains(exemption)
        }, "\(row.name) never applied")
    }
    let harmed = results.filter { !$0.outcome.harms.isEmpty }
    let unknown = harmed.count { $0.outcome.status == 2 }
    print(
      "\(results.count) cells, \(harmed.count) with harm (\(unknown) unknown), \(wrong.count) wrong"
    )
  }

  private static func isRight(_ outcome: DetectionCell.Outcome, for cell: DetectionCell) -> Bool {
    guard (0...2).contains(outcome.status) else { return false }
    if cell.bug == nil {
      return outcome.status == 0 || (outcome.status == 2 && !cell.row.isConclusive)
    }
    if outcome.harms.isEmpty || outcome.status != 0 { return true }
    // A met --expect decides the exit code of compare, which must name what it leaves uncovered.
    let text = outcome.output.split(whereSeparator: \.isWhitespace).joined(separator: " ")
    guard cell.command == .compare,
      let list = text.firstMatch(of: #/Not covered by the expectation: ([^.]*)/#)?.output.1
    else { return false }
    return list.split(separator: ";").contains { !$0.hasSuffix("(a documented loss)") }
  }
}
