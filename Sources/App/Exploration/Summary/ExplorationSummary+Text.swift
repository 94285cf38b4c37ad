import Diagnosis
import Coverage
import Simulator
import Report
import Environment
import Harness
import Judging
import Program

extension ExplorationSummary {
  /// The findings that the terminal shows in full, and those that get at least a line.
  private static let detailedFindings = 3
  private static let listedFindings = 6
  private static let listedSituations = 3
  private static let unmeasuredReason = "detected only when a step waits for them"

  /// The summary on one screen.
  package var terminalText: String {
    var blocks = findings.prefix(Self.listedFindings).enumerated().map { index, finding -> Block in
      let title = "\(index + 1). \(name(of: finding)), \(frequency(of: finding))"
      guard index < Self.detailedFindings else {
        return .text("\(title). \(finding.first.known?.text ?? "")")
      }
      return .section(title, [.list(texts: triage(of: finding)), .code(commands(of: finding))])
    }
    let (unlisted, rest) = (
      findings.count - Self.listedFindings, unreached.count - Self.listedSituations
    )
    blocks.append(.text(unlisted > 0 ? "The report lists \(unlisted) more." : nil))
    let reason = tally.commonestReason.map { " Most often: " + $0 }
    let shown = unreached.prefix(Self.listedSituations).map(\.summary).joined(separator: "; ")
    let list = unmeasured.map(\.summary).joined(separator: "; ")
    let remarks: [String] = [
      documentedLine ?? "", inconclusiveLine + (reason ?? ""),
      unreached.isEmpty
        ? allReachedLine : "Never reached: \(shown)\(rest > 0 ? "; and \(rest) more" : "").",
      unmeasured.isEmpty ? "" : "Not measured: \(list) (\(Self.unmeasuredReason)).",
    ]
    blocks += [
      .list(texts: ending == .budget && tally.runs == 0 ? [] : remarks)
    ]
    return Document(headline, opening: blocks).text(TerminalStyle(colour: false))
      + "\n\nReport: \(Readable.printable(directory))/explore.md"
  }

  /// The contents of explore.md.
  var markdown: String {
    let corpus = corpusFile.map { RichText.text(" The corpus is ") + .code($0) + .text(".") }
    let reasons = tally.reasons.map {
      RichText.text(Readable.counted($0.runs, "run") + ": ") + .code($0.example)
    }
    let caveat = "These may have occurred. They are \(Self.unmeasuredReason)."
    var body = findings.enumerated().map {
      Block.section("\($0 + 1). \(name(of: $1))", section(about: $1))
    }
    body += [
      .section("Documented losses", [.text(documentedLine)]),
      .section("Inconclusive runs", [.text(inconclusiveLine), .list(reasons)]),
      .section("Never reached", [unreached.isEmpty ? .text(allReachedLine) : Self.list(unreached)]),
      .section("Not measured", unmeasured.isEmpty ? [] : [.text(caveat), Self.list(unmeasured)]),
    ]
    let opening: [Block] = [
      .text(headline), .paragraph(.text("Seed \(settings.seed).") + (corpus ?? "")),
    ]
    return Document("Exploration", opening: opening, body: body).markdown
  }

  private var allReachedLine: String {
    "Every \(unmeasured.isEmpty ? "" : "measured ")situation of the catalogue was reached."
  }

  private static func list(_ entries: [SituationCatalogue.Entry]) -> Block {
    .list(entries.map { .code($0.situation.name) + .text(": " + $0.summary) })
  }

  /// An invariant of the simulator is named with its rule.
  private func name(of finding: ExploredFinding) -> String {
    let rule = Invariant(rawValue: finding.signature.guarantee)?.rule
    return rule.map { "Broken rule \"\($0)\" (\(finding.signature.text))" }
      ?? finding.first.title
  }

  private func triage(of finding: ExploredFinding) -> [String] {
    let versions = finding.versions.map(\.text).joined(separator: "; ")
    return finding.first.explanation + [
      versions.isEmpty ? "" : "Recurred in \(versions)."
    ] + VersionCount.comparingCrashes(finding.versions) + [sighting(of: finding)]
  }

  private func commands(of finding: ExploredFinding) -> [String] {
    [finding.rerunCommand, finding.shrinkCommand].compactMap(\.self)
  }

  private func section(about finding: ExploredFinding) -> [Block] {
    let first = finding.first
    let queues = RichText(joining: first.queues.map(RichText.code), separator: ", ")
    let scenario = finding.scenarioFile.map {
      RichText.text("Scenario: ") + .code($0) + .text(", with seed \(finding.seed).")
    }
    let facts: [RichText] =
      triage(of: finding).map(RichText.text) + [
        "It was \(frequency(of: finding)).",
        first.others.isEmpty ? "" : "Also violated: \(Readable.list(first.others)).",
        first.queues.isEmpty ? "" : .text("Queues: ") + queues, scenario ?? "",
      ]
    return [.list(facts), .section("Reproduce", [.code(commands(of: finding))])]
  }

  /// Such as `2 findings in 61 runs of RabbitMQ 3.13.7, in 59 min.`
  package var headline: String {
    if ending == .budget, tally.runs == 0 {
      return
        "No run fitted into the budget of \(Readable.setting(settings.budget)): raise --budget."
    }
    let none =
      tally.isInconclusive
      ? "Inconclusive: \(Readable.counted(tally.conclusive, "verdict")) and no findings"
      : "No findings"
    let count = findings.isEmpty ? none : Readable.counted(findings.count, "finding")
    let system = tally.system.isEmpty ? "" : " of " + RunIdentity.systemText(tally.system)
    let effort =
      settings.isSimulated
      ? Self.cpuSeconds(time.processor) : Readable.counted(tally.faults.verified, "verified fault")
    let remark: String =
      switch ending {
      case .running: " The search has not finished."
      case .interrupted: " The search was interrupted."
      case .errors: " The search gave up, because every run failed."
      case .budget, .runs, .found: ""
      }
    return "\(count) in \(Readable.counted(tally.runs, "run"))\(system), in "
      + "\(Readable.duration(time.elapsed)) (\(effort))."
      + (halt.map { " \(Readable.printable($0.message))." } ?? remark)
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

}
