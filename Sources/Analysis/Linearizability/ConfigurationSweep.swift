/// Follows all configurations that a thing can be in from event to event (the just-in-time
/// linearization of Lowe, 2017).
///
/// It verifies the results of `LinearizationSearch`, with which it shares only the model, and it
/// finds the states that a counterexample shows. Equal crashed operations take effect in the order
/// of their invocations, and reads as soon as they can. Of two possibilities that differ only in
/// their crashed operations, one that has used a superset of the other's is dropped.
package struct ConfigurationSweep<M: Model>: Sendable {
  /// A state between two events, with the slots of the open operations that have taken effect.
  struct Possibility: Sendable {
    var state: M.State
    /// Operations that return later.
    var completed = SlotSet()
    /// Operations that never return.
    var crashed = SlotSet()
  }
  enum Outcome: Hashable, Sendable {
    /// Some possibility is left after every event.
    case survives
    /// None is left after this event, counted from 0.
    case fails(event: Int)
    case outOfMemory
  }
  /// The last moment at which nothing was open but what never returned.
  struct Calm: Sendable {
    /// How many events came before.
    var event: Int
    var possibilities: [Possibility]
    /// What was open then, each with the first operation that is equal to it.
    var open: [(place: Int32, first: Int32, slot: Int32)] = []
    /// Whether some of the possibilities stand for other dead states as well.
    var isMerged = false

    /// The possible states, each once; none if they are not all known.
    var states: [M.State] {
      guard !isMerged else { return [] }
      var seen: Set<M.State> = []
      return possibilities.compactMap { seen.insert($0.state).inserted ? $0.state : nil }
    }

    /// Whether the operations at these places took effect before.
    func effects(of places: [Int]) -> [Counterexample<M>.EarlierEffect] {
      var firsts: [Int32: Int32] = [:]
      var (sizes, counts): ([Int32: Int], [Int32: Int]) = ([:], [:])
      for (place, first, slot) in open {
        firsts[place] = first
        sizes[first, default: 0] += 1
        for possibility in possibilities where possibility.crashed.contains(Int(slot)) {
          counts[first, default: 0] += 1
        }
      }
      return places.map { place in
        guard let first = firsts[Int32(place)], let count = counts[first] else { return .none }
        return count == possibilities.count * sizes[first, default: 0] ? .certain : .possible
      }
    }
  }
  /// What possibilities have in common if one can dominate the other.
  private struct Group: Hashable, Sendable {
    /// Nil for any dead state.
    var state: M.State?
    var completed: SlotSet
  }
  private struct Entry: Sendable {
    var possibility: Possibility
    /// The previous entry of the same group; -1 for none.
    var previous: Int
    var isDominated = false
  }
  /// The number of possibilities at one return beyond which dead states are merged.
  private static var mergeThreshold: Int { 128 }
  /// How many states at the last return are kept.
  private static var maximumStates: Int { 256 }

  private let model: M
  private let operations: [ConcurrentOperation<M.Operation>]
  private let events: [Int]
  /// By operation: the equal one before it if neither returned, -1 for none, and the first of them.
  private let twins: [(before: Int32, first: Int32)]
  private let maximumBytes: Int
  private let deadStates: DeadStates<M.State, M.Operation>?
  private var place = 0
  private var open: [Int32] = []
  private var openReads: [Int32] = []
  private var openCompleted = 0
  /// By operation: its member in `completed` or `crashed`; -1 before its invocation.
  private var slots: [Int32]
  private var freeSlots: [Int32] = []
  private var possibilities: [Possibility]
  private var isMerged = false
  /// The possibilities found at the current return, and the last entry of each group.
  private var entries: [Entry] = []
  private var groups: [Group: Int] = [:]
  /// The entries that are still to be expanded.
  private var pending: [Int] = []
  /// The entries in which the returning operation has taken effect.
  private var survivors: [Int] = []
  private var isReturning = false
  /// The states in which the returning operation has not taken effect.
  private var reached: [M.State] = []
  private var reachedSet: Set<M.State> = []
  /// About how much memory everything that was seen takes.
  private var bytes = 0
  private var calmBytes = 0
  /// What steps cost besides looking at the operations.
  private var charge = 0
  private(set) var calm: Calm
  private(set) var outcome: Outcome?

  /// A sweep; the operations are in the order of their invocations.
  init(_ model: M, _ operations: [ConcurrentOperation<M.Operation>], maximumBytes: Int) {
    self.model = model
    self.operations = operations
    events = EventOrder.events(of: operations)
    twins = Self.twins(in: operations)
    self.maximumBytes = maximumBytes
    deadStates = model.deadStates(in: operations)
    slots = Array(repeating: -1, count: operations.count)
    possibilities = [Possibility(state: model.initial)]
    calm = Calm(event: 0, possibilities: possibilities)
  }

  /// Makes so many steps at most; the outcome if there is one.
  mutating func advance(by count: Int) -> Outcome? {
    var left = count
    while outcome == nil, left > 0 {
      charge = 0
      step()
      left -= min(left, 1 + charge)
    }
    return outcome
  }

  /// The places of the operations that had not returned when it was calm last.
  var window: [Int] {
    var isPast = Array(repeating: false, count: operations.count)
    for event in events[..<calm.event] where event & 1 == 1 { isPast[event >> 1] = true }
    return operations.indices.filter { !isPast[$0] }
  }

  /// Once it has failed at the last event: the states in which the thing can have been then, in
  /// which the operation that returns has not taken effect; the first of them if there are many.
  var statesAtReturn: [M.State] { failsAtLastEvent ? reached : [] }

  /// Whether only the last event leaves no possibility.
  var failsAtLastEvent: Bool { outcome == .fails(event: events.count - 1) }

  /// Whether the operation at a place crashed and has taken effect in a possibility.
  func isEffectiveCrash(_ place: Int, in possibility: Possibility) -> Bool {
    operations[place].to == nil && slots[place] >= 0
      && possibility.crashed.contains(Int(slots[place]))
  }

  private mutating func step() {
    if isReturning {
      work()
    } else if place == events.count {
      outcome = .survives
    } else if events[place] & 1 == 0 {
      invoke(events[place] >> 1)
      place += 1
    } else {
      entries.removeAll(keepingCapacity: true)
      groups.removeAll(keepingCapacity: groups.capacity < 64)
      survivors.removeAll(keepingCapacity: true)
      reached.removeAll(keepingCapacity: true)
      reachedSet.removeAll(keepingCapacity: reachedSet.capacity < 64)
      bytes = calmBytes
      for possibility in possibilities { add(possibility) }
      isReturning = true
    }
  }

  private mutating func invoke(_ operation: Int) {
    if operations[operation].to == nil {
      // Crashed operations stay open, so their number is the next slot.
      slots[operation] = Int32(open.count - openCompleted)
    } else {
      slots[operation] = freeSlots.popLast() ?? Int32(openCompleted)
      openCompleted += 1
      if model.isReadOnly(operations[operation].operation) { openReads.append(Int32(operation)) }
    }
    open.append(Int32(operation))
  }

  /// Expands one possibility before a return, by which the operation must have taken effect.
  private mutating func work() {
    let returning = events[place] >> 1
    guard let entry = pending.popLast() else { return finish(returning) }
    if entries[entry].isDominated { return }
    let possibility = entries[entry].possibility
    if possibility.completed.contains(Int(slots[returning])) {
      survivors.append(entry)
      return
    }
    if reached.count < Self.maximumStates, reachedSet.insert(possibility.state).inserted {
      reached.append(possibility.state)
    }
    if let read = possibleRead(in: possibility) {
      add(possibility, read, possibility.state)
    } else {
      for operation in open where mayTakeEffect(Int(operation), in: possibility) {
        switch model.step(possibility.state, operations[Int(operation)].operation) {
        case .none: break
        case .one(let state): add(possibility, Int(operation), state)
        case .several(let states):
          for state in states { add(possibility, Int(operation), state) }
        }
      }
    }
    if bytes > maximumBytes { outcome = .outOfMemory }
  }

  private func possibleRead(in possibility: Possibility) -> Int? {
    for read in openReads where mayTakeEffect(Int(read), in: possibility) {
      let successors = model.step(possibility.state, operations[Int(read)].operation)
      if successors.isPossible { return Int(read) }
    }
    return nil
  }

  private func mayTakeEffect(_ operation: Int, in possibility: Possibility) -> Bool {
    let slot = Int(slots[operation])
    guard operations[operation].to == nil else { return !possibility.completed.contains(slot) }
    let twin = Int(twins[operation].before)
    return !possibility.crashed.contains(slot)
      && (twin < 0 || possibility.crashed.contains(Int(slots[twin])))
  }

  private static func twins(
    in operations: [ConcurrentOperation<M.Operation>]
  ) -> [(before: Int32, first: Int32)] {
    var known: [M.Operation: (first: Int32, last: Int32)] = [:]
    return operations.indices.map { index in
      let place = Int32(index)
      guard operations[index].to == nil else { return (-1, place) }
      let twin = known[operations[index].operation]
      known[operations[index].operation] = (twin?.first ?? place, place)
      return (twin?.last ?? -1, twin?.first ?? place)
    }
  }

  private mutating func add(_ possibility: Possibility, _ operation: Int, _ state: M.State) {
    var next = possibility
    next.state = state
    charge += model.footprint(of: state) >> 10
    if operations[operation].to != nil {
      next.completed.insert(Int(slots[operation]))
    } else if state == possibility.state {
      return
    } else {
      next.crashed.insert(Int(slots[operation]))
    }
    add(next)
  }

  /// Adds a possibility unless a known one dominates it, and drops those that it dominates.
  private mutating func add(_ possibility: Possibility) {
    var group = Group(state: .some(possibility.state), completed: possibility.completed)
    if entries.count >= Self.mergeThreshold, deadStates?.contains(possibility.state) == true {
      group.state = Optional<M.State>.none
      isMerged = true
    }
    let last = groups[group] ?? -1
    var (other, compared) = (last, 0)
    defer { charge += compared >> 6 }
    while other >= 0 {
      if entries[other].possibility.crashed.isSubset(of: possibility.crashed) { return }
      if possibility.crashed.isSubset(of: entries[other].possibility.crashed) {
        entries[other].isDominated = true
      }
      other = entries[other].previous
      compared += 1
    }
    groups[group] = entries.count
    pending.append(entries.count)
    entries.append(Entry(possibility: possibility, previous: last))
    bytes += size(of: possibility)
  }

  /// A possibility lies in an array and in a dictionary, both of which may be half empty.
  private func size(of possibility: Possibility) -> Int {
    4 * MemoryLayout<Entry>.stride + possibility.completed.footprint
      + possibility.crashed.footprint + model.footprint(of: possibility.state)
  }

  private mutating func finish(_ returning: Int) {
    isReturning = false
    open.removeAll { Int($0) == returning }
    openReads.removeAll { Int($0) == returning }
    openCompleted -= 1
    freeSlots.append(slots[returning])
    possibilities.removeAll(keepingCapacity: true)
    for entry in survivors where !entries[entry].isDominated {
      var survivor = entries[entry].possibility
      survivor.completed.remove(Int(slots[returning]))
      possibilities.append(survivor)
    }
    if possibilities.isEmpty {
      outcome = .fails(event: place)
      return
    }
    place += 1
    if isMerged, let isDead = deadStates?.contains {
      isMerged = possibilities.contains { isDead($0.state) }
    }
    if openCompleted == 0 {
      let crashes = open.map { (place: $0, first: twins[Int($0)].first, slot: slots[Int($0)]) }
      calm = Calm(event: place, possibilities: possibilities, open: crashes, isMerged: isMerged)
      calmBytes = possibilities.reduce(0) { $0 + size(of: $1) }
    }
  }
}
