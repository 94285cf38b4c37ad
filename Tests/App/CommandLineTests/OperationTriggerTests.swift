import Hosts
import TestNeeds
import TestSupport
import Testing

/// A run is valid only if each trigger fired and its fault was verified.
@Suite(.needs(.processes)) struct OperationTriggerTests {
  @Test(arguments: [
    ("mirror sync starts", "kill", "start"), ("snapshot transfer starts", "kill", "start"),
    ("membership changes", "remove-member", "add-member"), ("dead letter sent", "pause", "resume"),
  ])
  func anOperationTriggersAStepAndNothingElseDoes(trigger: String, cause: String, undo: String)
    async throws
  {
    let scratch = try ScratchDirectory()
    let kind = trigger.hasPrefix("mirror") ? "mirrored" : "quorum"
    for happens in [true, false] {
      let workload = happens && trigger.hasPrefix("dead") ? "dead-letter" : "queue"
      let steps = ["{at: 1s, fault: \(cause), target: n3}", "{at: 4s, fault: \(undo), target: n3}"]
      let awaiting = "{when: \(trigger), within: 9s, fault: reset-clients, target: trigger}"
      _ = try scratch.write(
        "s.yaml",
        """
        name: operation
        summary: A trigger.
        simulator: {snapshot-entries: 8, snapshot-bytes: 1, retained-entries: 1}
        workload: {name: \(workload), set: {hold: \(kind == "quorum" ? 1 : 80)ms}}
        tail: 2s
        steps: [\(((happens ? steps : []) + [awaiting]).joined(separator: ", "))]
        """)
      let run = try await StoatProgram.run(
        ["run", "--system", "simulated", "--queue-types", kind, "--scenario", "s.yaml"],
        in: scratch.path)
      #expect(run.ending == .exited(happens ? 0 : 2), "\(run.output)\(run.errors)")
    }
  }
}
