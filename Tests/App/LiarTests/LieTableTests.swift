import Harness
import Liar
import TestSupport
import Testing

/// docs/adversary.md tells of every lie what finds it, and where it is told.
@Suite struct LieTableTests {
  /// The cells of each row whose first cell is a name in backticks.
  private static func rows(_ text: String) -> [[String]] {
    text.split(separator: "\n").filter { $0.hasPrefix("| `") }.map { line in
      line.split(separator: "|").map { $0.drop { $0 == " " } }.map { cell in
        String(cell.reversed().drop { $0 == " " }.reversed())
      }
    }
  }

  @Test func theTableIsTrue() throws {
    let page = try ProjectFiles.text("docs/adversary.md")
    let rows = Self.rows(page)
    #expect(rows.map { $0[0] } == Lie.allCases.map { "`\($0.rawValue)`" })
    for (row, lie) in zip(rows, Lie.allCases) {
      try #require(row.count == 5, "\(row)")
      #expect(!row[1].isEmpty && row[2] == lie.guarantee.rawValue, "\(lie)")
      #expect(row[3] == (LyingBrokerTests.attached.contains(lie) ? "CI" : "soak"), "\(lie)")
      #expect(row[4] == (LyingBrokerTests.own.contains(lie) ? "CI" : "soak"), "\(lie)")
    }
  }
}
