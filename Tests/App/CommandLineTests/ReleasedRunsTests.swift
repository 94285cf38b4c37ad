import CanonicalJSON
import Hosts
import TestNeeds
import TestSupport
import Testing

/// The runs that releases stored under Tests/Fixtures open with the figures that they recorded.
@Suite(.needs(.processes)) struct ReleasedRunsTests {
  private let fixtures = ProjectFiles.root + "/Tests/Fixtures/"

  @Test(arguments: [
    ("b15e2c6/rabbitmq-loss", "invalid", [608, 566, 42]),
    ("4bac84a/rabbitmq-loss", "invalid", [608, 568, 40]),
    ("4bac84a/embedded", "valid", [688, 688, 0]),
  ])
  func theHistoryGivesTheRecordedCounts(run: String, verdict: String, counts: [Int]) async throws {
    let checked = try await StoatProgram.run(["check", "--json", fixtures + run])
    #expect(checked.ending == .exited(verdict == "valid" ? 0 : 1), "\(checked.errors)")
    // The lines of a control run come first.
    let ledger = try #require(
      try checked.output.split(separator: "\n").map { try JSONValue(parsing: String($0)) }
        .last { $0["checker"] == "ledger" })
    #expect(ledger["verdict"] == .string(verdict))
    let found = ["confirmed", "delivered", "lost"].map { ledger["counts"]?[$0] }
    #expect(found == counts.map { .integer(Int64($0)) })

    let report = try await StoatProgram.run(["report", "--format", "json", fixtures + run])
    #expect(try JSONValue(parsing: report.output)["verdict"] == .string(verdict))
  }

  /// `queue-churn` delivered 269 steady messages, and 60 of churned queues.
  @Test(arguments: [("consumer-churn", 150), ("queue-churn", 329)])
  func aHistoryWithLaterEventsOpens(workload: String, confirmed: Int64) async throws {
    let history = fixtures + "history-2-additions/\(workload).stoat"
    let checked = try await StoatProgram.run(["check", "--json", history])
    #expect(checked.ending == .exited(0), "\(checked.errors)")
    let ledger = try checked.output.split(separator: "\n").map {
      try JSONValue(parsing: String($0))
    }
    .last { $0["checker"] == "ledger" }
    #expect(ledger?["counts"]?["delivered"] == .integer(confirmed))
  }

  @Test(arguments: ["4bac84a/rabbitmq-loss", "4bac84a/embedded", "42de577c/crash.tar.gz"])
  func aRunVerifies(run: String) async throws {
    let verified = try await StoatProgram.run(["verify", fixtures + run])
    #expect(verified.ending == .exited(0), "\(verified.output)\(verified.errors)")
  }

  /// The figures are those of the report.html that the release wrote.
  @Test(arguments: [
    ("4bac84a/rabbitmq-loss", ["304", "6.16 ms", "4.13 s", "6.64 s", "7.00 s"]),
    ("4bac84a/embedded", ["323", "1.51 ms", "2.06 ms", "6.42 ms", "116 ms"]),
  ])
  func theLatencyTableComesFromTheHistory(run: String, figures: [String]) async throws {
    let page = try await StoatProgram.run(["report", "--format", "html", fixtures + run]).output
    let table = try #require(page.firstMatch(of: #/(?s)<caption>Latency.*?</table>/#)).output
    #expect(figures.filter { !table.contains(">\($0)<") } == [], "\(table)")
  }

  @Test func theSignedBundleVerifies() async throws {
    let verified = try await StoatProgram.run([
      "verify", fixtures + "4bac84a/signed.tar.gz", "--signers", fixtures + "4bac84a/signers",
    ])
    #expect(verified.ending == .exited(0), "\(verified.output)\(verified.errors)")
    #expect(verified.output.contains("release-fixture"))
  }
}
