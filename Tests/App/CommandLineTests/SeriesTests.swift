import Foundation
import Hosts
import TestNeeds
import TestSupport
import Testing

/// Several runs in one command, and an earlier run once more.
@Suite(.needs(.processes, gate: .extended), .serialized) struct SeriesTests {
  private let scratch: ScratchDirectory
  /// A valid run needs 100 confirms per queue, which this rate gives in one second.
  private let system = [
    "--system", "embedded", "--nodes", "1", "--quiet", "--set", "publish-interval-ns=10000000",
  ]

  init() throws { scratch = try ScratchDirectory() }

  private var runs: [String] {
    get throws {
      try FileManager.default.contentsOfDirectory(atPath: scratch.file("runs")).sorted()
        .filter { $0 != "latest" }
    }
  }

  @Test func seedsRunOneAfterTheOtherAndARunAgain() async throws {
    let output = ["--runs-directory", scratch.file("runs")]
    let series = try await StoatProgram.run(
      ["compare", "--schedule", "none", "--load", "2s", "--seeds", "4..5", "--no-control"] + system
        + output, timeout: .seconds(180))
    #expect(series.ending == .exited(0), "\(series.output)\(series.errors)")
    #expect(series.output.contains("run 2 of 2: none, seed 5: valid"), "\(series.output)")
    #expect(series.output.contains("| seed |"), "\(series.output)")
    #expect(series.output.ranges(of: "does not apply").count == 1, "\(series.output)")
    let files = try runs
    let directories = files.filter { !$0.hasSuffix(".html") }
    #expect(directories.count == 2 && files.count == 3, "\(files)")

    // Each run names the command that does it alone.
    let results = try #require(
      LocalHost().readText(scratch.file("runs/\(directories[0])/results.json")))
    let command = try #require(results.firstRange(of: "--scenario none --seed 4"))
    #expect(!results[command.upperBound...].hasPrefix("."), "one seed, no range")
    #expect(!results.contains("--seeds"))

    let again = try await StoatProgram.run(
      ["replay", scratch.file("runs/\(directories[0])"), "--quiet"] + output,
      timeout: .seconds(180))
    #expect(again.ending == .exited(0), "\(again.output)\(again.errors)")
    #expect(again.output.contains("Originally valid, now valid."), "\(again.output)")
    #expect(try runs.count == 4)

    // The link names the replay, which a report of the directory counts once.
    let checked = try await StoatProgram.run(["check", scratch.file("runs/latest")])
    #expect(checked.ending == .exited(0), "\(checked.output)\(checked.errors)")
    #expect(checked.output.count(where: \.isNewline) <= 35, "\(checked.output)")
    let all = try await StoatProgram.run(["report", scratch.file("runs")])
    #expect(all.output.ranges(of: "Verdict: valid").count == 3, "\(all.output)")
  }

  @Test func noRunBeginsOnceTheBudgetIsSpent() async throws {
    let series = try await StoatProgram.run(
      ["compare", "--schedule", "none", "--load", "2s", "--seeds", "1..3", "--no-control"] + system
        + ["--budget", "1s", "--runs-directory", scratch.file("runs")], timeout: .seconds(180))
    #expect(series.ending == .exited(0), "\(series.output)\(series.errors)")
    #expect(series.output.contains("budget is spent: 1 of 3 runs were started"))
    let table = try await StoatProgram.run(["report", scratch.file("runs"), "--format", "table"])
    for text in [series.output, table.output] {
      #expect(text.contains("| none | 2..3 | not started | the time budget"), "\(text)")
    }
  }

  @Test(
    arguments: [
      (["--seeds", "5..4"], "--seeds"), (["--seeds", "1,1"], "--seeds"),
      (["--repeat", "0"], "--repeat takes 1 to 1000"),
      (["--one-cluster"], "--one-cluster requires a RabbitMQ"),
    ])
  func whatIsNoSeriesIsRefused(options: [String], reason: String) async throws {
    let run = try await StoatProgram.run(
      ["compare", "--system", "embedded"] + options)
    #expect(run.ending == .exited(64) && run.errors.contains(reason), "\(run.errors)")
  }
}
