import Harness
import Liar
import TestNeeds
import TestSupport
import Testing

/// docs/data/broker-lies.csv lists each lie, the guarantee that catches it, and where it runs.
@Suite(.needs(.rabbitMQ)) struct LieTableTests {
  /// The cells of each row below the header. No cell contains a comma.
  private static func rows(_ text: String) -> [[String]] {
    text.split(separator: "\n").dropFirst().map { line in
      line.split(separator: ",").map { cell in
        String(cell)
      }
    }
  }

  @Test func theTableIsTrue() throws {
    let page = try ProjectFiles.text("docs/data/broker-lies.csv")
    let rows = Self.rows(page)
    #expect(rows.map { $0[0] } == Lie.ofQueues.map { $0.rawValue })
    for (row, lie) in zip(rows, Lie.ofQueues) {
      try #require(row.count == 5, "\(row)")
      #expect(!row[1].isEmpty && row[2] == lie.guarantee.rawValue, "\(lie)")
      #expect(row[3] == (LyingBrokerTests.attached.contains(lie) ? "CI" : "soak"), "\(lie)")
      #expect(row[4] == (LyingBrokerTests.own.contains(lie) ? "CI" : "soak"), "\(lie)")
    }
  }
}
