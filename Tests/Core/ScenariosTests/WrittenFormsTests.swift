import CanonicalJSON
import Harness
import Operations
import TestSupport
import Testing
import Workloads
import YAMLDocuments

@testable import Scenarios

/// Other spellings give the scenario that the canonical one gives, or an error with the cause.
@Suite struct WrittenFormsTests {
  private static let steps: [(String, String)] = [
    ("at: 1.5s, fault: heal", "at: 1500ms, fault: heal"),
    ("at: 1m 30s, fault: heal", "at: 90s, fault: heal"),
    ("at: 0, fault: heal", "at: 0s, fault: heal"),
    ("at: 1.5s .. 2 min, fault: heal", "at: 1500ms..120s, fault: heal"),
    ("at: 8s-10s, fault: heal", "at: 8s..10s, fault: heal"),
    ("At: 1s, Fault: Kill_Host, Target: N2", "at: 1s, fault: kill-host, target: n2"),
    ("at: 1s, fault: synchronize", "at: 1s, fault: synchronise"),
    ("at: 1s, fault: kill, target: [n2]", "at: 1s, fault: kill, target: n2"),
    ("at: 1s, fault: kill, target: 'n1, n2'", "at: 1s, fault: kill, target: [n1, n2]"),
    (
      "at: 1s, fault: kill, target: Leader  of Classic",
      "at: 1s, fault: kill, target: leader of plain"
    ),
    (
      "when: Step 0 Proved, within: 1 minute, fault: heal",
      "when: step 0 proved, within: 60s, fault: heal"
    ),
    (
      "at: 1s, fault: slow-links, target: n2, conditions: {bytes_per_second: 1 MB, loss: 2.50 %}",
      "at: 1s, fault: slow-links, target: n2, conditions: {bytes-per-second: 1000000, loss: 2.5%}"
    ),
  ]

  @Test(arguments: steps) func aStep(written: String, canonical: String) throws {
    let expected = try Sample.scenario([Sample.cut, canonical]).steps
    #expect(try Sample.scenario([Sample.cut, written]).steps == expected)
  }

  @Test func whatStandsAroundTheSteps() throws {
    let text = """
      Name: Slow_Failover
      summary: |
        Two lines
        of text.
      partition_handling: Pause-Minority
      mirroring: {replicas: all, promote: WHEN_SYNCED}
      group-size: All
      workload: {name: Dead_Letter, set: {Hold: 1.5 s, payload_max: 4KiB}}
      expect: >
        quorum:valid
        plain:valid
      steps: []
      """
    let scenario = try Scenario(yaml: text, file: "x")
    #expect(scenario.name == "slow-failover")
    #expect(scenario.summary == "Two lines of text.")
    #expect(scenario.partitionHandling == .pauseMinority)
    #expect(scenario.mirroring?.replicas == 0)
    #expect(scenario.mirroring?.promoteOnFailure == .whenSynced)
    #expect(scenario.groupSize == 0)
    #expect(scenario.expectation == "quorum:valid plain:valid")
    let workload = try #require(try scenario.workload(among: WorkloadCatalogue.all))
    let settings: [WorkloadSettings.Entry] = [
      .init("hold-ns", 1_500_000_000), .init("payload-max-bytes", 4_096),
    ]
    #expect(workload.type.name == "dead-letter")
    #expect(workload.settings == settings)
  }

  @Test func aListNeedsWhatItsMembersNeed() throws {
    let scenario = try Sample.scenario(
      ["at: 1s, fault: isolate, target: [n2, n1, leader of quorum]"], head: "nodes: 5")
    let members: [FaultTarget] = [.node(NodeID(2)), .node(NodeID(1)), .leader(.quorum)]
    #expect(scenario.steps[0].fault.target == FaultTarget.list(members))
    #expect(scenario.kinds == [.quorum])
    #expect(scenario.fewestNodes == 3)
  }

  @Test func theSchemaHasDurationsListsAndAliases() throws {
    let text = Sample.text(
      [
        "at: 0, fault: isolate, target: [n1, leader of classic]",
        "after: 1.5s..1m 30s, fault: heal",
      ], head: "group-size: all\nworkload: queue")
    #expect(try Scenario(yaml: text, file: "x").workload?.name == "queue")
    let value = try YAMLDocument(text, file: "x", root: "scenario").value
    #expect(try SchemaValidator(root: ScenarioSchema.json).accepts(value))
  }

  private static let mistakes: [(String, Int, String)] = [
    ("name: a\nsteps:\n\t- {at: 1s}\n", 3, "tab"),
    ("name:\u{A0}a\nsummary: b\n", 1, "no-break space"),
    ("name: a\nsteps:\n\u{A0}\u{A0}- at: 1s\n", 3, "no-break space"),
    ("name: a\nsummary: b\nnodes: 3\u{A0}\nsteps: []\n", 3, "no-break space"),
    ("name: \u{201C}a\u{201D}\nsummary: b\nsteps: []\n", 1, "typographic quotes"),
    ("name: a\nsummary: b\nnodes: \"3\"\nsteps: []\n", 3, "without quotes"),
    ("name: a\nsteps: []\n", 1, "missing required key"),
    ("```yaml\nname: a\n```\n", 1, "code fence"),
    ("a: " + String(repeating: "[", count: 2_000), 1, "nested too deeply"),
    (Sample.text(["at: 0s...5s, fault: synchronise"]), 5, "a range such as"),
    (Sample.text(["at: 1.0005s, fault: synchronise"]), 5, "whole milliseconds"),
    (Sample.text(["at: 1s, fault: kill, target: []"]), 5, "at least one target"),
    (Sample.text(["at: 1s, fault: kill, target: [n1, N1]"]), 5, "each target once"),
    (Sample.text(["at: 1s, fault: kill, target: [n1, n4]"]), 5, "n1 to n3"),
    (Sample.text(["at: 1s, fault: isolate, target: [n1, n2, n3]"]), 5, "a subset of the"),
    (Sample.text([Sample.cut, "at: 2s, fault: isolate, target: [step 0, n2, n3]"]), 6, "subset"),
    (Sample.text(["at: 1s, fault: bridge, target: [n1, n2]"]), 5, "nodes: 4 or more"),
    (
      Sample.text(["at: 1s, fault: transfer-leader, queues: quorum, target: [n1, n2]"]), 5,
      "one node"
    ),
    (
      Sample.text(["at: 1s, fault: slow-links, target: n1, conditions: {loss: 1.05%}"]), 5,
      "a percentage such as"
    ),
  ]

  @Test(arguments: mistakes) func theCauseIsNamed(text: String, line: Int, cause: String) throws {
    let error = try #require(throws: DocumentError.self) { try Scenario(yaml: text, file: "x") }
    #expect(error.line == line, "\(error)")
    #expect(error.problem.contains(cause), "\(error)")
  }
}
