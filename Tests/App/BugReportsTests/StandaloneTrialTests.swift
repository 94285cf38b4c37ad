import Harness
import Operations
import Planning
import Scenarios
import Sessions
import TestNeeds
import Testing

@testable import BugReports

/// What a trial concludes from the outcomes of its runs. BugReportTests has real runs.
@Suite struct StandaloneTrialTests {
  /// Each letter is an outcome: `b` shows the bug, `p` passes, and `x` breaks. The time is up when
  /// a run finds no letter left.
  private final class Outcomes: ScriptRunner {
    private var script: Substring
    private var control: Substring
    private(set) var isOver = false

    init(script: String, control: String) {
      (self.script, self.control) = (script[...], control[...])
    }

    func run(_ attempts: [(files: StandaloneFiles, isControl: Bool)]) async -> [StandaloneRun?] {
      let outcomes: [Character: StandaloneRun.Outcome] = [
        "b": .showedBug("lost"), "p": .passed, "x": .broke("no boot"),
      ]
      return attempts.map { attempt in
        let letter = attempt.isControl ? control.popFirst() : script.popFirst()
        if letter == nil { isOver = true }
        return letter.flatMap { outcomes[$0] }.map { StandaloneRun(outcome: $0, directory: "") }
      }
    }
  }

  private func trial(script: String, control: String = "") async throws -> StandaloneTrial {
    let yaml = "name: a\nsummary: A.\ngroups: [{types: [quorum]}]\nsteps: []\n"
    let kill = InjectedFault(
      id: FaultID(0), fault: .kill(.random), nodes: [NodeID(2)], began: .seconds(1),
      ended: .seconds(2))
    let plan = try ScenarioDraft(yaml: yaml, file: "a.yaml").plan(seed: 1)
    let pika = try PikaScript(
      "A bug", of: plan, checking: plan.queues, steps: [kill],
      symptom: Symptom(.loss, of: .quorum), defaults: .planOnly, enablesKhepri: false)
    var trial = StandaloneTrial(pika, nodes: 3, settings: [.conf(ConfSetting("net_ticktime", "5"))])
    await trial.perform(with: Outcomes(script: script, control: control)) { _ in }
    return trial
  }

  @Test(
    .needs(.time, gate: .extended),
    arguments: [
      ("bbb", "p", true), ("bbb", "b", false), ("bbb", "x", false), ("bbb", "", false),
      ("bpb", "ppp", true), ("bbp", "ppb", false), ("bbp", "p", false), ("bpp", "ppp", false),
    ])
  func anIntermittentBugNeedsThreePassingControls(
    script: String, control: String, isConfirmed: Bool
  )
    async throws
  {
    #expect(try await trial(script: script, control: control).isConfirmed == isConfirmed)
  }

  @Test(arguments: ["p", "pp"])
  func runsAtTheDefaultsAreNotCreditedToOtherSettings(script: String) async throws {
    let sentences = try await trial(script: script).sentences
    #expect(sentences[0] == "The script has not been run with net_ticktime = 5.")
    #expect(sentences[1].hasPrefix("It showed the bug in 0 of \(script.count) run"))
  }

  @Test func runsThatBrokeDoNotMakeASettingLookNecessary() async throws {
    let sentences = try await trial(script: "xxbbb", control: "p").sentences
    #expect(sentences.contains("A run could not carry out the steps: no boot"))
  }
}
