/// Which operations took effect already, and in what state that left the thing.
struct Configuration {
  /// The completed operations by bit, in the order of invocation.
  private(set) var completed: [UInt64]
  /// Those that never returned.
  private(set) var crashed: [UInt64]
  /// The first word of `completed` that is not full.
  private(set) var low = 0
  /// The last word with a bit, or `low`.
  private(set) var high = 0

  init(completed: Int, crashed: Int) {
    self.completed = Array(repeating: 0, count: completed / 64 + 1)
    self.crashed = Array(repeating: 0, count: (crashed + 63) / 64)
  }

  func hasCrashed(_ bit: Int) -> Bool { crashed[bit >> 6] >> UInt64(bit & 63) & 1 == 1 }

  mutating func setCrashed(_ bit: Int) { crashed[bit >> 6] |= 1 << UInt64(bit & 63) }

  mutating func clearCrashed(_ bit: Int) { crashed[bit >> 6] &= ~(1 << UInt64(bit & 63)) }

  mutating func set(_ bit: Int) {
    completed[bit >> 6] |= 1 << UInt64(bit & 63)
    high = max(high, bit >> 6)
    while low < completed.count - 1, completed[low] == .max { low += 1 }
    high = max(high, low)
  }

  mutating func clear(_ bit: Int) {
    completed[bit >> 6] &= ~(1 << UInt64(bit & 63))
    low = min(low, bit >> 6)
    while high > low, completed[high] == 0 { high -= 1 }
  }
}

/// The configurations that a search has visited, stored exactly, in about 40 bytes each.
///
/// A configuration covers another if it has the same state and completed operations and a subset of
/// its crashed operations: a crashed operation that is still unused can only add possibilities.
struct ConfigurationTable: Sendable {
  /// The most words of one configuration.
  private static let maximumWindow = 1 << 12
  private static let maximumLow = 1 << 20
  /// How many configurations that differ only in their crashed operations share a hash. Further
  /// ones are hashed in full, which bounds the cost of a lookup.
  private static let maximumCandidates = 32

  private var words = ChunkedArray<UInt64>()
  private var starts = ChunkedArray<UInt32>()
  private var index = HashIndex()

  var count: Int { index.count }
  var bytes: Int { words.bytes + starts.bytes + index.bytes }

  /// Adds a configuration; false if a stored one covers it, nil if it is too large to be kept.
  mutating func insert(_ configuration: Configuration, state: UInt32) -> Bool? {
    let window = configuration.high - configuration.low + 1
    guard window < Self.maximumWindow, configuration.low < Self.maximumLow,
      words.count < UInt32.max - 1 << 16, count < UInt32.max - 1
    else { return nil }
    let head = UInt64(state) << 32 | UInt64(configuration.low) << 12 | UInt64(window)
    var digest = StateDigest()
    digest.mix(head)
    for word in configuration.low...configuration.high { digest.mix(configuration.completed[word]) }
    var hash = UInt32(truncatingIfNeeded: digest.value >> 16)
    guard let candidates = countUnlessCovered(hash, head, configuration) else { return false }
    if candidates >= Self.maximumCandidates {
      for word in configuration.crashed { digest.mix(word) }
      hash = UInt32(truncatingIfNeeded: digest.value >> 16)
      if countUnlessCovered(hash, head, configuration) == nil { return false }
    }
    starts.append(UInt32(words.count))
    words.append(head)
    for word in configuration.low...configuration.high {
      words.append(configuration.completed[word])
    }
    for word in configuration.crashed { words.append(word) }
    index.add(hash)
    return true
  }

  /// The number of stored configurations with a hash; nil if one of them covers this one.
  private func countUnlessCovered(
    _ hash: UInt32, _ head: UInt64, _ configuration: Configuration
  ) -> Int? {
    var candidates = 0
    var number = index.last(hash)
    while number != HashIndex.none {
      if covers(Int(number), head, configuration) { return nil }
      candidates += 1
      number = index.previous(number, hash)
    }
    return candidates
  }

  private func covers(_ number: Int, _ head: UInt64, _ configuration: Configuration) -> Bool {
    var place = Int(starts[number])
    if words[place] != head { return false }
    for word in configuration.low...configuration.high {
      place += 1
      if words[place] != configuration.completed[word] { return false }
    }
    for word in configuration.crashed {
      place += 1
      if words[place] & ~word != 0 { return false }
    }
    return true
  }
}
