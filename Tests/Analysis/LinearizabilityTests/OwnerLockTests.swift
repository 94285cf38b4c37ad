import Environment
import TestNeeds
import Testing

@testable import Linearizability

/// The `owner-mutex` model, and the warning of `mutex` about releases by other processes.
@Suite struct OwnerLockTests {
  private static let held = ["0 invoke acquire", "0 ok acquire"]
  private static let second = ["1 invoke acquire", "1 ok acquire"]

  private func report(_ model: ModelName, _ lines: [String]) throws -> CounterexampleReport? {
    try GeneralCheck.run(model, RecordedText.edn(lines)).report
  }

  @Test(arguments: [
    (0, "ok", true, true), (0, "info", true, true), (0, "fail", false, false),
    (2, "ok", true, false), (2, "info", true, false), (2, "fail", false, false),
  ])
  func onlyTheHolderReleases(process: Int, type: String, mutex: Bool, owner: Bool) throws {
    let release = ["\(process) invoke release", "\(process) \(type) release"]
    let lines = Self.held + release + Self.second
    let verdicts = [try report(.mutex, lines) == nil, try report(.ownerMutex, lines) == nil]
    #expect(verdicts == [mutex, owner])
  }

  @Test func theLockIsNotReentrant() throws {
    let found = try #require(try report(.ownerMutex, Self.held + Self.held))
    #expect(found.statesAtReturn == ["held by process 0"])
  }

  @Test func theWarningNamesTheFirstUnheldRelease() throws {
    let calls = [
      LockCall(process: 0, isAcquire: true, from: 1, to: 2),
      LockCall(process: 7, isAcquire: false, from: 3, to: 4),
      LockCall(process: 0, isAcquire: false, from: 5, to: 6),
      LockCall(process: 0, isAcquire: false, from: 7, to: 8),
    ]
    let text = try #require(LockCall.warning(calls))
    #expect(text.hasPrefix("Process 7 released the lock on lines 3-4"))
    #expect(text.contains("2 such releases") && text.contains("owner-mutex"))
    #expect(LockCall.warning([calls[0], calls[2]]) == nil)
    #expect(LockCall.warning([calls[1]], isHeldInitially: true) == nil)
    #expect(LockCall.warning([calls[1], calls[2]], isHeldInitially: true) != nil)
  }

  /// From the text to the verdict, against a search that shares no code with the model.
  @Test(.needs(.time, gate: .extended)) func verdictsAgreeWithBruteForce() throws {
    var (valid, invalid, hidden) = (0, 0, 0)
    for seed in 0..<UInt64(600) {
      let (lines, calls) = LockCall.history(seed: seed)
      let expected = LockCall.hasOrder(calls, holder: nil)
      let found = try report(.ownerMutex, lines)
      try #require((found == nil) == expected, "seed \(seed): \(lines)")
      try #require(found?.causes.isEmpty != true, "seed \(seed): \(lines)")
      if expected { valid += 1 } else { invalid += 1 }
      if try (report(.mutex, lines) == nil) != expected {
        hidden += 1
        try #require(!expected && LockCall.warning(calls) != nil, "seed \(seed): \(lines)")
      }
    }
    #expect(valid > 60 && invalid > 60 && hidden > 5, "\(valid) \(invalid) \(hidden)")
  }
}

/// An acquire or release that did not fail; `from` and `to` are line numbers.
private struct LockCall {
  var process: Int64
  var isAcquire: Bool
  var from: Int
  var to: Int?

  var function: String { isAcquire ? "acquire" : "release" }

  /// Three clients of a lock service that grants one in four requests that it should refuse.
  static func history(seed: UInt64) -> (lines: [String], calls: [LockCall]) {
    var draws = SeededGenerator(seed: seed)
    var processes: [Int64] = [0, 1, 2]
    var open: [LockCall?] = [nil, nil, nil]
    var holder: Int64?
    var lines: [String] = []
    var calls: [LockCall] = []
    for line in 1...16 {
      let client = draws.index(of: 3)
      let process = processes[client]
      guard var call = open[client] else {
        let isAcquire = (holder != process) != (draws.index(of: 4) == 0)
        let invoked = LockCall(process: process, isAcquire: isAcquire, from: line)
        open[client] = invoked
        lines.append("\(process) invoke \(invoked.function)")
        continue
      }
      open[client] = nil
      let isLegal = call.isAcquire ? holder == nil : holder == process
      let isGranted = isLegal || draws.index(of: 4) == 0
      let isIndeterminate = draws.index(of: 8) == 0
      if isGranted { holder = call.isAcquire ? process : nil }
      if isIndeterminate { processes[client] += 3 } else { call.to = line }
      if isGranted || isIndeterminate { calls.append(call) }
      let type = isIndeterminate ? "info" : isGranted ? "ok" : "fail"
      lines.append("\(process) \(type) \(call.function)")
    }
    calls += open.compactMap { $0 }
    return (lines, calls.sorted { $0.from < $1.from })
  }

  /// Tries every order that respects real time.
  static func hasOrder(_ calls: [LockCall], holder: Int64?) -> Bool {
    guard let deadline = calls.compactMap(\.to).min() else { return true }
    for (index, call) in calls.enumerated() where call.from < deadline {
      guard call.isAcquire ? holder == nil : holder == call.process else { continue }
      var rest = calls
      rest.remove(at: index)
      if hasOrder(rest, holder: call.isAcquire ? call.process : nil) { return true }
    }
    return false
  }

  static func warning(_ calls: [LockCall], isHeldInitially: Bool = false) -> String? {
    let operations = calls.indices.map { (number: Int) -> ConcurrentOperation<Lock.Operation> in
      let call = calls[number]
      return ConcurrentOperation(
        number: number, call.isAcquire ? Lock.Operation.acquire : Lock.Operation.release,
        from: Int64(call.from), to: call.to.map { Int64($0) })
    }
    return UnheldReleases.warning(in: operations, isHeldInitially: isHeldInitially) {
      CallSite(process: calls[$0].process, invoked: calls[$0].from, completed: calls[$0].to)
    }
  }
}

extension OwnerLock: DrawnModel {
  func draw(in state: Int64?, _ draws: inout SeededGenerator) -> Operation {
    if let state { return .release(process: state) }
    return .acquire(process: Int64(draws.index(of: 3)))
  }

  func mangled(_ operation: Operation, _ draws: inout SeededGenerator) -> Operation {
    let process = Int64(draws.index(of: 3))
    return draws.index(of: 2) == 0 ? .acquire(process: process) : .release(process: process)
  }
}
