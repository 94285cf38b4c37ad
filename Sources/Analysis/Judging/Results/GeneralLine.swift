package import CanonicalJSON
import Checkers
package import Harness
package import Linearizability

/// What the general checker says of one history, as a line for programs.
///
///     {"file":"a.log","checker":"general","model":"cas-register","verdict":"invalid",
///      "counts":{"operations":170,"in-doubt":3,"parts":1},
///      "functions":[{"f":"read","succeeded":90,"failed":0,"in-doubt":0},…],
///      "witness":{"text":"…","key":null,"verified":true,"operations":[{"process":3,"text":"read",
///      "invoked":12,"returned":20,"result":"4","unplaced":true},…],"causes":["…"]},
///      "model-inferred":false,"invalid-keys":[],"undecided-keys":[],"notes":[]}
///
/// Members come in this order; the operations are those of the smallest window, with the lines of
/// the file on which they begin and end. `counter` and `set-full` add their tallies to "counts".
package struct GeneralLine: Hashable, Sendable {
  /// The file, as it was given.
  package var file: String
  /// What came of the check.
  package var outcome: GeneralOutcome

  /// A line about a file.
  package init(file: String, outcome: GeneralOutcome) {
    self.file = file
    self.outcome = outcome
  }

  /// Valid, invalid or unknown.
  package var verdict: Verdict {
    switch outcome.verdict {
    case .linearizable: .valid
    case .notLinearizable: .invalid
    case .unknown: .unknown
    }
  }

  /// Why the verdict is not valid; nil if it is.
  package var reason: String? {
    switch outcome.verdict {
    case .linearizable: nil
    case .notLinearizable(let example):
      (example.part.map { "key \($0): " } ?? "") + example.unplaced
    case .unknown(let reason): reason.text
    }
  }

  /// The counterexample, if there is one.
  package var counterexample: CounterexampleReport? {
    if case .notLinearizable(let example) = outcome.verdict { example } else { nil }
  }

  /// The line as JSON.
  package var json: JSONValue {
    [
      "file": .string(file),
      "checker": "general",
      "model": .optionalText(outcome.model?.rawValue),
      "verdict": .string(verdict.rawValue),
      "counts": countsJSON,
      "functions": .array(
        outcome.functions.map { count in
          [
            "f": .string(count.function),
            "succeeded": .integer(Int64(count.succeeded)),
            "failed": .integer(Int64(count.failed)),
            "in-doubt": .integer(Int64(count.inDoubt)),
          ]
        }),
      "witness": counterexample.map(\.json) ?? .null,
      "model-inferred": .bool(outcome.isModelInferred),
      "invalid-keys": .texts(outcome.invalidKeys),
      "undecided-keys": .texts(outcome.undecidedKeys),
      "notes": .texts(notes),
    ]
  }

  private var countsJSON: JSONValue {
    var counts = [("operations", outcome.operations), ("in-doubt", outcome.inDoubt)]
    counts += [("parts", outcome.parts)] + outcome.tallies.map { ($0.name, $0.count) }
    return .object(counts.map { JSONMember($0.0, .integer(Int64($0.1))) })
  }

  private var notes: [String] {
    var lines: [String] = outcome.tallies.filter { !$0.examples.isEmpty }.map { tally in
      let rest = tally.count > tally.examples.count ? ", …" : ""
      return "\(tally.name): \(tally.examples.joined(separator: ", "))\(rest)"
    }
    if outcome.isModelInferred, outcome.model == .set, verdict == .invalid {
      lines.append("if reads may be stale, use --model set-full, which tells stale from lost")
    }
    return lines + outcome.notes
  }

  private static let doubtOfOrder =
    "the lines have no index and their times contradict their order: each operation is widened to "
    + "cover both, which cannot cause a false violation"

  /// The line for people: the verdict, the figures, the reason.
  package var plainText: String {
    let parts =
      outcome.parts > 1 ? ", \(Readable.count(outcome.parts)) keys checked separately" : ""
    let model = outcome.model.map { ", \($0.rawValue)" } ?? ""
    var lines = [
      "\(file): general\(model): \(verdict.rawValue)",
      "\(Readable.counted(outcome.operations, "operation")), \(Readable.count(outcome.inDoubt)) of "
        + "them indeterminate\(parts)",
    ]
    if !outcome.functions.isEmpty { lines.append(outcome.functions.text) }
    if let format = outcome.format {
      let skipped = Readable.counted(outcome.nemesisEntries, "nemesis entry", "nemesis entries")
      lines.append("read as \(format)" + (outcome.nemesisEntries > 0 ? "; \(skipped) skipped" : ""))
    }
    if outcome.isModelInferred, let name = outcome.model {
      let hint = name == .mutex ? "; --model owner-mutex also checks who releases" : ""
      lines.append("model \(name.rawValue) inferred from the history's functions\(hint)")
    }
    let invariant: String? = outcome.model?.invariant
    if let invariant { lines.append("checked instead of linearizability: \(invariant)") }
    let tallies: [String] = outcome.tallies.map { "\(Readable.count($0.count)) \($0.name)" }
    if !tallies.isEmpty { lines.append(tallies.joined(separator: ", ")) }
    if outcome.isOrderInDoubt { lines.append(Self.doubtOfOrder) }
    if outcome.parts > 1 {
      lines += Self.list(outcome.invalidKeys, invariant == nil ? "not linearizable" : "invalid")
      lines += Self.list(outcome.undecidedKeys, "undecided")
    }
    if let reason { lines.append(reason) }
    lines += counterexample?.causes ?? []
    lines += notes
    return lines.map { Readable.printable($0) }.joined(separator: "\n  ")
  }

  /// `2 keys not linearizable: 4, 7`, or no line if there are no keys.
  private static func list(_ keys: [String], _ state: String) -> [String] {
    if keys.isEmpty { return [] }
    let shown = keys.prefix(10).joined(separator: ", ") + (keys.count > 10 ? ", …" : "")
    return ["\(Readable.counted(keys.count, "key")) \(state): \(shown)"]
  }
}

extension CounterexampleReport {
  fileprivate var json: JSONValue {
    [
      "text": .string(unplaced),
      "key": .optionalText(part),
      "verified": .bool(isVerified),
      "operations": .array(
        rows.map { row in
          [
            "process": .integer(row.process),
            "text": .string(row.operation),
            "invoked": .count(row.invoked), "returned": .count(row.returned),
            "result": .string(row.result),
            "unplaced": .bool(row.isUnplaced),
          ]
        }),
      "causes": .texts(causes),
    ]
  }
}
