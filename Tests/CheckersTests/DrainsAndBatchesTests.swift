import Checkers
import Harness
import HistoryFormats
import MemoryHistories
import Operations
import TestNeeds
import Testing

@testable import Judging
@testable import CheckerModels

/// Concurrent drains and batch dequeues in imported histories. Lines are `process type f value`.
@Suite struct DrainsAndBatchesTests {
  private struct Checked {
    var totals: LedgerTotals
    var findings: [Finding]

    var violated: [Guarantee] { findings.filter { $0.judgement == .violated }.map(\.guarantee) }
    var atLeastOnce: Verdict? { findings.first { $0.guarantee == .atLeastOnce }?.judgement.verdict }
  }

  private static let enqueues = (1...3).flatMap {
    ["0 invoke enqueue \($0)", "0 ok enqueue \($0)"]
  }

  private func imported(_ lines: [String]) throws -> JepsenImport {
    let maps = lines.map { line in
      let parts = line.split(separator: " ", maxSplits: 3)
      let value = parts.count > 3 ? parts[3] : "nil"
      return "{:process \(parts[0]) :type :\(parts[1]) :f :\(parts[2]) :value \(value)}\n"
    }
    return try JepsenImport(JepsenHistory(parsing: Array(maps.joined().utf8)), name: "q")
  }

  private func result(of imported: JepsenImport) throws -> Checked {
    let report = CheckerSuite.check(imported.history, criteria: ImportedKnowledge.criteria)
    #expect(report.failures == [])
    let totals = try #require(report.totals.first)
    return Checked(totals: totals, findings: imported.adapt(report.checkerReport).findings)
  }

  /// The result of three confirmed enqueues followed by `lines`.
  private func result(after lines: [String]) throws -> Checked {
    try result(of: imported(Self.enqueues + lines))
  }

  private static let drains: [([String], Verdict, Int)] = [
    (["1 ok drain []", "2 ok drain []", "3 ok drain [1 2 3]"], .valid, 0),
    (["1 ok drain []", "2 ok drain []", "3 ok drain [1 3]"], .invalid, 1),
    (["1 ok drain []", "3 ok drain [1 3]", "2 ok drain []"], .invalid, 1),
    (["3 ok drain [1 3]", "1 ok drain []", "2 ok drain []"], .invalid, 1),
    (["1 ok drain []", "2 ok drain [1]", "3 ok drain [2]"], .invalid, 1),
    (["1 ok drain []", "2 ok drain []", "3 ok drain []"], .invalid, 3),
    (["1 ok drain []", "3 ok drain [1]", "2 fail drain"], .invalid, 2),
    (["2 fail drain", "1 ok drain []", "3 ok drain []"], .invalid, 3),
    (["1 ok drain []", "2 ok drain []", "3 fail drain"], .unknown, 0),
    (["1 ok drain []", "2 ok drain []", "3 info drain [1]"], .unknown, 0),
    (["1 ok drain []", "2 ok drain []", "3 info drain [1 2 3]"], .valid, 0),
    (["1 ok drain []", "2 info drain", "3 ok drain [1]"], .unknown, 0),
    (["1 ok drain []", "2 ok drain []"], .unknown, 0),
  ]

  @Test(arguments: drains.indices) func concurrentDrains(row: Int) throws {
    let (completions, verdict, lost) = Self.drains[row]
    let invocations = ["1 invoke drain", "2 invoke drain", "3 invoke drain"]
    let found = try result(after: invocations + completions)
    #expect(found.atLeastOnce == verdict, "\(completions)")
    #expect(found.totals[.lost] == lost, "\(completions)")
    #expect(verdict == .invalid || found.violated.isEmpty, "\(completions)")
  }

  @Test func aDequeueThatOutlastsTheDrainHidesNoLoss() throws {
    let lines = ["1 invoke dequeue", "2 invoke drain", "2 ok drain [2]", "1 ok dequeue 1"]
    let found = try result(after: lines)
    #expect(found.totals[.lost] == 1)
  }

