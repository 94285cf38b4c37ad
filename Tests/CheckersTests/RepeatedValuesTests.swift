import Checkers
import Harness
import HistoryFormats
import MemoryHistories
import Operations
import Testing

@testable import Judging

/// Imported queue histories whose values repeat. A step is `f type value` by a new process.
@Suite struct RepeatedValuesTests {
  private func imported(_ steps: [String]) throws -> JepsenImport {
    var text = ""
    for (process, step) in steps.enumerated() {
      let parts = step.split(separator: " ", maxSplits: 2)
      let argument = parts[0] == "enqueue" ? String(parts[2]) : "nil"
      text += "{:process \(process) :type :invoke :f :\(parts[0]) :value \(argument)}\n"
      text += "{:process \(process) :type :\(parts[1]) :f :\(parts[0]) :value \(parts[2])}\n"
    }
    return try JepsenImport(JepsenHistory(parsing: Array(text.utf8)), name: "q")
  }

  private func verdict(on guarantee: Guarantee, of steps: [String]) throws -> Verdict? {
    let history = try imported(steps)
    let report = CheckerSuite.check(history.history, criteria: ImportedKnowledge.criteria)
    let findings = history.adapt(report.checkerReport).findings
    return findings.first { $0.guarantee == guarantee }?.judgement.verdict
  }

  private static let twice = ["enqueue ok 4", "enqueue ok 4"]
  private static let ledgers: [(steps: [String], lost: Int, duplicated: Int)] = [
    (twice + ["dequeue ok 4", "drain ok [4]"], 0, 0),
    (twice + ["drain ok [4]"], 1, 0),
    (twice + ["drain ok []"], 2, 0),
    (twice + ["drain ok [4 4 4]"], 0, 1),
    (twice + ["dequeue info [4]", "dequeue ok [4]", "drain ok []"], 0, 0),
    (["enqueue info 4", "enqueue ok 4", "drain ok [4]"], 0, 0),
    (["enqueue info 4", "enqueue ok 4", "drain ok [4 4]"], 0, 0),
    (["enqueue ok 4", "enqueue fail 4", "drain ok [4]"], 0, 0),
    (["enqueue ok :a", "enqueue ok 1", "enqueue ok :a", "drain ok [:a 1]"], 1, 0),
    (["enqueue ok 4", "dequeue ok 4", "dequeue ok 4", "enqueue ok 4", "drain ok []"], 1, 1),
  ]

  @Test(arguments: ledgers.indices) func valuesCountAsAMultiset(row: Int) throws {
    let (steps, lost, duplicated) = Self.ledgers[row]
    let history = try imported(steps).history
    let report = CheckerSuite.check(history, criteria: ImportedKnowledge.criteria)
    let totals = try #require(report.totals.first)
    #expect(totals[.lost] == lost, "\(steps)")
    #expect(totals.duplicated == duplicated, "\(steps)")
    #expect(try verdict(on: .atLeastOnce, of: steps) == (lost == 0 ? .valid : .invalid))
    #expect(try verdict(on: .integrity, of: steps) != .invalid)
  }

  @Test func aValueThatNobodyEnqueuedIsStillAPhantom() throws {
    #expect(try verdict(on: .integrity, of: Self.twice + ["drain ok [4 4 5]"]) == .invalid)
  }

  @Test func orderIsValidOrUnknown() throws {
    let steps = ["enqueue ok 1", "enqueue ok 2", "enqueue ok 1"]
    #expect(try verdict(on: .linearizableFIFO, of: steps + ["drain ok [1 2 1]"]) == .valid)
    // Legal, but only if the first 1 is the indeterminate enqueue's.
    let legal = ["enqueue info 1", "enqueue ok 2", "enqueue ok 1", "drain ok [1 2 1]"]
    #expect(try verdict(on: .linearizableFIFO, of: legal) == .unknown)
  }
}
