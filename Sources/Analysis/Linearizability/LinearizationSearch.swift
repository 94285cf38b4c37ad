/// Searches for a linearization: depth first (Wing and Gong, 1993), with a table of visited
/// configurations (Lowe, 2017).
///
/// It has no clock: the caller advances it by steps, and it stops at its memory limit. These
/// reductions preserve the verdict:
/// - A read-only operation takes effect as soon as it can, and no alternative is tried.
/// - Crashed operations are tried last, and equal ones in the order of their invocations.
/// - A crashed operation is not used if it leaves the state unchanged, or if the next operation
///   leads to the same state without it.
/// - A configuration is skipped if a visited one covers it (see `ConfigurationTable`).
/// - All dead states count as one, which is abandoned if a read must precede every reset.
package struct LinearizationSearch<M: Model>: Sendable {
  enum Outcome: Hashable, Sendable {
    case linearizable
    /// In no order; every attempt ended before or at this event, counted from 0.
    case notLinearizable(furthest: Int)
    case outOfMemory
  }

  private struct Frame: Sendable {
    var operation: Int32
    /// Which of the successors was chosen.
    var choice: Int32
    /// The state before.
    var state: UInt32
    /// Whether nothing else has to be tried instead.
    var isForced: Bool
  }

  private enum Role: Sendable {
    case read
    /// Leaves a dead state; see `DeadStates`.
    case reset
    case update
  }

  /// How many events are examined to find out whether a dead state can be left in time.
  private static var lookahead: Int { 256 }

  private let model: M
  private let operations: [ConcurrentOperation<M.Operation>]
  private let maximumBytes: Int
  /// By operation: its bit among the completed or among the crashed ones.
  private var bits: [Int32] = []
  /// By operation: the equal one before it if neither returned, -1 for none.
  private var twins: [Int32] = []
  /// The operations that never returned.
  private var crashes: [Int] = []
  private var roles: [Role] = []
  private let deadStates: DeadStates<M.State, M.Operation>?
  /// The number of the state that stands for all dead states, once one has been reached.
  private var deadState: UInt32?
  /// The event at which the first crashed reset is invoked.
  private var firstCrashedReset = Int.max
  private var list: EventList
  private var states: StateTable<M>
  private var table = ConfigurationTable()
  private var configuration: Configuration
  private var state: UInt32
  private var stack: [Frame] = []
  /// The event that is looked at; at a return, before it is given up, those that never returned.
  private var cursor: Int
  private var crash = 0
  private var choice = 0
  private var furthest = 0
  /// Whether the configuration has just been entered, so that its reads have not been tried.
  private var isEntering = true
  private(set) var outcome: Outcome?
  /// What the states of a step cost, in steps.
  private var charge = 0
  /// How many steps were made, of which large states make more.
  private(set) var steps = 0

  /// A search; the operations are in the order of their invocations.
  init(
    _ model: M, _ operations: [ConcurrentOperation<M.Operation>], from initial: M.State? = nil,
    maximumBytes: Int
  ) {
    self.model = model
    self.operations = operations
    self.maximumBytes = maximumBytes
    let deadStates = model.deadStates(in: operations)
    self.deadStates = deadStates
    var (completed, crashed) = (0, 0)
    var last: [M.Operation: Int32] = [:]
    for (place, operation) in operations.enumerated() {
      if operation.to != nil, model.isReadOnly(operation.operation) {
        roles.append(.read)
      } else {
        roles.append(deadStates?.isReset(operation.operation) == true ? .reset : .update)
      }
      if operation.to != nil {
        bits.append(Int32(completed))
        twins.append(-1)
        completed += 1
      } else {
        crashes.append(place)
        bits.append(Int32(crashed))
        twins.append(last.updateValue(Int32(place), forKey: operation.operation) ?? -1)
        crashed += 1
      }
    }
    list = EventList(operations)
    cursor = list.first
    configuration = Configuration(completed: completed, crashed: crashed)
    states = StateTable(model)
    state = states.number(of: initial ?? model.initial)
    for place in crashes where roles[place] == .reset {
      firstCrashedReset = min(firstCrashedReset, list.invocation(of: place))
    }
  }

  /// The memory of the tables, the operations and their events.
  var bytes: Int {
    table.bytes + states.bytes + stack.capacity * MemoryLayout<Frame>.stride
      + operations.count * (MemoryLayout<ConcurrentOperation<M.Operation>>.stride + 48)
  }

  /// Makes so many steps at most; the outcome if there is one.
  mutating func advance(by count: Int) -> Outcome? {
    var left = count
    while outcome == nil, left > 0 {
      charge = 0
      step()
      left -= min(left, 1 + charge)
    }
    steps += count - left
    return outcome
  }

  private mutating func step() {
    if list.returnCount == 0 {
      outcome = .linearizable
    } else if isEntering {
      isEntering = false
      enter()
    } else if !list.isReturn(cursor) {
      let place = list.operation(cursor)
      if roles[place] == .read { moveOn() } else { attempt(place, isCrashed: false) }
    } else if crash < crashes.count, list.invocation(of: crashes[crash]) < cursor {
      attemptCrash(crashes[crash])
    } else {
      furthest = max(furthest, cursor - 1)
      abandon()
    }
  }

  /// Applies a read if one is possible, and abandons a dead state that cannot be left in time.
  private mutating func enter() {
    if state == deadState {
      if !canLeaveDeadState() { abandon() }
      return
    }
    let current = states[state]
    var event = list.first
    var scanned = 0
    while !list.isReturn(event) {
      let place = list.operation(event)
      if roles[place] == .read, model.step(current, operations[place].operation).isPossible {
        if !apply(place, leadingTo: state, isCrashed: false) { abandon() }
        break
      }
      event = list.event(after: event)
      scanned += 1
    }
    charge += scanned >> 2
  }

  /// False if some read returns before any remaining reset is invoked.
  private func canLeaveDeadState() -> Bool {
    var event = list.first
    for _ in 0..<Self.lookahead {
      if event == EventList.end || event > firstCrashedReset { return true }
      switch roles[list.operation(event)] {
      case .reset: return true
      case .read: if list.isReturn(event) { return false }
      case .update: break
      }
      event = list.event(after: event)
    }
    return true
  }

  private mutating func abandon() {
    if !backtrack() { outcome = .notLinearizable(furthest: furthest) }
  }

  private mutating func attemptCrash(_ place: Int) {
    let isTwinEffective =
      twins[place] < 0 || configuration.hasCrashed(Int(bits[Int(twins[place])]))
    if isTwinEffective, !configuration.hasCrashed(Int(bits[place])) {
      attempt(place, isCrashed: true)
    } else {
      moveOn()
    }
  }

  /// Lets the operation that is looked at take effect, or goes on to the next.
  private mutating func attempt(_ place: Int, isCrashed: Bool) {
    if state == deadState, roles[place] == .update {
      if choice > 0 || !apply(place, leadingTo: state, isCrashed: isCrashed) { moveOn() }
      return
    }
    switch model.step(states[state], operations[place].operation) {
    case .none: moveOn()
    case .one(let next):
      let isSkipped = choice > 0 || makesLastCrashRedundant(place, next)
      if isSkipped || !apply(place, next, isCrashed: isCrashed) { moveOn() }
    case .several(let next):
      while choice < next.count {
        if apply(place, next[choice], isCrashed: isCrashed) { return }
        choice += 1
      }
      moveOn()
    }
  }

  /// Whether the last operation crashed and this one leads to `next` without it, too.
  private func makesLastCrashRedundant(_ place: Int, _ next: M.State) -> Bool {
    guard let last = stack.last, operations[Int(last.operation)].to == nil,
      case .one(let direct) = model.step(states[last.state], operations[place].operation)
    else { return false }
    return direct == next
  }

  private mutating func moveOn() {
    if list.isReturn(cursor) { crash += 1 } else { cursor = list.event(after: cursor) }
    choice = 0
  }

  /// Lets an operation take effect if that leads to somewhere new.
  private mutating func apply(_ place: Int, _ next: M.State, isCrashed: Bool) -> Bool {
    charge += model.footprint(of: next) >> 10
    guard deadStates?.contains(next) == true else {
      let number = states.number(of: next)
      return apply(place, leadingTo: number, isCrashed: isCrashed)
    }
    if let deadState { return apply(place, leadingTo: deadState, isCrashed: isCrashed) }
    let number = states.number(of: next)
    deadState = number
    return apply(place, leadingTo: number, isCrashed: isCrashed)
  }

  private mutating func apply(_ place: Int, leadingTo number: UInt32, isCrashed: Bool) -> Bool {
    if isCrashed, number == state { return false }
    mark(place, isCrashed: isCrashed)
    switch table.insert(configuration, state: number) {
    case true?: break
    case false?:
      unmark(place, isCrashed: isCrashed)
      return false
    case nil:
      outcome = .outOfMemory
      return true
    }
    stack.append(
      Frame(
        operation: Int32(place), choice: Int32(choice), state: state,
        isForced: roles[place] == .read))
    if !isCrashed { list.remove(place) }
    state = number
    cursor = list.first
    crash = 0
    choice = 0
    isEntering = true
    if bytes > maximumBytes { outcome = .outOfMemory }
    return true
  }

  /// Takes the last decision back that could have been another; false if there is none.
  private mutating func backtrack() -> Bool {
    while let frame = stack.popLast() {
      let place = Int(frame.operation)
      let isCrashed = operations[place].to == nil
      if !isCrashed { list.restore(place) }
      unmark(place, isCrashed: isCrashed)
      state = frame.state
      guard !frame.isForced else { continue }
      cursor = isCrashed ? list.firstReturn : list.invocation(of: place)
      crash = isCrashed ? Int(bits[place]) : 0
      choice = Int(frame.choice) + 1
      return true
    }
    return false
  }

  private mutating func mark(_ place: Int, isCrashed: Bool) {
    if isCrashed {
      configuration.setCrashed(Int(bits[place]))
    } else {
      configuration.set(Int(bits[place]))
    }
  }

  private mutating func unmark(_ place: Int, isCrashed: Bool) {
    if isCrashed {
      configuration.clearCrashed(Int(bits[place]))
    } else {
      configuration.clear(Int(bits[place]))
    }
  }
}
