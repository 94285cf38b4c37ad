import Applications
package import CanonicalJSON
import Configurations
import Environment
import Features
package import Harness
import Judging
import Procedures
import Report

/// The outcome of a rehearsal: rehearsal.json.
package struct RehearsalResult: Sendable {
  /// One run with its account.
  package struct Run: Sendable {
    /// Its directory.
    package let name: String
    /// Nil for the run without faults.
    package let injection: String?
    package let account: RunAccount

    package var title: String { injection ?? "no faults" }
  }

  private static let formats = [1, 2].map { StoredFormat("stoat-rehearsal", version: $0) }

  package let route: String
  /// From the export's to the target.
  package let versions: [String]
  let nodes: Int
  /// The command that repeats it.
  package let command: String
  /// How it differs from the migration itself.
  let notes: [String]
  /// How many runs were planned.
  let planned: Int
  /// Those that its histories were checked by; nil in format 1.
  let rules: RulesVersion?
  /// The settings with which a later version would not boot. There is then no run.
  package let rejectedSettings: [String]
  package var runs: [Run] = []

  package var isOfFirstFormat: Bool { rules == nil }

  /// Nil unless Stoat 0.3.0 made the rehearsal.
  package var releaseWarning: String? {
    guard isOfFirstFormat else { return nil }
    return "Stoat 0.3.0 made this rehearsal. A pass may be wrong, and its migrate.sh can lose "
      + "confirmed messages. Run stoat rehearse again, and use the new script."
  }

  package var verdict: Verdict {
    if !rejectedSettings.isEmpty { return .invalid }
    let worst = runs.map(\.account.verdict).max() ?? .unknown
    return runs.count < planned ? max(worst, .unknown) : worst
  }

  /// What was rehearsed: `in-place, RabbitMQ 3.13.7 to 4.2.5, 3 nodes`.
  package var subject: String {
    "\(route), RabbitMQ \(versions.joined(separator: " to ")), \(Readable.counted(nodes, "node"))"
  }

  /// The answer in one or two sentences.
  package var headline: String {
    if !rejectedSettings.isEmpty {
      return rejectedSettings.map(Readable.sentence).joined(separator: " ")
        + " Correct rabbitmq.conf, and rehearse again."
    }
    guard let first = runs.first else { return "This procedure has not been rehearsed." }
    if let trouble = first.trouble {
      let advice = first.account.verdict == .invalid ? "Do not use this procedure" : "Inconclusive"
      return "\(advice): without any fault, \(trouble)."
    }
    let clean =
      "lost none of \(Readable.counted(first.account.total.confirmed, "confirmed message"))"
    let troubles = runs.compactMap { run in run.trouble.map { "With \(run.title), \($0)." } }
    if !troubles.isEmpty {
      return (["Without faults, the procedure \(clean)."] + troubles).joined(separator: " ")
    }
    let further = runs.dropFirst().map(\.title)
    let hasCaveats = runs.contains(where: \.account.hasCaveats)
    return
      (hasCaveats ? "Apart from what you accepted or edited, the procedure " : "The procedure ")
      + clean
      + (further.isEmpty ? "" : ", and none with \(Readable.list(further))")
      + (runs.count < planned ? ". The other runs were not made." : ".")
  }

  package var json: JSONValue {
    let entries = runs.map { run -> JSONValue in
      [
        "directory": .string(run.name), "inject": .optionalText(run.injection),
        "account": run.account.json,
      ]
    }
    let document = Self.formats[isOfFirstFormat ? 0 : 1].document([
      "verdict": .string(verdict.rawValue), "route": .string(route), "versions": .texts(versions),
      "nodes": .count(nodes), "command": .string(command), "notes": .texts(notes),
      "planned_runs": .count(planned), "runs": .array(entries),
    ])
    guard let rules else { return document }
    return document.replacing("rules", with: .count(rules.rawValue))
      .replacing("rejected_settings", with: .texts(rejectedSettings))
  }
}

extension RehearsalResult {
  init(_ plan: RehearsalPlan, command: String) {
    self.init(
      route: plan.tested.route.rawValue, versions: plan.tested.path.map(\.description),
      nodes: plan.tested.nodes, command: command, notes: plan.notes,
      planned: plan.injections.count + 1, rules: .current,
      rejectedSettings: plan.settingsCheck.rejections)
  }

  /// Reads the stored facts, and takes each account from the run's history.
  init(_ stored: JSONReader, account: (String, RulesVersion?) throws -> RunAccount) throws {
    let isFirst = stored.value["version"] == 1
    try Self.formats[isFirst ? 0 : 1].check(stored)
    let rules: Int? =
      isFirst
      ? nil
      : try stored.member("rules").integer(
        in: RulesVersion.effects.rawValue...RulesVersion.current.rawValue)
    func texts(_ key: String) throws -> [String] {
      try stored.member(key).array().map { try $0.string() }
    }
    try self.init(
      route: stored.member("route").string(), versions: texts("versions"),
      nodes: stored.member("nodes").integer(in: 1...100),
      command: stored.member("command").string(),
      notes: texts("notes"), planned: stored.member("planned_runs").integer(in: 1...Int.max),
      rules: rules.flatMap(RulesVersion.init),
      rejectedSettings: isFirst ? [] : texts("rejected_settings"))
    for (index, run) in try stored.member("runs").array().enumerated() {
      let name = "run-\(index + 1)"
      runs.append(
        try Run(
          name: name, injection: run.optional("inject")?.string(),
          account: account(name, self.rules)))
    }
  }
}

extension RehearsalResult.Run {
  /// Why it did not pass; nil if it did.
  package var trouble: String? {
    let lost = account.total.lost
    let causes = account.losses.map(\.cause).uniqued()
    let cause = causes.count == 1 ? causes[0].map { " (\($0.words.event))" } : nil
    let loss =
      "\(Readable.counted(lost, "confirmed message")) \(lost == 1 ? "was" : "were") lost"
      + (cause ?? "")
    return lost > 0 ? loss : account.problems.first ?? account.doubts.first
  }
}
