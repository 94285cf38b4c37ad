import Hosts
import TestNeeds
import TestSupport
import Testing

/// Options and piped files as people type them.
@Suite(.needs(.processes)) struct WrittenOptionsTests {
  private func run(_ arguments: [String], input: String) async throws -> CommandResult {
    try await LocalHost().run(
      Command(StoatProgram.path("stoat"), arguments, input: input), timeout: .seconds(60))
  }

  @Test func otherSpellingsGiveTheSamePlan() async throws {
    let written = try await StoatProgram.run([
      "plan", "--scenario", "Kill_Leader", "--kinds", "Classic, QUORUM", "--load", "1m 30s",
      "--partition-handling", "pause-minority", "--mirrors", "all", "--workload", "Requeue",
      "--set", "Hold=1.5 ms, payload_max=2KiB", "--require", "classic:Prefetch, quorum: prefetch",
    ])
    let canonical = try await StoatProgram.run([
      "plan", "--schedule", "kill-leader", "--kinds", "plain,quorum", "--load", "90s",
      "--partition-handling", "pause_minority", "--mirrors", "0", "--workload", "requeue",
      "--set", "hold-ns=1500000", "--set", "payload-max-bytes=2048", "--require",
      "plain:prefetch,quorum:prefetch",
    ])
    #expect(written.succeeded, "\(written.errors)")
    #expect(written.output == canonical.output)
  }

  @Test func aScenarioComesFromStandardInput() async throws {
    let text = "\u{FEFF}name: piped\r\nsummary: A test.\r\nsteps: []\r\n"
    let result = try await run(["plan", "--schedule", "-"], input: text)
    #expect(result.output.contains("\"name\": \"piped\""), "\(result.errors)")
  }

  private static let invalidValues: [([String], String)] = [
    (["--load", "90"], "90s or 90ms"), (["--mirrors", "some"], "or all"),
    (["--set", "prefetch"], "name=value"), (["--seed", "one"], "hexadecimal"),
  ]

  @Test(arguments: invalidValues)
  func anInvalidValueGetsTheAcceptedForms(arguments: [String], forms: String) async throws {
    let result = try await StoatProgram.run(["plan"] + arguments)
    #expect(result.ending == .exited(64))
    #expect(result.errors.prefix { $0 != "\n" }.contains(forms), "\(result.errors)")
  }

  /// Each is refused before the node starts.
  @Test(
    arguments: [
      ("\u{FEFF}{\"net_tick\": \"50 ms\", \"segmentSize\": \"1MiB\"}", "net-tick is 50ms"),
      ("{\"netTick\": 5}", "net-tick is 5ns"), ("{\"netTick\": \"5\"}", "5s or 5ms"),
      ("{\"netTick\": 5,}", "trailing comma"), ("// a\n{}", "a comment"),
      ("{\u{201C}name\u{201D}: 1}", "typographic quote"), ("\n", "is empty"),
    ])
  func theBrokerReadsItsConfiguration(text: String, message: String) async throws {
    let result = try await run(["broker", "--config", "-"], input: text)
    #expect(result.ending == .exited(64))
    #expect(result.errors.contains(message), "\(result.errors)")
  }
}
