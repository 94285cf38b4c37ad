import Environment
import TestNeeds
import Testing

@testable import Linearizability

/// The reductions of the search and the sweep keep the verdict and save the steps they should.
@Suite struct SearchReductionTests {
  private typealias StoreCall = ConcurrentOperation<KeyValueStore.Operation>

  private func numbered<Operation>(
    _ calls: [(Operation, Int64, Int64?)]
  ) -> [ConcurrentOperation<Operation>] {
    calls.enumerated().map { number, call in
      ConcurrentOperation(number: number, call.0, from: call.1, to: call.2)
    }
  }

  /// Nil if the search needs more steps.
  private func hasOrder<M: Model>(
    _ model: M, _ operations: [ConcurrentOperation<M.Operation>], steps: Int
  ) -> Bool? {
    var search = LinearizationSearch(model, operations, maximumBytes: 1 << 26)
    switch search.advance(by: steps) {
    case .linearizable?: return true
    case .notLinearizable?: return false
    case .outOfMemory?, nil: return nil
    }
  }

  /// One key with puts and appends of ambiguous strings; about a third of the gets are altered.
  private func storeHistory(seed: UInt64, pieces: [String]) -> [StoreCall] {
    var draws = SeededGenerator(seed: seed)
    var calls: [StoreCall] = []
    var value = ""
    for number in 0..<8 {
      let piece = pieces[draws.index(of: pieces.count)]
      let from = Int64(number - draws.index(of: 5))
      var to: Int64? = Int64(number + draws.index(of: 5))
      let operation: KeyValueStore.Operation
      switch draws.index(of: 6) {
      case 0, 1:
        operation = .get(key: "k", draws.index(of: 3) == 0 ? piece + value + piece : value)
      case 2:
        operation = .put(key: "k", piece)
        value = piece
      default:
        operation = .append(key: "k", piece)
        value += piece
      }
      if !KeyValueStore().isReadOnly(operation), draws.index(of: 5) == 0 { to = nil }
      calls.append(StoreCall(number: number, operation, from: from, to: to))
    }
    return EventOrder.inOrder(calls)
  }

  @Test(
    .needs(.time, gate: .extended),
    arguments: [
      ["a", "b", "ab", "c", "d", ""], ["\r", "\n", "x", "y"], ["e", "\u{301}", "\u{E9}", "x"],
      ["K", "\u{212A}", "x"],
    ]) func storesAgreeWithBruteForce(pieces: [String]) throws
  {
    let model = KeyValueStore()
    var valid = 0
    for seed in 0..<(200 as UInt64) {
      let calls = storeHistory(seed: seed, pieces: pieces)
      let expected = OrderSearch.exists(model, calls)
      try #require(hasOrder(model, calls, steps: 10_000_000) == expected, "\(calls)")
      var sweep = ConfigurationSweep(model, calls, maximumBytes: 1 << 26)
      let survives = sweep.advance(by: .max) == .survives
      try #require(survives == expected, "\(calls)")
      if expected { valid += 1 }
    }
    #expect(valid > 20 && valid < 180)
  }

  @Test(arguments: [("", false), ("ab", false), ("a\r", false), ("abc", true), ("c", true)])
  func aValueIsDeadIfNoGetStartsWithIt(value: String, isDead: Bool) throws {
    let values = ["b", "ab", "a\r\n"]
    let calls = values.map { StoreCall(number: 0, .get(key: "k", $0), from: 0, to: 1) }
    let deadStates = try #require(KeyValueStore().deadStates(in: calls))
    let found = deadStates.contains(value)
    #expect(found == isDead)
  }

  private func appendsAfterAPut(_ count: Int, get value: String) -> [StoreCall] {
    var calls: [(KeyValueStore.Operation, Int64, Int64?)] = [(.put(key: "k", "p"), 0, 1)]
    for number in 0..<count { calls.append((.append(key: "k", "<\(number)>"), 2, 3)) }
    calls.append((.get(key: "k", value), 4, 5))
    return numbered(calls)
  }

  @Test func aGetDeterminesTheOrderOfConcurrentAppends() {
    let value = "p" + (0..<40).reversed().map { "<\($0)>" }.joined()
    let model = KeyValueStore()
    #expect(hasOrder(model, appendsAfterAPut(40, get: value), steps: 20_000) == true)
    #expect(hasOrder(model, appendsAfterAPut(40, get: value + "!"), steps: 20_000) == false)
  }

  /// Nine appends have 362,880 orders, which would not fit in the memory limit.
  @Test func tooManyStatesAreOmittedFromACounterexample() {
    let check = LinearizabilityCheck(KeyValueStore(), maximumBytes: 1 << 22)
    let verdict = check.verdict(on: appendsAfterAPut(9, get: "p")) { false }
    guard case .notLinearizable(let example) = verdict else {
      Issue.record("\(verdict)")
      return
    }
    #expect(example.certainty == .verified)
    #expect(example.window.map(\.number) == [10])
    #expect(example.states.isEmpty)
  }

  @Test func subsetsOfCrashedWritesAreNotEnumerated() {
    var calls: [(Register.Operation, Int64, Int64?)] = []
    for value in 0..<(70 as Int64) { calls.append((.write(value), 0, nil)) }
    calls.append((.read(69), 1, 2))
    calls.append((.read(3), 3, 4))
    calls.append((.read(69), 5, 6))
    let operations = numbered(calls)
    #expect(hasOrder(Register(), operations, steps: 100_000) == false)
    var sweep = ConfigurationSweep(Register(), operations, maximumBytes: 1 << 26)
    let outcome = sweep.advance(by: 100_000)
    #expect(outcome == .fails(event: 75))
  }

  @Test func slotSetsAgreeWithSets() {
    var draws = SeededGenerator(seed: 1)
    var slots = SlotSet()
    var expected: Set<Int> = []
    let members = [0, 1, 63, 64, 127, 128, 300]
    for _ in 0..<500 {
      let (slotsBefore, expectedBefore) = (slots, expected)
      let member = members[draws.index(of: members.count)]
      if expected.remove(member) != nil {
        slots.remove(member)
      } else {
        expected.insert(member)
        slots.insert(member)
      }
      var rebuilt = SlotSet()
      for member in expected { rebuilt.insert(member) }
      #expect(slots == rebuilt)
      #expect(members.filter { slots.contains($0) } == expected.sorted())
      #expect(slots.isSubset(of: slotsBefore) == expected.isSubset(of: expectedBefore))
    }
  }

  @Test func valuesAreNumberedInOrderOfFirstUse() {
    var values = DenseValues()
    var given: [Int64?] = [nil, Int64.min, Int64.max]
    for number in 0..<(1000 as Int64) { given.append(number << 32) }
    for _ in 0..<2 {
      let numbers = given.map { Int(values.number(of: $0)) }
      #expect(numbers == Array(given.indices))
    }
  }
}
