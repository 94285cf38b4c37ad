import CanonicalJSON
import Hosts
import TestNeeds
import TestSupport
import Testing

/// `stoat explore` on the simulator, alone and in a night.
@Suite(.needs(.processes, gate: .extended)) struct ExploreTests {
  private let scratch: ScratchDirectory

  init() throws {
    scratch = try ScratchDirectory()
  }

  @Test(arguments: [
    "--runs 0", "--jobs 0", "--budget 0s", "--plant-bug M0", "--nodes 10",
    "--json --shrink", "--rabbitmq-conf /dev/stdin",
  ])
  func badOptionsAreRefused(options: String) async throws {
    let words = options.split(separator: " ").map(String.init)
    let result = try await StoatProgram.run(
      ["explore", "--system", "simulated"] + words, in: scratch.path)
    #expect(result.ending == .exited(64), "\(result.errors)")
    #expect(LocalHost().directoryEntries(scratch.path).isEmpty)
  }

  @Test func aCorrectBrokerHasNoFindings() async throws {
    let result = try await StoatProgram.run(
      ["explore", "--system", "simulated", "--runs", "5", "--json"], in: scratch.path)
    #expect(result.ending == .exited(0), "\(result.errors)")
    let summary = try JSONReader(JSONValue(parsing: result.output), path: "summary")
    #expect(summary.value["runs"] == JSONValue.integer(5))
    #expect(try summary.array("findings").isEmpty)
  }

  @Test func aNightTracksTheFindingsOfItsSearch() async throws {
    let options = "{system: simulated, plant-bug: early-answer, runs: 20, seed: 1}"
    let file = try scratch.write("night.yaml", "explore: {budget: 5m, options: \(options)}\n")
    let night = try await StoatProgram.run(["nightly", file, "-q"], in: scratch.path)
    #expect(night.ending == .exited(1), "\(night.output)\(night.errors)")
    #expect(night.output.contains("explore, simulated"))
    #expect(LocalHost().directoryEntries(scratch.file("nightly/corpus")).count == 2)
    let verification = try await StoatProgram.run(["verify", "nightly"], in: scratch.path)
    #expect(!verification.output.contains("differs"), "\(verification.output)")
  }
}
