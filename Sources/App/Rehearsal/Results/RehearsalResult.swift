import CanonicalJSON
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

  static let format = StoredFormat("stoat-rehearsal")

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
  package var runs: [Run] = []

  package var verdict: Verdict {
    let worst = runs.map(\.account.verdict).max() ?? .unknown
    return runs.count < planned ? max(worst, .unknown) : worst
  }

  /// What was rehearsed: `in-place, RabbitMQ 3.13.7 to 4.2.5, 3 nodes`.
  package var subject: String {
    "\(route), RabbitMQ \(versions.joined(separator: " to ")), \(Readable.counted(nodes, "node"))"
  }

  /// The answer in one or two sentences.
  package var headline: String {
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
    return "The procedure \(clean)"
      + (further.isEmpty ? "" : ", and none with \(Readable.list(further))")
      + (runs.count < planned ? ". The other runs were not made." : ".")
  }

  var json: JSONValue {
    let entries = runs.map { run -> JSONValue in
      [
        "directory": .string(run.name), "inject": .optionalText(run.injection),
        "account": run.account.json,
      ]
    }
    return Self.format.document([
      "verdict": .string(verdict.rawValue), "route": .string(route), "versions": .texts(versions),
      "nodes": .count(nodes), "command": .string(command), "notes": .texts(notes),
      "planned_runs": .count(planned), "runs": .array(entries),
    ])
  }
}

extension RehearsalResult {
  init(_ plan: RehearsalPlan, command: String) {
    self.init(
      route: plan.tested.route.rawValue, versions: plan.tested.path.map(\.description),
      nodes: plan.tested.nodes, command: command, notes: plan.notes,
      planned: plan.injections.count + 1)
  }

  /// Reads the stored facts, and takes each account from the run's history.
  init(_ stored: JSONReader, history: (String) throws -> [RehearsalEvent]) throws {
    try Self.format.check(stored)
    func texts(_ key: String) throws -> [String] {
      try stored.member(key).array().map { try $0.string() }
    }
    try self.init(
      route: stored.member("route").string(), versions: texts("versions"),
      nodes: stored.member("nodes").integer(in: 1...100),
      command: stored.member("command").string(),
      notes: texts("notes"), planned: stored.member("planned_runs").integer(in: 1...Int.max))
    for (index, run) in try stored.member("runs").array().enumerated() {
      let name = "run-\(index + 1)"
      runs.append(
        try Run(
          name: name, injection: run.optional("inject")?.string(),
          account: RunAccount(history(name))))
    }
  }
}

extension RehearsalResult.Run {
  /// Why it did not pass; nil if it did.
  package var trouble: String? {
    let lost = account.total.lost
    let loss = "\(Readable.counted(lost, "confirmed message")) \(lost == 1 ? "was" : "were") lost"
    return lost > 0 ? loss : account.problems.first ?? account.doubts.first
  }
}
