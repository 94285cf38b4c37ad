import Evidence
import Program
import RunFiles
import Environment
import Harness
import Judging
import Operations
import Report
package import Scenarios
import Store

/// A Markdown bug report for a shrunk scenario.
package struct BugReport {

  private let result: ShrinkResult
  private let command: String

  /// `command` runs the written scenario.
  package init(_ result: ShrinkResult, command: String) {
    self.result = result
    self.command = command
  }

  private var run: RunResult { result.evidence.result.run }

  package var text: String {
    let finding = result.target.finding(among: result.evidence.triaged.findings)
    let isShared = result.evidence.plan.groups.count > result.draft.groups.count
    let body: [Block] = [
      .section(
        "Reproduce",
        [
          .code([command]), .text(result.frequency),
          .text(isShared ? "The evidence below is from a run that had further queues." : nil),
        ]),
      .section("Steps", steps), .section("Counterexample", [.code(counterexample)]),
      .section("Log excerpts", [.code(LogExcerpt(of: result.evidence, about: finding).lines)]),
      .section("Scenario", [.code(result.draft.yaml.fields(separatedBy: "\n"))]),
      .section("Version and settings", [settings]), ChangeList([run]).section,
      .section("Shrinking", [.text(result.summary)]),
    ]
    let signature = result.target.signature
    let name = signature.crashSite == nil ? signature.text : finding?.title ?? signature.text
    let title = "\(run.identity.systemText.trimmingPrefix("the ")): \(name)"
    return Document(title, opening: [.list(texts: finding?.explanation ?? [])], body: body)
      .markdown
  }

  private var steps: [Block] {
    let ran = run.faultCourses.compactMap { course in course.began.map { (course, began: $0) } }
      .sorted { $0.began < $1.began }
    if ran.isEmpty { return [.text("No fault preceded the failure.")] }
    let rows = ran.map { course, began -> [String] in
      [
        String(course.step.id.rawValue), Readable.offset(began - run.timeline.loadBegan),
        course.step.occasion, course.step.name,
        course.nodes.map(\.description).joined(separator: ", "),
        course.last?.event.displayDetail ?? "",
      ]
    }
    let columns: [DataTable.Column] = [
      .figure("step"), .figure("time into the load"), "trigger", "fault", "nodes", "effect",
    ]
    let unused = result.draft.steps.count { step in !ran.contains { $0.0.step.id == step.id } }
    return [
      .table(DataTable("Steps", columns, texts: rows)),
      .text(unused == 0 ? nil : "\(Readable.counted(unused, "other step")) did not run."),
    ]
  }

  private var settings: Block {
    var rows = [
      ["system", run.identity.system], ["Stoat", stoatVersion],
      ["nodes", String(run.cluster.nodes)],
      ["partition handling", run.cluster.partitionHandling.rawValue],
      ["net tick time", Readable.setting(run.cluster.netTick)],
    ]
    for setting in run.environment where !rows.contains(where: { $0[0] == setting.name }) {
      rows.append([setting.name, setting.value])
    }
    return .table(DataTable("Settings", ["setting", "value"], texts: rows))
  }

  /// The minimal counterexample, or the checker's witnesses if the history cannot be read.
  private var counterexample: [String] {
    guard let violation = result.evidence.violations(of: result.target).first else { return [] }
    let explained = try? explanation(of: violation)
    return explained ?? violation.witnesses.prefix(5).map(\.text)
  }

  private func explanation(of violation: Finding) throws -> [String]? {
    let choices = try CheckerSuite.choices(named: [violation.guarantee.rawValue])
    let check = try HistoryCheck(ofDirectory: result.evidence.directory)
    let found = try check.explanations(
      of: choices, in: check.judged(for: choices), style: TerminalStyle(colour: false))
    let prefix = "\(violation.guarantee.rawValue)-\(violation.queue)-"
    return found.explanations.first { $0.name.hasPrefix(prefix) }?.briefLines
  }

}

extension ShrinkResult {
  /// How often the result fails, in a sentence.
  package var frequency: String {
    if !isReproduced { return "No trial showed the failure; only the original run did." }
    if repetitions == 0 { return "It failed in one trial, and was not run again." }
    let sentence = "It failed in \(failedRepetitions) of \(Readable.counted(repetitions, "run"))"
    return sentence + (draft == original ? "." : ", not counting the trial that selected it.")
  }

  /// What was removed, at what cost, and why the search ended.
  package var summary: String {
    let reason =
      switch ending {
      case .minimal: "nothing is left to try"
      case .budget: "the budget ended the search"
      case .interrupted: "the search was interrupted"
      case .error(let error): "trials could not be run: \(error)"
      }
    return "From \(original.sizeText) to \(draft.sizeText) in "
      + "\(Readable.counted(trials, "trial")) and \(Readable.duration(duration)); \(reason)."
  }
}

extension ScenarioDraft {
  /// Such as `4 steps, 1 queue, 3 nodes, 20 s of load`.
  package var sizeText: String {
    let queues = groups.reduce(0) { $0 + $1.queues * $1.kinds.count }
    let parts = [
      Readable.counted(steps.count, "step"), Readable.counted(queues, "queue"),
      Readable.counted(nodes, "node"), "\(Readable.duration(load)) of load",
    ]
    return parts.joined(separator: ", ")
  }
}