  /// The completions of successive dequeues, at-least-once, and how many values are lost.
  private static let batches: [([String], Verdict, Int)] = [
    (["ok [1 2]", "ok (3)", "ok []"], .valid, 0),
    (["ok #{3 1 2}"], .valid, 0),
    (["ok 1", "ok [2 nil 3]", "ok nil"], .valid, 0),
    (["ok [1 2]"], .unknown, 0),
    (["ok [1 2]", "ok #{}"], .invalid, 1),
    (["fail [1 2]", "ok [3]", "ok ()"], .invalid, 2),
    (["info nil", "ok []"], .unknown, 0),
    (["info [1]", "ok nil"], .unknown, 0),
    (["info [1 2]", "ok [3]"], .valid, 0),
    (["info [1 2]", "ok [1 2 3]"], .valid, 0),
    (["info [:closed 404]", "ok [1 2 3]"], .valid, 0),
  ]

  private func dequeues(_ completions: [String]) -> [String] {
    completions.enumerated().flatMap { position, completion -> [String] in
      let parts = completion.split(separator: " ", maxSplits: 1)
      return ["\(position + 1) invoke dequeue", "\(position + 1) \(parts[0]) dequeue \(parts[1])"]
    }
  }

  @Test(arguments: batches.indices) func batchDequeues(row: Int) throws {
    let (completions, verdict, lost) = Self.batches[row]
    let found = try result(after: dequeues(completions))
    #expect(found.atLeastOnce == verdict, "\(completions)")
    #expect(found.totals[.lost] == lost && found.totals.phantoms == 0, "\(completions)")
    #expect(verdict == .invalid || found.violated.isEmpty, "\(completions)")
  }

  @Test func anomaliesInsideABatchAreFound() throws {
    let phantom = try result(after: dequeues(["ok [1 2 9 3]"]))
    #expect(phantom.totals.phantoms == 1 && phantom.violated.contains(.integrity))
    let duplicate = try result(after: dequeues(["ok [1 2 2 3]"]))
    #expect(duplicate.totals.duplicated == 1 && duplicate.atLeastOnce == .valid)
    #expect(!duplicate.violated.contains(.integrity))
    let reordered = try result(after: dequeues(["ok [2 1 3]"]))
    #expect(reordered.violated == [.linearizableFIFO])
  }

  @Test(arguments: [
    ["0 invoke enqueue [1 2]", "0 ok enqueue [1 2]", "1 invoke dequeue", "1 ok dequeue [1 2]"],
    ["1 invoke dequeue", "1 ok dequeue [[0 1] [1 2]]"],
    ["1 invoke dequeue", "1 ok dequeue {:id 1}"], ["1 invoke drain", "1 ok drain [{:id 1}]"],
  ])
  func collectionsAsValuesAreRefused(lines: [String]) {
    #expect(throws: JepsenError.self) { try imported(lines) }
  }

  @Test(.needs(.time, gate: .extended), arguments: [false, true])
  func randomHistoriesAreJudgedSoundly(
    isLosing: Bool
  ) throws {
    var conclusive = 0
    for seed in 0..<600 as Range<UInt64> {
      let queue = BatchedQueue(seed: seed, isLosing: isLosing)
      let original = try imported(queue.lines)
      let found = try result(of: original)
      try #require(found.totals[.lost] <= queue.lost, "seed \(seed)")
      try #require(isLosing || found.violated.isEmpty, "seed \(seed): \(found.violated)")
      if queue.isConclusive {
        conclusive += 1
        let verdict: Verdict = isLosing ? .invalid : .valid
        try #require(found.totals[.lost] == queue.lost, "seed \(seed)")
        try #require(found.atLeastOnce == verdict, "seed \(seed)")
      }
      let copy = try JepsenImport(original.history.jepsen(of: QueueID(0)), name: "copy")
      let copied = try result(of: copy)
      try #require(copied.totals[.lost] <= queue.lost, "seed \(seed)")
    }
    #expect(conclusive > 100)
  }
}
