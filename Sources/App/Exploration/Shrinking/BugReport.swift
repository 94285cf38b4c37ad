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
  private static let logLinesPerNode = 8
  private static let timelineLines = 30

  private let result: ShrinkResult
  private let command: String

  /// `command` runs the written scenario.
  package init(_ result: ShrinkResult, command: String) {
    self.result = result
    self.command = command
  }

  private var run: RunResult { result.evidence.result.run }

  package var text: String {
    let finding = result.target.finding(in: DraftResult(result.evidence.result))
    let symptoms = result.target.symptoms
    let rule = "A run counts as failed if it violates any of: \(symptoms.joined(separator: ", "))."
    let body: [Block] = [
      .section(
        "Reproduce",
        [.code([command]), .text(result.frequency), .text(symptoms.count > 1 ? rule : nil)]),
      .section("Steps", [steps]), .section("Counterexample", [.code(counterexample)]),
      .section("Log excerpts", [.code(logExcerpts)]),
      .section("Scenario", [.code(result.draft.yaml.fields(separatedBy: "\n"))]),
      .section("Version and settings", [settings]), .section("Shrinking", [.text(result.summary)]),
    ]
    let title = "\(run.identity.systemText.trimmingPrefix("the ")): \(result.target.signature.text)"
    return Document(title, opening: [.text(finding.map { "Finding: " + $0.detail })], body: body)
      .markdown
  }

  private var steps: Block {
    if run.faultCourses.isEmpty { return .text("The failure needs no fault.") }
    let rows = run.faultCourses.map { course -> [String] in
      let began = course.began.map { Readable.offset($0 - run.timeline.loadBegan) } ?? "not begun"
      return [
        String(course.step.id.rawValue), began, course.step.occasion, course.step.name,
        course.nodes.map(\.description).joined(separator: ", "),
        course.last?.event.displayDetail ?? "",
      ]
    }
    let columns: [DataTable.Column] = [
      .figure("step"), .figure("time into the load"), "trigger", "fault", "nodes", "effect",
    ]
    return .table(DataTable("Steps", columns, texts: rows))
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

  private var logExcerpts: [String] {
    let directory = result.evidence.directory
    // A simulated run ends at a broken invariant, so the end of its timeline shows the cause.
    if result.evidence.violations(of: result.target).isEmpty {
      let timeline = Self.lines(of: directory + "/timeline.txt").suffix(Self.timelineLines)
      if !timeline.isEmpty { return timeline.map { Readable.shortened($0, to: 300) } }
    }
    return result.evidence.plan.nodes.flatMap { node -> [String] in
      var lines = run.timeline.brokerEvents.map(\.event)
        .filter { $0.kind == .logged && $0.node == node }.map(\.detail)
      if lines.isEmpty {
        let folder = "\(directory)/nodes/\(node)/logs"
        let logs = (Paths.readableEntries(of: folder) ?? []).filter { $0.hasSuffix(".log") }
        lines = logs.flatMap { Self.lines(of: "\(folder)/\($0)") }
          .filter { $0.contains("[error]") || $0.contains("[warning]") }
      }
      return lines.prefix(Self.logLinesPerNode).map {
        "\(node): " + Readable.shortened($0, to: 1_000)
      }
    }
  }

  private static func lines(of path: String) -> [String] {
    let bytes = (try? SmallFile.read(path, limit: 16 << 20)) ?? []
    return String(decoding: bytes, as: UTF8.self).fields(separatedBy: "\n")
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
