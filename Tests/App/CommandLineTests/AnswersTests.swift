import Foundation
import Hosts
import TestNeeds
import TestSupport
import Testing

/// Seed lists, unmet expectations, replays and reports of several runs, on the command line.
@Suite(.needs(.processes)) struct AnswersTests {
  private static let quick = [
    "--system", "embedded", "--nodes", "1", "--kinds", "quorum", "--no-control", "--quiet",
    "--load", "2s", "--set", "publish-interval-ns=10000000",
  ]

  private let scratch: ScratchDirectory

  init() throws { scratch = try ScratchDirectory() }

  private func copy(_ fixture: String, to name: String) throws {
    try FileManager.default.copyItem(
      atPath: ProjectFiles.root + "/Tests/Fixtures/" + fixture, toPath: scratch.file(name))
  }

  private func stoat(_ arguments: [String]) async throws -> CommandResult {
    try await StoatProgram.run(arguments, in: scratch.path, timeout: .seconds(180))
  }

  @Test(arguments: [("2", [1, 2]), ("3..4", [3, 4]), ("3-4", [3, 4]), ("9, 0x3", [9, 3])])
  func simulateTakesACountOrAList(text: String, seeds: [Int]) async throws {
    let run = try await stoat(
      ["simulate", "--schedule", "none", "--load", "2s", "--digest", "--seeds", text])
    let found = run.output.matches(of: /seed (\d+): [0-9a-f]{64}/).compactMap { Int($0.1) }
    #expect(found == seeds, "\(run.output)\(run.errors)")
    #expect(run.errors.contains("2 seeds"))
  }

  @Test(arguments: [
    ("compare", "1..1000000000", "at most 10000"), ("simulate", "10000001", "at most 10000000"),
    ("simulate", "0..18446744073709551615", "at most"), ("simulate", "0", "at least 1"),
    ("compare", "1..5,3", "seed 3"), ("compare", "9-2", "2..9"), ("simulate", "1..", "1..10"),
  ])
  func aRefusalOfSeedsSaysWhy(command: String, seeds: String, fact: String) async throws {
    let run = try await stoat([command, "--seeds", seeds])
    #expect(run.ending == .exited(64) && run.errors.contains(fact), "\(run.errors)")
  }

  @Test func anUnmetExpectationFailsAndAReplayKeepsThePlantedBug() async throws {
    let scenario = try scratch.write(
      "canary.yaml", "name: canary\nsummary: No fault.\nsteps: []\nexpect: quorum:lost>0\n")
    let run = try await stoat(
      ["compare", "--schedule", scenario, "--seeds", "10", "--plant-bug", "M4"] + Self.quick)
    #expect(run.ending == .exited(1), "\(run.output)\(run.errors)")
    #expect(run.errors.contains("1 seed: 10"))
    let name = try #require(LocalHost().directoryEntries(scratch.file("runs")).first)
    let results = try #require(LocalHost().readText(scratch.file("runs/\(name)/results.json")))
    #expect(results.contains("\"met\": false"))

    // Earlier releases wrote no spec.json.
    try FileManager.default.removeItem(atPath: scratch.file("runs/\(name)/spec.json"))
    let again = try await stoat(
      ["replay", "runs/\(name)", "-q", "--expect", "Verdict", "--runs-directory", "again"])
    #expect(again.ending == .exited(0), "\(again.output)\(again.errors)")
    let replay = try #require(LocalHost().directoryEntries(scratch.file("again")).first)
    let spec = try #require(LocalHost().readText(scratch.file("again/\(replay)/spec.json")))
    #expect(spec.contains("\"M4\""))
    let replayed = try #require(LocalHost().readText(scratch.file("again/\(replay)/results.json")))
    #expect(replayed.contains("replay runs/\(name) --expect Verdict\""))
  }

  @Test func anInterruptedSeriesAlternatesAndSaysWhatIsMissing() async throws {
    let other = try scratch.write("other.yaml", "name: other\nsummary: No fault.\nsteps: []\n")
    let (host, output) = (LocalHost(), scratch.file("output"))
    let process = try StoatProgram.start(
      ["compare", "--schedule", "none,\(other)", "--seeds", "1-50"] + Self.quick,
      in: scratch.path, output: output)
    let isSecond = await eventually(within: .seconds(120)) {
      host.directoryEntries(scratch.file("runs")).contains { $0.hasSuffix("-other-1") }
    }
    host.signal(process, SIGINT)
    #expect(try await host.awaitExit(process, timeout: .seconds(60)))
    let text = host.readText(output) ?? ""
    #expect(isSecond && text.contains("of 100 runs did not finish"), "\(text)")
    let junit = try await stoat(["report", "runs", "--format", "junit"])
    #expect(junit.output.contains("\"stoat.none.seed-1\""), "\(junit.errors)")
    #expect(junit.output.contains("other, seed 50: not started"))
  }

  @Test func theSeriesFixtureOfVersion1Opens() async throws {
    try copy("series-1.json", to: "first.series.json")
    try copy("4bac84a/embedded", to: "first")
    try copy("4bac84a/embedded", to: "third")
    try FileManager.default.removeItem(atPath: scratch.file("third/results.json"))
    for format in ["text", "markdown", "HTML", "table", "matrix", "junit"] {
      let run = try await stoat(["report", ".", "--format", format])
      #expect(run.ending == .exited(0), "\(run.errors)")
      for fact in ["n2 did not boot", "interrupted", "not started"] {
        #expect(run.output.contains(fact), "\(format): \(fact)")
      }
    }
    let junit = try await stoat(["report", ".", "--format", "junit"]).output
    #expect(junit.ranges(of: "<error ").count == 2)
  }

  @Test func aPageLinksToRunsAndBundles() async throws {
    try copy("4bac84a/rabbitmq-loss", to: "a loss")
    try copy("4bac84a/signed.tar.gz", to: "signed.tar.gz")
    let page = try await stoat(["report", scratch.path, "--format", "html"])
    #expect(page.output.contains("href=\"a%20loss/report.html\""), "\(page.errors)")
    #expect(page.output.contains("href=\"signed.tar.gz\""))
    let json = try await stoat(["report", "signed.tar.gz", "--format", "json"])
    #expect(json.output.contains("\"directory\": \"signed.tar.gz\""), "\(json.errors)")
  }
}
