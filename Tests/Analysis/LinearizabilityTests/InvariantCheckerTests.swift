import TestNeeds
import Testing

@testable import Linearizability

/// The `counter` and `set-full` models.
@Suite struct InvariantCheckerTests {
  /// Sequential calls from steps such as `ok 1, info 2, read 3`; all but `read` are adds.
  private func history(_ steps: String) throws -> GeneralHistory {
    var lines: [String] = []
    for (process, step) in steps.split(separator: ",").enumerated() {
      let words = step.split(separator: " ", maxSplits: 1)
      if words[0] == "read" {
        let argument = words[1].hasPrefix("[:k") ? "\(words[1].prefix(4)) nil]" : "nil"
        lines += ["\(process) invoke read \(argument)", "\(process) ok read \(words[1])"]
      } else {
        lines += ["\(process) invoke add \(words[1])", "\(process) \(words[0]) add \(words[1])"]
      }
    }
    return try GeneralHistory(parsing: RecordedText.edn(lines))
  }

  private func check(
    _ model: ModelName, _ steps: String, initial: String = "", isOver: Bool = false
  ) throws -> GeneralOutcome {
    try GeneralCheck.run(
      model: model, initial: InitialState(initial, of: model), history: history(steps),
      maximumBytes: 0, isOver: { isOver })
  }

  private func verdict(_ outcome: GeneralOutcome) -> String {
    outcome.verdict == .linearizable ? "valid" : outcome.report == nil ? "unknown" : "invalid"
  }

  @Test(arguments: [
    ("ok 2, info 3, read 5, read 2", "valid"), ("ok 2, read 1", "invalid"),
    ("ok 2, fail 3, read 5", "invalid"), ("read 0, ok 1", "unknown"),
    ("info 2, read 0", "unknown"), ("info 2, read 2", "unknown"), ("ok 0, read 0", "unknown"),
    ("info 2, read 0, ok 1", "unknown"), ("info 2, read 3", "invalid"),
    ("ok 1, info 2, info -3, read -2, read 3", "valid"), ("ok 2, ok -3, read 2", "invalid"),
    ("read nil, ok 1, read 1", "valid"), ("ok 1, read 1, read nil", "invalid"),
    ("ok 9223372036854775807, ok 1, read 9223372036854775808N", "valid"),
    ("ok 9223372036854775807, ok 1, read -9223372036854775808", "invalid"),
    ("ok -9223372036854775808, ok 1, read -9223372036854775807", "valid"),
    ("ok [:k1 1], ok [:k2 2], read [:k1 1]", "valid"),
    ("ok [:k1 1], ok [:k2 2], read [:k1 3]", "invalid"),
  ]) func counter(steps: String, expected: String) throws {
    #expect(try history(steps).inferredModel() == .counter)
    #expect(verdict(try check(.counter, steps)) == expected)
  }

  /// A stale read of 0 lies between an add of 3 and a read that `end` completes.
  @Test(arguments: [
    (":ok :value 3 :final? true", false, "valid"), (":ok :value 3 :final? true", true, "invalid"),
    (":ok :value 2 :final? true", false, "invalid"),
    (":ok :value 3 :final? false", false, "invalid"),
    (":ok :value 3 :final? nil", false, "invalid"), (":info :final? true", false, "unknown"),
  ]) func finalReadsDecideACounter(end: String, checksAll: Bool, expected: String) throws {
    let start = ["0 invoke add 3", "0 ok add 3", "1 invoke read", "1 ok read 0", "2 invoke read"]
    let text = RecordedText.edn(start) + "{:process 2 :f :read :type \(end)}".utf8
    var options = GeneralOptions()
    options.checksAllReads = checksAll
    let outcome = try GeneralCheck.run(
      model: .counter, options: options, history: GeneralHistory(parsing: text), maximumBytes: 0,
      isOver: { false })
    #expect(verdict(outcome) == expected)
    #expect(outcome.notes.count == (end.hasSuffix("true") && !checksAll ? 1 : 0))
  }

  /// An add of 3 is acknowledged, one of 5 is indeterminate, and one of 10 follows the final read.
  @Test(arguments: [(13, "valid"), (18, "valid"), (3, "invalid"), (15, "invalid")])
  func aFinalReadIsASumOfAdds(value: Int, expected: String) throws {
    let start = ["0 invoke add 3", "0 ok add 3", "1 invoke add 5", "1 info add 5", "2 invoke read"]
    let end = """
      {:process 2 :f :read :type :ok :value \(value) :final? true}
      {:process 0 :f :add :type :invoke :value 10}
      {:process 0 :f :add :type :ok :value 10}
      """
    #expect(verdict(try GeneralCheck.run(.counter, RecordedText.edn(start) + end.utf8)) == expected)
  }

  @Test func aJSONInvocationCanMarkAFinalRead() throws {
    let text = """
      {"process": 0, "type": "invoke", "f": "read", "final?": true}
      {"process": 0, "type": "ok", "f": "read", "value": 0}
      {"process": 0, "type": "invoke", "f": "read", "final?": null}
      """
    #expect(try GeneralHistory(parsing: Array(text.utf8)).calls.map(\.isFinal) == [true, false])
  }

  /// The only read overlaps the first change, so it is evidence only if it shows that change.
  @Test(arguments: [
    (ModelName.set, "add", "[]", "unknown"), (.set, "add", "[1]", "valid"),
    (.register, "write", "nil", "unknown"), (.register, "write", "1", "valid"),
    (.counter, "add", "0", "unknown"), (.counter, "add", "1", "valid"),
  ]) func aConcurrentRead(model: ModelName, change: String, read: String, expected: String) throws {
    let lines = [
      "0 invoke \(change) 1", "1 invoke read", "1 ok read \(read)", "0 ok \(change) 1",
      "0 invoke \(change) 2", "0 ok \(change) 2",
    ]
    #expect(verdict(try GeneralCheck.run(model, RecordedText.edn(lines))) == expected)
  }

