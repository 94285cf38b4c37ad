/// Decides about a register without a search, as far as its values tell who wrote what.
///
/// Where all values that were or may have been written differ (Gibbons and Korach, 1997), what
/// returned a value says which write came last. A write, the reads of its value, the
/// compare-and-set that replaced it and so on are a chain, in which the order is known and nothing
/// else can lie. Two chains contradict each other if something of each returned before something of
/// the other began; and if there is no order of several, then two of them do.
struct RegisterDecision {
  typealias Value = Int64?

  /// What was done, whatever the register.
  enum Access {
    case read(Value)
    case write(Int64)
    case replace(Value, Int64)
    /// Found that the value is another one than this.
    case missed(Value)
  }

  struct Call {
    var access: Access
    var from: Int64
    /// Nil if it never returned; then only writes and replacements are given.
    var to: Int64?
  }

  /// A chain from its first return to its last beginning.
  private struct Zone {
    var firstReturn = Int64.max
    var lastBegin = Int64.min
    /// No sooner can the next of the chain take effect.
    var reach = Int64.min

    /// Adds an operation of which only `last`, and what came before that, must have come before;
    /// false if that cannot be.
    mutating func take(_ call: Call, after last: Int64) -> Bool {
      let to = call.to ?? .max
      firstReturn = min(firstReturn, to)
      lastBegin = max(lastBegin, call.from)
      reach = max(reach, call.from)
      return to >= last
    }
  }

  /// The calls of each value, as linked lists in the order of the calls.
  private struct CallLists {
    private var firsts: [Int32]
    private var nexts: [Int32]

    /// `value` gives the list of a call, or `absent`.
    init(values: Int, calls: Int, value: (Int) -> Int32) {
      var firsts = [Int32](repeating: RegisterDecision.absent, count: values)
      var nexts = [Int32](repeating: RegisterDecision.absent, count: calls)
      for place in (0..<calls).reversed() {
        let list = value(place)
        guard list != RegisterDecision.absent else { continue }
        nexts[place] = firsts[Int(list)]
        firsts[Int(list)] = Int32(place)
      }
      self.firsts = firsts
      self.nexts = nexts
    }

    func first(of value: Int32) -> Int? { Self.place(firsts[Int(value)]) }
    func next(after place: Int) -> Int? { Self.place(nexts[place]) }

    private static func place(_ stored: Int32) -> Int? { stored < 0 ? nil : Int(stored) }
  }

  /// No value, or no call.
  private static var absent: Int32 { -1 }

  private let calls: [Call]
  /// Values are numbered by `DenseValues`.
  private let initial: Int32
  private let valueCount: Int
  /// By call: the value that it found, and the value that it wrote.
  private let seen: [Int32]
  private let written: [Int32]
  private let hasMissed: Bool

  init(_ calls: [Call], initial: Value) {
    var values = DenseValues()
    var seen = [Int32](repeating: Self.absent, count: calls.count)
    var written = seen
    var hasMissed = false
    for place in calls.indices {
      switch calls[place].access {
      case .read(let value): seen[place] = values.number(of: value)
      case .write(let value): written[place] = values.number(of: value)
      case .replace(let old, let new):
        seen[place] = values.number(of: old)
        written[place] = values.number(of: new)
      case .missed: hasMissed = true
      }
    }
    self.calls = calls
    self.initial = values.number(of: initial)
    self.valueCount = values.count
    self.seen = seen
    self.written = written
    self.hasMissed = hasMissed
  }

  /// Whether there is an order; nil if that takes a search.
  var hasOrder: Bool? {
    var firstBegins = [Int64?](repeating: nil, count: valueCount)
    var areDistinct = true
    for place in calls.indices where written[place] != Self.absent {
      let value = Int(written[place])
      if firstBegins[value] != nil || written[place] == initial { areDistinct = false }
      firstBegins[value] = min(firstBegins[value] ?? Int64.max, calls[place].from)
    }
    for place in calls.indices where seen[place] != Self.absent && seen[place] != initial {
      guard let to = calls[place].to else { continue }
      // No write of the value had been invoked.
      guard let begin = firstBegins[Int(seen[place])], begin <= to else { return false }
    }
    guard areDistinct else { return nil }
    guard let zones else { return false }
    if contradict(zones) { return false }
    return hasMissed ? nil : true
  }

  /// By call, whether nobody has to think about it, since it never returned and nothing shows that
  /// it happened.
  var isUnseen: [Bool] {
    // What found that a value is not there may have found any other.
    hasMissed ? calls.map { _ in false } : isUnseenByReads
  }

  private var isUnseenByReads: [Bool] {
    var isUnseen = calls.map { $0.to == nil }
    guard isUnseen.contains(true) else { return isUnseen }
    let crashedWriters = CallLists(values: valueCount, calls: calls.count) {
      calls[$0].to == nil ? written[$0] : Self.absent
    }
    var isObserved = [Bool](repeating: false, count: valueCount)
    var observed: [Int32] = []
    for place in calls.indices where calls[place].to != nil {
      observed.append(seen[place])
      while let value = observed.popLast() {
        guard value != Self.absent, !isObserved[Int(value)] else { continue }
        isObserved[Int(value)] = true
        var next = crashedWriters.first(of: value)
        while let writer = next {
          isUnseen[writer] = false
          observed.append(seen[writer])
          next = crashedWriters.next(after: writer)
        }
      }
    }
    return isUnseen
  }

  /// The chains; nil if one contradicts itself.
  private var zones: [Zone]? {
    let isUnseen = isUnseenByReads
    let readers = CallLists(values: valueCount, calls: calls.count) {
      isUnseen[$0] || written[$0] != Self.absent ? Self.absent : seen[$0]
    }
    var followers = [Int32](repeating: Self.absent, count: valueCount)
    var replacements = 0
    for place in calls.indices where !isUnseen[place] {
      guard case .replace = calls[place].access else { continue }
      // A value that was replaced never comes back.
      guard followers[Int(seen[place])] == Self.absent else { return nil }
      followers[Int(seen[place])] = Int32(place)
      replacements += 1
    }
    var zones: [Zone] = []
    var followed = 0
    func follow(_ value: Int32, _ zone: Zone) -> Bool {
      var (zone, value) = (zone, value)
      while true {
        let last = zone.reach
        var reader = readers.first(of: value)
        while let place = reader {
          guard zone.take(calls[place], after: last) else { return false }
          reader = readers.next(after: place)
        }
        let next = Int(followers[Int(value)])
        guard next >= 0 else { break }
        guard zone.take(calls[next], after: zone.reach) else { return false }
        followed += 1
        value = written[next]
      }
      zones.append(zone)
      return true
    }
    // The initial value was written before everything else.
    guard follow(initial, Zone(firstReturn: .min)) else { return nil }
    for place in calls.indices where !isUnseen[place] {
      guard case .write = calls[place].access else { continue }
      var zone = Zone()
      guard zone.take(calls[place], after: .min), follow(written[place], zone) else { return nil }
    }
    // Any other replacements form a cycle.
    return followed == replacements ? zones : nil
  }

  /// Whether two chains have to come before each other.
  private func contradict(_ zones: [Zone]) -> Bool {
    var latest: Zone?
    for zone in zones.sorted(by: { $0.firstReturn < $1.firstReturn }) {
      if let latest, latest.lastBegin > zone.firstReturn, latest.firstReturn < zone.lastBegin {
        return true
      }
      if zone.lastBegin > latest?.lastBegin ?? .min { latest = zone }
    }
    return false
  }
}
