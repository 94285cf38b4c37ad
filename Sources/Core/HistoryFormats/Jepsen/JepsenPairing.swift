import Operations

/// Finds for each operation of a history the one that ends it, and checks the rules of processes.
///
/// A process does one thing after another, and nothing after an `:info`. There is one exception:
/// clients that drain a queue may write each `:dequeue` of the `:drain` down as an operation of
/// its own, while the drain is open.
struct JepsenPairing: Sendable {
  struct Failure: Error {
    var problem: JepsenError.Problem
  }

  private struct State {
    /// What the process has open.
    var open = JepsenHistory.noPartner
    /// The dequeue inside the open drain.
    var inner = JepsenHistory.noPartner
    var function = JepsenFunction.read
    /// Whether a dequeue inside the open drain brought something.
    var hasTaken = false
    /// What an open enqueue puts in, if that is an integer.
    var enqueued: Int64?
    var isRetired = false
  }

  /// Below this number a process is found without a dictionary.
  static let dense: Int64 = 1 << 16

  private(set) var partners: [Int32] = []
  private(set) var outline: JepsenOutline
  private var states: [State] = []
  /// Of processes whose numbers are negative or large.
  private var otherStates: [Int64: State] = [:]
  private var lastTime: Int64?
  /// By how much times go back at most.
  private(set) var setback: Int64 = 0

  /// No operations yet, with room for `capacity`.
  init(capacity: Int) {
    partners.reserveCapacity(capacity)
    outline = JepsenOutline(capacity: capacity)
  }

  /// Takes those of `operations` that it has not seen yet; the earlier ones must be unchanged.
  /// `lines` are those of the operations, for errors.
  mutating func extend(over operations: [JepsenOperation], lines: [Int32]) throws(JepsenError) {
    let first = partners.count
    partners.append(
      contentsOf: repeatElement(JepsenHistory.noPartner, count: operations.count - first))
    for place in first..<operations.count {
      let operation = operations[place].plain
      outline.add(operation, at: place, of: operations)
      do throws(Failure) {
        try take(operation, at: place, of: operations)
      } catch {
        throw JepsenError(line: Int(lines[place]), error.problem)
      }
    }
  }

  @inline(always)
  private mutating func take(
    _ operation: JepsenOperation.Plain, at place: Int, of operations: [JepsenOperation]
  ) throws(Failure) {
    if let time = operation.time {
      if let lastTime, time < lastTime {
        let (difference, overflow) = lastTime.subtractingReportingOverflow(time)
        setback = max(setback, overflow ? .max : difference)
      } else {
        lastTime = time
      }
    }
    guard case .client(let process) = operation.process else { return }
    if process >= 0, process < Self.dense {
      while states.count <= process { states.append(State()) }
      var state = states[Int(process)]
      try step(&state, operation, process, place, operations)
      states[Int(process)] = state
    } else {
      var state = otherStates[process] ?? State()
      try step(&state, operation, process, place, operations)
      otherStates[process] = state
    }
  }

  @inline(always)
  private mutating func step(
    _ state: inout State, _ operation: JepsenOperation.Plain, _ process: Int64, _ place: Int,
    _ operations: [JepsenOperation]
  ) throws(Failure) {
    if state.isRetired { throw Failure(problem: .retired(process: process)) }
    if operation.type == .invoke {
      try begin(&state, operation, process, place, operations)
    } else {
      let began = try end(&state, operation, process, place, operations)
      partners[place] = began
      partners[Int(began)] = Int32(place)
    }
  }

  @inline(always)
  private func begin(
    _ state: inout State, _ operation: JepsenOperation.Plain, _ process: Int64, _ place: Int,
    _ operations: [JepsenOperation]
  ) throws(Failure) {
    if operation.function == .enqueue, operation.integerValue == nil,
      let value = operations[place].value.unfitToEnqueue
    {
      throw Failure(problem: .enqueuedValue(value))
    }
    if state.open == JepsenHistory.noPartner {
      state.open = Int32(place)
      state.hasTaken = false
      state.function = operation.function
      if operation.function == .enqueue { state.enqueued = operation.integerValue }
    } else if state.function == .drain, operation.function == .dequeue,
      state.inner == JepsenHistory.noPartner
    {
      state.inner = Int32(place)
    } else {
      throw Failure(problem: .invokeWhileOpen(process: process))
    }
  }

  /// Ends what the process has open, and returns where it began.
  @inline(always)
  private func end(
    _ state: inout State, _ operation: JepsenOperation.Plain, _ process: Int64, _ place: Int,
    _ operations: [JepsenOperation]
  ) throws(Failure) -> Int32 {
    if state.inner != JepsenHistory.noPartner, operation.function == .dequeue {
      defer { state.inner = JepsenHistory.noPartner }
      if operation.type == .ok, !operations[place].value.isNilOrEmpty { state.hasTaken = true }
      return state.inner
    }
    guard state.open != JepsenHistory.noPartner, state.function == operation.function else {
      throw Failure(
        problem: .endWithoutInvoke(
          operation.type, function: operations[place].functionName, process: process))
    }
    if state.function == .enqueue, let value = operation.integerValue,
      let enqueued = state.enqueued,
      value != enqueued
    {
      throw Failure(
        problem: .syntax("an :enqueue completes with a different :value than it was invoked with"))
    }
    if state.hasTaken, let drained = operations[place].value.drained, !drained.isEmpty {
      throw Failure(
        problem: .syntax("a :drain returns values and also contains successful :dequeues"))
    }
    let began = state.open
    state.open = JepsenHistory.noPartner
    state.inner = JepsenHistory.noPartner
    state.isRetired = operation.type == .info
    return began
  }
}

extension JepsenValue {
  /// The value for people if it is none by which a message could be told from others; strings,
  /// keywords, symbols, characters and large whole numbers are as good as numbers.
  @inline(always)
  fileprivate var unfitToEnqueue: String? {
    switch self {
    case .integer: nil
    case .none: "nil"
    case .pair, .list: "a collection"
    case .text(let text): text.isScalarValue ? nil : text
    }
  }
}

extension String {
  /// Whether this EDN is a scalar other than a fraction or a truth value.
  fileprivate var isScalarValue: Bool {
    guard let first = utf8.first, self != "true", self != "false" else { return false }
    if [UInt8(ascii: "["), UInt8(ascii: "("), UInt8(ascii: "{"), UInt8(ascii: "#")].contains(first)
    {
      return false
    }
    let digits =
      first == UInt8(ascii: "-") || first == UInt8(ascii: "+") ? utf8.dropFirst() : utf8[...]
    guard let digit = digits.first, digit &- 0x30 < 10 else { return true }
    return digits.allSatisfy { $0 &- 0x30 < 10 || $0 == UInt8(ascii: "N") }
  }
}
