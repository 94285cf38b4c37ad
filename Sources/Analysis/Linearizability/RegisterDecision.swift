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

  private let calls: [Call]
  private let initial: Value
  /// The call that writes each value, and when the first does.
  private var writers: [Int64: Int] = [:]
  private var firstBegins: [Int64: Int64] = [:]
  private var areDistinct = true
  private var hasMissed = false

  init(_ calls: [Call], initial: Value) {
    self.calls = calls
    self.initial = initial
    for (place, call) in calls.enumerated() {
      switch call.access {
      case .write(let value), .replace(_, let value):
        if writers.updateValue(place, forKey: value) != nil || value == initial {
          areDistinct = false
        }
        firstBegins[value] = min(firstBegins[value] ?? .max, call.from)
      case .missed: hasMissed = true
      case .read: break
      }
    }
  }

  /// Whether there is an order; nil if that takes a search.
  var hasOrder: Bool? {
    for call in calls {
      guard let value = call.seen, let to = call.to, value != initial else { continue }
      // Nobody had begun to write it.
      guard let value, let begin = firstBegins[value], begin <= to else { return false }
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
    var writersInDoubt: [Int64: [Int]] = [:]
    var wanted: [Int64] = []
    for (place, call) in calls.enumerated() {
      if call.to != nil {
        if let seen = call.seen, let value = seen { wanted.append(value) }
      } else if let value = call.written {
        writersInDoubt[value, default: []].append(place)
      }
    }
    var isKept = calls.map { $0.to != nil }
    while let value = wanted.popLast() {
      // Each once: the list goes as it is used.
      for place in writersInDoubt.removeValue(forKey: value) ?? [] {
        isKept[place] = true
        if let seen = calls[place].seen, let earlier = seen { wanted.append(earlier) }
      }
    }
    return isKept.map { !$0 }
  }

  /// The chains; nil if one contradicts itself.
  private var zones: [Zone]? {
    let isUnseen = isUnseenByReads
    var readers: [Value: [Int]] = [:]
    var followers: [Value: Int] = [:]
    var replacements = 0
    for (place, call) in calls.enumerated() where !isUnseen[place] {
      switch call.access {
      case .read(let value): readers[value, default: []].append(place)
      case .replace(let value, _):
        // What was replaced never comes again.
        if followers.updateValue(place, forKey: value) != nil { return nil }
        replacements += 1
      case .write, .missed: break
      }
    }
    var zones: [Zone] = []
    var followed = 0
    func follow(_ value: Value, _ zone: Zone) -> Bool {
      var (zone, value) = (zone, value)
      while true {
        let last = zone.reach
        for place in readers[value] ?? [] {
          guard zone.take(calls[place], after: last) else { return false }
        }
        guard let next = followers[value] else { break }
        guard zone.take(calls[next], after: zone.reach) else { return false }
        followed += 1
        value = calls[next].written
      }
      zones.append(zone)
      return true
    }
    // The value at first was written before everything else.
    guard follow(initial, Zone(firstReturn: .min)) else { return nil }
    for (place, call) in calls.enumerated() where !isUnseen[place] {
      guard case .write(let value) = call.access else { continue }
      var zone = Zone()
      guard zone.take(call, after: .min), follow(value, zone) else { return nil }
    }
    // The others wait for each other.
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

extension RegisterDecision.Call {
  /// The value that it found; nil if it did not look.
  fileprivate var seen: RegisterDecision.Value? {
    switch access {
    case .read(let value), .replace(let value, _): .some(value)
    case .write, .missed: nil
    }
  }

  fileprivate var written: Int64? {
    switch access {
    case .write(let value), .replace(_, let value): value
    case .read, .missed: nil
    }
  }
}
