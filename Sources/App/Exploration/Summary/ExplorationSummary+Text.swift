import Campaign
import Environment
import Harness
import Judging

extension ExplorationSummary {
  /// The findings that the terminal shows in full, and those that get at least a line.
  private static let detailedFindings = 3
  private static let listedFindings = 6
  private static let listedSituations = 8
  private static let unmeasuredReason = "detected only when a step waits for them"

  /// The summary on one screen.
  package var terminalText: String {
    var lines = [headline]
    for (index, finding) in findings.prefix(Self.listedFindings).enumerated() {
      let isDetailed = index < Self.detailedFindings
      if index <= Self.detailedFindings { lines.append("") }
      lines.append("\(index + 1). \(finding.signature.text): \(frequency(of: finding))")
      guard isDetailed else { continue }
      lines.append("   " + Readable.shortened(finding.first.detail, to: 96))
      lines.append("   " + sighting(of: finding))
      lines += [finding.rerunCommand, finding.shrinkCommand].compactMap { $0 }.map { "   " + $0 }
    }
    if findings.count > Self.listedFindings {
      lines.append("The report lists \(findings.count - Self.listedFindings) more.")
    }
    lines.append("")
    if let documentedLine { lines.append(documentedLine) }
    let reason = tally.commonestReason.map { " Most often: " + Readable.shortened($0, to: 160) }
    lines.append(inconclusiveLine + (reason ?? ""))
    let names = unreached.map(\.situation.name)
    let rest = names.count - Self.listedSituations
    let shown = names.prefix(Self.listedSituations).joined(separator: ", ")
    lines.append(
      names.isEmpty
        ? allReachedLine : "Never reached: \(shown)\(rest > 0 ? " and \(rest) more" : "").")
    if !unmeasured.isEmpty {
      let list = unmeasured.map(\.situation.name).joined(separator: ", ")
      lines.append("Not measured: \(list) (\(Self.unmeasuredReason)).")
    }
    lines.append("Report: \(directory)/explore.md")
    return lines.map { Readable.printable($0) }.joined(separator: "\n")
  }

  /// The contents of explore.md.
  var markdown: String {
    var lines = ["# Exploration", "", headline, ""]
    lines.append("Seed \(settings.seed).")
    if let corpusFile { lines.append("The corpus is \(Self.code(corpusFile)).") }
    for (index, finding) in findings.enumerated() {
      lines += ["", "## \(index + 1). \(Self.code(finding.signature.text))", ""]
      lines += section(about: finding)
    }
    if let documentedLine { lines += ["", "## Documented losses", "", documentedLine] }
    lines += ["", "## Inconclusive runs", "", inconclusiveLine, ""]
    lines += tally.reasons.map { "- \(Readable.counted($0.runs, "run")): \(Self.code($0.example))" }
    lines += ["", "## Never reached", ""]
    lines += unreached.isEmpty ? [allReachedLine] : unreached.map { Self.listItem($0) }
    if !unmeasured.isEmpty {
      lines += ["", "## Not measured", ""]
      lines += ["These may have occurred. They are \(Self.unmeasuredReason).", ""]
      lines += unmeasured.map { Self.listItem($0) }
    }
    return lines.map { Readable.printable($0) + "\n" }.joined()
  }

  private var allReachedLine: String {
    "Every \(unmeasured.isEmpty ? "" : "measured ")situation of the catalogue was reached."
  }

  private static func listItem(_ entry: SituationCatalogue.Entry) -> String {
    "- `\(entry.situation.name)`: \(entry.summary)"
  }

  private func section(about finding: ExploredFinding) -> [String] {
    let first = finding.first
    var lines = ["- " + Self.code(first.detail), "- It was \(frequency(of: finding))."]
    lines.append("- " + sighting(of: finding))
    if !first.others.isEmpty { lines.append("- Also violated: \(Readable.list(first.others)).") }
    if !first.queues.isEmpty {
      lines.append("- Queues: \(Readable.list(first.queues.map { Self.code($0) })).")
    }
    if let file = finding.scenarioFile {
      lines.append("- Scenario: \(Self.code(file)), with seed \(finding.seed).")
    }
    let commands = [finding.rerunCommand, finding.shrinkCommand].compactMap { $0 }
    return commands.isEmpty ? lines : lines + [""] + commands.map { "    " + $0 }
  }

  /// Such as `2 findings in 61 runs of RabbitMQ 3.13.7, in 59 min.`
  package var headline: String {
    let none =
      tally.isInconclusive
      ? "Inconclusive: \(Readable.counted(tally.conclusive, "verdict")) and no findings"
      : "No findings"
    let count = findings.isEmpty ? none : Readable.counted(findings.count, "finding")
    let system = tally.system.isEmpty ? "" : " of " + tally.system
    let processor = settings.isSimulated ? " (\(Self.cpuSeconds(time.processor)))" : ""
    let remark: String =
      switch ending {
      case .running: " The search has not finished."
      case .interrupted: " The search was interrupted."
      case .errors: " The search gave up, because every run failed."
      case .budget where tally.runs == 0: " No run fitted into the budget."
      case .budget, .runs, .found: ""
      }
    return "\(count) in \(Readable.counted(tally.runs, "run"))\(system), in "
      + "\(Readable.duration(time.elapsed))\(processor).\(remark)"
  }

  private func frequency(of finding: ExploredFinding) -> String {
    let seen = "seen in " + Readable.counted(finding.sightings, "run")
    guard finding.reruns > 0 else { return seen }
    let kind = settings.isSimulated ? " with other seeds" : ""
    return "\(seen), reproduced in \(finding.reproductions) of "
      + Readable.counted(finding.reruns, "rerun") + kind
  }

  private func sighting(of finding: ExploredFinding) -> String {
    let time = finding.firstSeen
    guard settings.isSimulated else {
      return "Found after \(Readable.duration(time.elapsed)), in run \(finding.firstRun)."
    }
    return "Found after \(Readable.counted(finding.firstRun, "seed")) and "
      + "\(Self.cpuSeconds(time.processor))."
  }

  private var documentedLine: String? {
    let losses = tally.documented.sorted { $0.key < $1.key }
    if losses.isEmpty { return nil }
    let parts = losses.map { "\($0.key) in \(Readable.counted($0.value, "run"))" }
    return "Documented losses, which are not findings: \(parts.joined(separator: ", "))."
  }

  private var inconclusiveLine: String {
    let share = Readable.share(Double(tally.inconclusive) / Double(max(1, tally.runs)))
    let errors = tally.errors == 0 ? "" : ", \(Readable.count(tally.errors)) with an error"
    return "Inconclusive: \(Readable.count(tally.inconclusive)) of "
      + "\(Readable.counted(tally.runs, "run")) (\(share))\(errors)."
  }

  private static func cpuSeconds(_ time: Duration) -> String {
    let hundredths = time.nanoseconds / 10_000_000
    return "\(hundredths / 100).\(hundredths / 10 % 10)\(hundredths % 10) CPU seconds"
  }

  /// Text of a broker or a user, which Markdown must not interpret.
  private static func code(_ text: String) -> String { "`\(text.replacing("`", with: "'"))`" }
}
