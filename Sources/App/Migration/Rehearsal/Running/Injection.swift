import Environment
import Procedures
import Program

/// What happens in one further run of a rehearsal, such as `kill@empty-1`.
package struct Injection: Hashable, Sendable, CustomStringConvertible {
  /// What Stoat does.
  package enum Kind: String, CaseIterable, Sendable {
    /// Kills a node inside the step, and starts it again.
    case kill
    /// Cuts all links of a node inside the step, for three net ticks.
    case cut
    /// Takes the way back after the step.
    case back
  }

  package let kind: Kind
  package let step: String

  package var description: String { "\(kind.rawValue)@\(step)" }

  /// The runs that the values of `--inject` ask for; without any, the standard ones.
  static func list(_ values: [String], in procedure: Procedure) throws -> [Injection] {
    let words = values.flatMap(\.listItems)
    if words.isEmpty { return standard(in: procedure) }
    if words == ["none"] { return [] }
    return try words.map { try Injection(parsing: $0, in: procedure) }
  }

  private static func standard(in procedure: Procedure) -> [Injection] {
    let batch = procedure.largestBatch
    // A killed classic queue may restore what it has handed to a shovel, and so hide a loss.
    let all = [
      Injection(kind: .kill, step: batch.map { "refill-\($0)" } ?? "carry"),
      Injection(kind: .cut, step: batch.map { "empty-\($0)" } ?? "publish"),
      Injection(kind: .back, step: procedure.lastMove),
      Injection(kind: .back, step: batch.map { "consume-\($0)" } ?? "carry"),
    ]
    return all.filter { $0.obstacle(in: procedure) == nil }
  }

  private func obstacle(in procedure: Procedure) -> String? {
    if kind == .cut, procedure.nodes == 1 { return "a cut needs more than one node" }
    // An old cluster is upgraded first, and the way back ends there.
    let last = procedure.steps.prefix { $0.id != step }.count
    let first = min(last, procedure.steps.firstIndex { $0.id == "policies" } ?? 0)
    guard kind == .back,
      let final = procedure.steps[first...last].first(where: { $0.wayBack == nil })
    else { return nil }
    return "no rollback is possible after the step \(final.id)"
  }
}

extension Injection {
  private init(parsing word: String, in procedure: Procedure) throws {
    guard let (kind, step) = word.cut(atFirst: "@") else {
      throw CommandFailure.usage(
        "--inject takes none, or items such as kill@STEP, cut@STEP and back@STEP, not \"\(word)\"")
    }
    let steps = procedure.steps.map(\.id)
    self.kind = try known("kind of --inject", kind)
    self.step = try known("step", step, among: steps) { steps.contains($0) ? $0 : nil }
    if let obstacle = obstacle(in: procedure) {
      throw CommandFailure.usage("--inject \(self): \(obstacle)")
    }
  }
}
