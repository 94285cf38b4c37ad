import TestNeeds
import Testing

/// Runs the storm's rules on Tests/Programs/raft_model.erl, and its disk on storm_disk_cases.erl.
@Suite(.needs(.rabbitMQ)) struct RaftRulesTests {
  @Test func aCorrectModelBreaksNoRuleAndEachPlantedBugItsOwn() async throws {
    let output = try await ErlangProgram.run(
      "raft_model", ["200"], with: ["Storm/stoat_raft_rules"])
    let lines = output.split(separator: "\n").map { $0.split(separator: " ") }
    #expect(lines.count == 20 && lines.first == ["none", "none"])
    for line in lines.dropFirst() { #expect(line.dropFirst(2).contains(line[1]), "\(line)") }
  }

  @Test func theDiskLosesAndReportsOnlyWhatIsCertainlyUnwritten() async throws {
    let modules = ["raft_rules", "storm", "storm_disk", "storm_line", "storm_replica"]
    let output = try await ErlangProgram.run(
      "storm_disk_cases", [], with: modules.map { "Storm/stoat_" + $0 })
    #expect(output.hasSuffix("6 cases passed\n"), "\(output)")
  }
}
