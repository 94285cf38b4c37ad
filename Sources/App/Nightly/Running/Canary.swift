import Execution
import Planning
import Program
import Environment
import Operations
import Scenarios

/// The run with a planted bug that each night has to detect. It uses the embedded broker and none
/// of the night's options.
package enum Canary {
  package static let cellID: CellID = {
    guard let id = CellID("canary") else { preconditionFailure("the name is plain") }
    return id
  }()

  package static let seed: UInt64 = 1

  /// The leader confirms a message before it is replicated.
  private static let bug = "M1"

  /// The isolated leader confirms messages that its successor never receives. Messages must flow
  /// before the fault, because idle followers notice a missing leader late. The fault lasts for two
  /// election rounds: if it is healed before a successor is elected, nothing is lost.
  private static let yaml = """
    name: canary
    summary: Isolate a leader that has a planted bug, so that confirmed messages are lost.
    net-tick: 2s
    tail: 100ms
    steps:
      - {at: 500ms, fault: isolate, target: leader}
      - {after: 4s, fault: heal}

    """

  /// The complete cell; it needs no scenario file.
  package static func cell() throws -> RunnableCell {
    let options = try PlanOptions(Scenario(yaml: yaml, file: "the canary", aim: .quorum))
    let settings = [
      Cell.Setting("system", "embedded"), Cell.Setting("kinds", "quorum"),
      Cell.Setting("plant-bug", bug),
    ]
    return RunnableCell(Cell(id: cellID, label: "canary", settings: settings)) { seed in
      var options = options
      options.seed = seed
      options.kinds = [.quorum]
      var system = SystemSpec(.embedded)
      system.plantedBugs = [bug]
      var job = RunRequest(RunSpec(options, withControl: false, system: system), reproduce: "")
      job.reproduceFromDirectory = { "\(ProgramName.quoted) replay " + ShellWord.quoted($0) }
      return job
    }
  }
}
