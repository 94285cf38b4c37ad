import CanonicalJSON
import Hosts
import TestNeeds
import TestSupport
import Testing

/// Runs of release 8cb222e7 that lost messages and were reported without a loss.
@Suite(.needs(.processes)) struct CorrectedRunsTests {
  private static let corrected = "verdict was recorded as valid and is now invalid"

  @Test(arguments: [
    ("signed", corrected, 403), ("routed", corrected, 11), ("letters", corrected, 300),
    ("churn", "expectation.met was recorded as true and is now false", 19),
  ])
  func itVerifiesWithBothAnswers(fixture: String, change: String, lost: Int64) async throws {
    let bundle = "\(ProjectFiles.root)/Tests/Fixtures/8cb222e7/\(fixture).tar.gz"
    let scratch = try ScratchDirectory()
    defer { withExtendedLifetime(scratch) {} }
    let verified = try await StoatProgram.run(
      ["verify", bundle], in: scratch.path, timeout: .seconds(180))
    #expect(verified.ending == .exited(0), "\(verified.output)")
    #expect(verified.output.contains(change), "\(verified.output)")

    let checked = try await StoatProgram.run(
      ["check", "--json", "--checker", "ledger", bundle], in: scratch.path, timeout: .seconds(180))
    #expect(checked.ending == .exited(1), "\(checked.output)\(checked.errors)")
    #expect(try JSONValue(parsing: checked.output)["counts"]?["lost"] == .integer(lost))
  }
}
