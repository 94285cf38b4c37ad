import Harness
import Operations
import StoatCLI
import TestNeeds
import Testing

/// Workloads and checkers have static names, so each name in a table is a type.
private protocol Naming: Sendable {
  static var text: String { get }
}

private enum Mine: Naming { static let text = "mine" }
private enum Yours: Naming { static let text = "yours" }
private enum Hyphenated: Naming { static let text = "mi-ne" }
private enum Spaced: Naming { static let text = "My name" }
private enum BuiltInWorkload: Naming { static let text = "queue" }
private enum BuiltInChecker: Naming { static let text = "ledger" }
private enum BuiltInPromise: Naming { static let text = "atleastonce" }
private enum BuiltInMeasure: Naming { static let text = "lost" }
private enum Reserved: Naming { static let text = "general" }
private enum Empty: Naming { static let text = "" }

private struct NamedWorkload<Name: Naming>: Workload {
  static var name: String { Name.text }
  static var summary: String { "no clients" }
  static var parameters: [WorkloadParameter] { [] }

  init(seed: UInt64, parameters: WorkloadSettings) {}

  func clients(nodes: [NodeID], queues: [QueueDescription]) -> [ClientPlan] { [] }
}

/// It has no guarantee if `Promise` is `Empty`.
private struct NamedChecker<Name: Naming, Promise: Naming>: Checker {
  static var name: String { Name.text }
  static var guarantees: [Guarantee] {
    if Promise.text.isEmpty { return [] }
    return [Guarantee(Promise.text, promise: "it holds", violation: "#.", violations: "#.")]
  }

  init(header: HistoryHeader, criteria: Criteria) {}

  mutating func observe(_ event: TimedEvent) throws(CheckerFailure) {}

  mutating func conclude() throws(CheckerFailure) -> CheckerReport {
    CheckerReport(findings: [], measures: [])
  }
}

@Suite(.needs(.processes)) struct ExtensionsProblemTests {
  /// `part` is a part of the message; nil if there must be no problem.
  private func expectProblem(_ part: String?, in extensions: Extensions) {
    let problem = extensions.problem
    if let part {
      #expect(problem?.contains(part) == true, "\(part): \(problem ?? "no problem")")
    } else {
      #expect(problem == nil)
    }
  }

  @Test func workloads() {
    let cases: [([any Workload.Type], String?)] = [
      ([], nil),
      ([NamedWorkload<Mine>.self, NamedWorkload<Yours>.self], nil),
      ([NamedWorkload<BuiltInChecker>.self], nil),
      ([NamedWorkload<Empty>.self], "workload \"\" needs a name"),
      ([NamedWorkload<Spaced>.self], "workload \"My name\" needs a name"),
      ([NamedWorkload<BuiltInWorkload>.self], "queue is taken"),
      ([NamedWorkload<Mine>.self, NamedWorkload<Mine>.self], "mine is taken"),
      ([NamedWorkload<Mine>.self, NamedWorkload<Hyphenated>.self], "mine is taken"),
    ]
    for (workloads, part) in cases { expectProblem(part, in: Extensions(workloads: workloads)) }
  }

  @Test func checkers() {
    let mine: any Checker.Type = NamedChecker<Mine, Mine>.self
    let crossed: any Checker.Type = NamedChecker<Mine, Yours>.self
    let cases: [([any Checker.Type], String?)] = [
      ([mine, NamedChecker<Yours, Yours>.self], nil),
      ([crossed], nil),
      ([NamedChecker<Spaced, Mine>.self], "checker \"My name\" needs a name"),
      ([NamedChecker<Mine, Spaced>.self], "guarantee \"My name\" needs a name"),
      ([NamedChecker<BuiltInChecker, Mine>.self], "ledger is taken"),
      ([NamedChecker<Reserved, Mine>.self], "general is taken"),
      ([NamedChecker<Mine, BuiltInChecker>.self], "ledger is taken"),
      ([NamedChecker<Mine, BuiltInPromise>.self], "at-least-once is taken"),
      ([NamedChecker<Mine, BuiltInMeasure>.self], "lost is taken"),
      ([NamedChecker<Mine, Empty>.self], "lists no guarantee"),
      ([mine, crossed], "checker mine needs another name"),
      ([mine, NamedChecker<Yours, Mine>.self], "guarantee mine needs another name"),
      ([crossed, NamedChecker<Yours, Mine>.self], "another checker's guarantee"),
    ]
    for (checkers, part) in cases { expectProblem(part, in: Extensions(checkers: checkers)) }
  }
}
