import Environment
import Glibc
import TestNeeds
import Testing

@testable import Linearizability

/// What is decided without a search, against a search through all orders. `STOAT_GENERAL_HISTORIES`
/// says how many histories of each model are drawn.
@Suite struct DirectDecisionTests {
  private var histories: UInt64 {
    getenv("STOAT_GENERAL_HISTORIES").flatMap { UInt64(String(cString: $0)) } ?? 1500
  }

  private func expectAgreement<M: FreshlyDrawn>(
    _ model: M, count: Int, decided share: Double
  ) throws {
    var (good, bad, undecided) = (0, 0, 0)
    for seed in 0..<histories {
      let operations = FreshCalls.make(model, count: 2 + Int(seed) % (count - 1), seed: seed)
      let hasOrder = OrderSearch.exists(model, operations)
      switch model.hasOrder(operations) {
      case true?: good += 1
      case false?: bad += 1
      case nil: undecided += 1
      }
      try #require(
        model.hasOrder(operations) ?? hasOrder == hasOrder, "seed \(seed): \(operations)")
      try #require(
        OrderSearch.exists(model, model.seen(operations)) == hasOrder,
        "seed \(seed): \(operations) \(model.seen(operations))")
    }
    let all = good + bad + undecided
    #expect(good > all / 10 && bad > all / 10, "\(good) \(bad) \(undecided)")
    #expect(Double(good + bad) > Double(all) * share, "\(good) \(bad) \(undecided)")
  }

  @Test(.needs(.time, gate: .extended)) func registersAgree() throws {
    try expectAgreement(Register(), count: 9, decided: 0.99)
    try expectAgreement(Register(initial: 3), count: 8, decided: 0.3)
    try expectAgreement(Register(initial: -1), count: 8, decided: 0.99)
  }

  @Test(.needs(.time, gate: .extended)) func registersWithCompareAndSetAgree() throws {
    try expectAgreement(CASRegister(), count: 9, decided: 0.5)
    try expectAgreement(CASRegister(initial: -1), count: 9, decided: 0.5)
  }

  @Test(.needs(.time, gate: .extended)) func setsAgree() throws {
    try expectAgreement(NumberSet(), count: 9, decided: 0.99)
    try expectAgreement(NumberSet(initial: [1, 77]), count: 8, decided: 0.99)
  }

  @Test(.needs(.time, gate: .extended)) func queuesAgree() throws {
    try expectAgreement(FIFO(), count: 9, decided: 0.5)
  }

  @Test(.needs(.time, gate: .extended)) func storesAgree() throws {
    try expectAgreement(KeyValueStore(), count: 9, decided: 0.5)
    try expectAgreement(KeyValueStore(initial: "<1>"), count: 8, decided: 0.5)
  }

  /// Values that come several times are left to the search, but for what is plain.
  @Test(.needs(.time, gate: .extended)) func repeatedValuesAgree() throws {
    func expect<M: DrawnModel>(_ model: M) throws {
      for seed in 0..<histories {
        let drawn = RandomCalls.make(model, count: 7, crashes: 3, seed: seed)
        let check = LinearizabilityCheck(model, maximumBytes: 1 << 20)
        for (_, operations) in check.parts(of: drawn) {
          let hasOrder = OrderSearch.exists(model, operations)
          try #require(model.hasOrder(operations) ?? hasOrder == hasOrder, "\(operations)")
          try #require(
            OrderSearch.exists(model, model.seen(operations)) == hasOrder, "\(operations)")
        }
      }
    }
    try expect(Register())
    try expect(CASRegister())
    try expect(NumberSet())
    try expect(FIFO())
    try expect(KeyValueStore())
  }

  // MARK: - Many in doubt

  private func crashed<Operation>(
    _ count: Int, _ operation: (Int64) -> Operation
  ) -> [ConcurrentOperation<Operation>] {
    (0..<count).map {
      ConcurrentOperation(number: $0, operation(Int64($0)), from: Int64($0), to: nil)
    }
  }

  /// What is decided, and found out about it, without a look at more than so many configurations.
  private func isLinearizable<M: Model>(
    _ model: M, _ calls: [ConcurrentOperation<M.Operation>],
    _ more: [(M.Operation, Int64, Int64?)]
  ) -> Bool? {
    let operations =
      calls
      + more.enumerated().map { place, call in
        ConcurrentOperation(
          number: calls.count + place, call.0, from: 1000 + call.1, to: call.2.map { 1000 + $0 })
      }
    var looks = 0
    let check = LinearizabilityCheck(model, maximumBytes: 1 << 26)
    switch check.verdict(
      on: operations,
      isOver: {
        looks += 1
        return looks > 5000
      })
    {
    case .linearizable: return true
    case .notLinearizable: return false
    case .unknown: return nil
    }
  }

  /// All of them one after the other, each at an instant of its own.
  private func one<Operation>(
    after another: [Operation]
  ) -> [(Operation, Int64, Int64?)] {
    another.enumerated().map { ($1, Int64($0 * 2), Int64($0 * 2 + 1)) }
  }

  private static let mixed: [Int64] = (0..<64).map { Int64($0 * 7 % 64) }

  @Test(.needs(.time, gate: .extended)) func sixtyFourAddsInDoubtAreNoTrouble() {
    let even: [Int64] = (0..<32).map { Int64($0 * 2) }
    let adds = crashed(64) { NumberSet.Operation.add($0) }
    let model = NumberSet()
    #expect(isLinearizable(model, adds, one(after: [.read(even)])) == true)
    #expect(isLinearizable(model, adds, one(after: [.read(even + [70])])) == false)
    #expect(isLinearizable(model, adds, one(after: [.add(99), .read(even)])) == false)
  }

  @Test func sixtyFourWritesInDoubtAreNoTrouble() {
    let writes = crashed(64) { Register.Operation.write($0) }
    let reads = Self.mixed.map { Register.Operation.read($0) }
    #expect(isLinearizable(Register(), writes, one(after: reads)) == true)
    #expect(isLinearizable(Register(), writes, one(after: reads + [.read(7)])) == false)
    #expect(isLinearizable(Register(), writes, one(after: [.read(99)])) == false)
  }

  @Test(.needs(.time, gate: .extended)) func sixtyFourEnqueuesInDoubtAreNoTrouble() {
    let enqueues = crashed(64) { FIFO.Operation.enqueue($0) }
    let dequeues = Self.mixed.map { FIFO.Operation.dequeue($0) }
    #expect(isLinearizable(FIFO(), enqueues, one(after: dequeues)) == true)
    #expect(isLinearizable(FIFO(), enqueues, one(after: dequeues + [.dequeue(7)])) == false)
  }

  @Test(.needs(.time, gate: .extended)) func sixtyFourAppendsInDoubtAreNoTrouble() {
    typealias Operation = KeyValueStore.Operation
    let appends = crashed(64) { Operation.append(key: "k", "<\($0)>") }
    let text = Self.mixed.map { "<\($0)>" }.joined()
    let model = KeyValueStore()
    let got = Operation.get(key: "k", text)
    #expect(isLinearizable(model, appends, one(after: [got])) == true)
    let twice = Operation.get(key: "k", text + "<7>")
    #expect(isLinearizable(model, appends, one(after: [twice])) == false)
  }

  @Test func sixtyFourPutsInDoubtAreNoTrouble() {
    typealias Operation = KeyValueStore.Operation
    let puts = crashed(64) { Operation.put(key: "k", "v\($0)") }
    let gets = Self.mixed.map { Operation.get(key: "k", "v\($0)") }
    let model = KeyValueStore()
    #expect(isLinearizable(model, puts, one(after: gets)) == true)
    #expect(isLinearizable(model, puts, one(after: gets + [.get(key: "k", "v7")])) == false)
  }

  @Test func sixtyFourReplacementsInDoubtAreNoTrouble() {
    typealias Operation = CASRegister.Operation
    let replacements = crashed(64) {
      Operation.compareAndSet(from: $0, to: $0 + 1, succeeded: nil)
    }
    let model = CASRegister(initial: 0)
    let reads = (1...64 as ClosedRange<Int64>).map { Operation.read($0) }
    #expect(isLinearizable(model, replacements, one(after: reads)) == true)
    #expect(isLinearizable(model, replacements, one(after: reads + [.read(7)])) == false)
  }

  /// Equal operations in doubt are told apart by nobody.
  @Test(.needs(.time, gate: .extended)) func sixtyFourEqualOperationsInDoubtAreNoTrouble() {
    let dequeues = crashed(64) { _ in FIFO.Operation.lostDequeue }
    let enqueues = (0..<65 as Range<Int64>).map { FIFO.Operation.enqueue($0) }
    #expect(isLinearizable(FIFO(), dequeues, one(after: enqueues + [.dequeue(64)])) == true)
    #expect(
      isLinearizable(FIFO(), dequeues, one(after: enqueues + [.enqueue(65), .dequeue(65)]))
        == false)
    let locks = crashed(64) { $0 % 2 == 0 ? Lock.Operation.acquire : .release }
    let acquires = Array(repeating: Lock.Operation.acquire, count: 32)
    #expect(isLinearizable(Lock(), locks, one(after: acquires)) == true)
    #expect(
      isLinearizable(Lock(), locks, one(after: acquires + [.acquire, .acquire])) == false)
  }

  /// Dequeues in doubt explain nothing where everything has an order without them.
  @Test func enqueuesAndDequeuesInDoubtAreNoTrouble() {
    let calls = crashed(96) { $0 % 3 == 0 ? FIFO.Operation.lostDequeue : .enqueue($0) }
    let dequeues = Self.mixed.filter { $0 % 3 != 0 }.map { FIFO.Operation.dequeue($0) }
    #expect(isLinearizable(FIFO(), calls, one(after: dequeues)) == true)
  }

  /// A part that no search gets through does not hide what is wrong with another.
  @Test func aHardPartLeavesTimeForTheOthers() {
    var calls: [ConcurrentOperation<KeyValueStore.Operation>] = []
    func add(_ operation: KeyValueStore.Operation, _ from: Int64, _ to: Int64?) {
      calls.append(ConcurrentOperation(number: calls.count, operation, from: from, to: to))
    }
    // Texts of which one begins as another does, in any order, and none that is ever got.
    for number in 0..<18 {
      add(.append(key: "a", String(repeating: "x", count: number + 1) + "y"), 0, 100)
    }
    add(.append(key: "a", "x"), 0, 100)
    add(.get(key: "a", "z"), 200, 201)
    add(.put(key: "b", "1"), 300, 301)
    add(.put(key: "b", "2"), 302, 303)
    add(.get(key: "b", "1"), 304, 305)
    var looks = 0
    let check = LinearizabilityCheck(KeyValueStore(), maximumBytes: 1 << 30)
    let verdict = check.verdict(on: calls) {
      looks += 1
      return looks > 60
    }
    guard case .notLinearizable(let example) = verdict else {
      Issue.record("\(verdict)")
      return
    }
    #expect(example.part == "b")
  }
}