  /// The counts are stable, lost, stale, never-read, duplicated and unexpected.
  @Test(arguments: [
    ("ok :a, read nil, read #{:a}", "valid", [1, 0, 1, 0, 0, 0]),
    ("ok 1, info 2, fail 3, read [1], ok 4", "valid", [1, 0, 0, 3, 0, 0]),
    ("info 1, read [1], read []", "invalid", [0, 1, 0, 0, 0, 0]),
    ("ok 1, fail 1, read []", "invalid", [0, 1, 0, 0, 0, 0]),
    ("ok 1, ok 2, read [1 2 1], read [1 2]", "invalid", [2, 0, 0, 0, 1, 0]),
    ("ok 1, fail 2, read [1 2 3]", "valid", [2, 0, 0, 0, 0, 2]),
    ("ok 1", "unknown", [0, 0, 0, 1, 0, 0]),
    ("ok [:k1 1], ok [:k2 1], read [:k1 [1]]", "unknown", [1, 0, 0, 1, 0, 0]),
    ("ok [:k1 1], ok [:k2 1], read [:k2 []]", "invalid", [0, 1, 0, 1, 0, 0]),
  ]) func setFull(steps: String, expected: String, counts: [Int]) throws {
    #expect(try history(steps).inferredModel() == .set)
    let outcome = try check(.setFull, steps)
    #expect(verdict(outcome) == expected)
    #expect(outcome.tallies.map(\.count) == counts)
  }

  @Test(arguments: ["ok nil", "ok 1.5", "ok \"1\"", "ok 1, read [1]", "ok \(Int128.max)"])
  func aCounterRejectsOtherValues(steps: String) {
    #expect(throws: GeneralHistoryError.self) { try check(.counter, steps) }
  }

  @Test func initialStateAndDeadlineApply() throws {
    #expect(try check(.counter, "ok 1, read 8", initial: "7").verdict == .linearizable)
    #expect(try check(.setFull, "ok 1, read [1]", initial: "[7]").tallies[1].examples == ["7"])
    #expect(try check(.counter, "ok 1, read 1", isOver: true).verdict == .unknown(.outOfTime))
  }

  @Test func aLossShowsTheAddAndTheFinalRead() throws {
    let report = try #require(try check(.setFull, "ok :a, read [:a], read []").report)
    #expect(report.rows.map(\.operation) == ["add :a", "read"])
    #expect(report.rows.map(\.returned) == [2, 6])
  }

  private struct Call {
    var from: Int
    var to: Int
    var type: String
    var values: [Int]
  }

  /// Four adds and four reads with random intervals, outcomes and values.
  private func random(_ model: ModelName, seed: Int64) throws -> (
    adds: [Call], reads: [Call], counts: [Int]
  ) {
    var digest = StateDigest(seed)
    func next(_ limit: Int) -> Int {
      digest.mix(seed)
      return Int(digest.value % UInt64(limit))
    }
    var free = Array(0..<16)
    var lines = free.map { _ in "" }
    var calls: [Call] = []
    for process in 0..<8 {
      let ends = [free.remove(at: next(free.count)), free.remove(at: next(free.count))].sorted()
      let type = ["ok", "ok", "ok", "info", "fail"][next(5)]
      let isList = model == .setFull && process >= 4
      var values = [model == .counter ? next(7) - 3 : process]
      if isList { values = (0..<4).filter { _ in next(2) == 0 } }
      let text = isList ? "\(values)" : "\(values[0])"
      lines[ends[0]] = "\(process) invoke \(process < 4 ? "add \(text)" : "read")"
      lines[ends[1]] = "\(process) \(type) \(process < 4 ? "add" : "read") \(text)"
      calls.append(Call(from: ends[0], to: ends[1], type: type, values: values))
    }
    let counts = try GeneralCheck.run(model, RecordedText.edn(lines)).tallies.map(\.count)
    return (Array(calls[..<4]), calls[4...].filter { $0.type == "ok" }, counts)
  }

  @Test(.needs(.time, gate: .extended)) func counterAgreesWithEnumeratedSums() throws {
    for seed: Int64 in 0..<2000 {
      let (adds, reads, counts) = try random(.counter, seed: seed)
      let wrong = reads.count { read in
        var sums = [0]
        for add in adds where add.type != "fail" && add.from < read.to {
          let applied = sums.map { $0 + add.values[0] }
          sums = add.type == "ok" && add.to < read.from ? applied : sums + applied
        }
        return sums.allSatisfy { $0 < read.values[0] } || sums.allSatisfy { $0 > read.values[0] }
      }
      try #require(counts == [wrong], "seed \(seed)")
    }
  }

  @Test(.needs(.time, gate: .extended)) func setFullAgreesWithANaiveDefinition() throws {
    for seed: Int64 in 0..<2000 {
      let (adds, reads, counts) = try random(.setFull, seed: seed)
      var expected = [0, 0, 0, 0]
      for add in adds {
        var (known, present, absent) = (add.type == "ok" ? add.to : Int.max, -1, -1)
        for read in reads where read.to > add.from {
          if read.values.contains(add.values[0]) {
            (known, present) = (min(known, read.to), max(present, read.from))
          } else {
            absent = max(absent, read.from)
          }
        }
        expected[present > absent ? 0 : absent > known ? 1 : 3] += 1
        if present > absent, absent > known { expected[2] += 1 }
      }
      try #require(Array(counts.prefix(4)) == expected, "seed \(seed)")
    }
  }
}
