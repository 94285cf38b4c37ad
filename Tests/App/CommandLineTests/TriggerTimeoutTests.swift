import CanonicalJSON
import Hosts
import TestNeeds
import TestSupport
import Testing

/// The `within` time of a trigger is a timeout, so `--load` need not cover it.
@Suite(.needs(.processes)) struct TriggerTimeoutTests {
  private let scratch: ScratchDirectory

  init() throws { scratch = try ScratchDirectory() }

  /// Runs a scenario whose second step waits for an election; returns when each phase began and
  /// when the last fault did.
  private func run(load: String) async throws -> (phases: [String: Int], lastFault: Int) {
    try scratch.write(
      "s.yaml",
      """
      name: late
      summary: The election comes several seconds after the partition.
      steps:
        - {at: 2s, fault: isolate, target: leader}
        - {when: leader change of quorum, from: 2s, within: 30m, fault: heal}
      """)
    let options = "--system simulated --queue-types quorum --no-control --scenario s.yaml"
    let result = try await StoatProgram.run(
      "compare \(options) --load \(load)".split(separator: " ").map(String.init), in: scratch.path)
    #expect(result.succeeded, "\(result.output)\(result.errors)")
    _ = try await StoatProgram.run(["export", "runs/latest", "run.jsonl"], in: scratch.path)
    let text = try #require(LocalHost().readText(scratch.file("run.jsonl"), limit: 64 << 20))
    var (phases, lastFault) = ([String: Int](), 0)
    for line in text.split(separator: "\n")
    where line.contains("\"phase\"") || line.contains("began") {
      let event = JSONReader(try JSONValue(parsing: String(line)), path: "")
      if let phase = try event.optional("phase")?.string() {
        phases[phase] = try event.integer("at")
      } else if event.value["stage"] == "began" {
        lastFault = try event.integer("at")
      }
    }
    return (phases, lastFault)
  }

  @Test func aShortLoadContinuesUntilTheLastStep() async throws {
    let (phases, lastFault) = try await run(load: "3s")
    let (start, end) = try (#require(phases["load"]), #require(phases["recovery"]))
    #expect(start + 3_000_000_000 < lastFault && lastFault < end)
    #expect(end - start < 120_000_000_000)
  }

  @Test func aLongLoadIsNeitherShortenedNorExtended() async throws {
    let (phases, _) = try await run(load: "100s")
    let length = try #require(phases["recovery"]) - #require(phases["load"])
    #expect(length / 1_000_000_000 == 100)
  }
}
