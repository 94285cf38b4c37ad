import Environment

/// Finds the first application of each index among the entries of one Raft log, in linear time.
struct FirstApplications {
  /// For each entry, the position of the first one with its index.
  let first: [Int32]
  /// The position of the first application of each index, in the order of the indexes.
  let ordered: [Int32]

  init(_ entries: [AppliedEntry]) {
    let slots = Self.slots(of: entries)
    var table = [Int32](repeating: -1, count: (slots.max() ?? -1) + 1)
    first = slots.enumerated().map { place, slot in
      if table[slot] < 0 { table[slot] = Int32(place) }
      return table[slot]
    }
    ordered = table.filter { $0 >= 0 }
  }

  /// Small numbers in the order of the indexes. Only a trace with large gaps has to be sorted.
  private static func slots(of entries: [AppliedEntry]) -> [Int] {
    let indexes = entries.map(\.index)
    guard let lowest = indexes.min(), let highest = indexes.max() else { return [] }
    if highest - lowest < 4 * indexes.count { return indexes.map { $0 - lowest } }
    let sorted = Set(indexes).sorted()
    return indexes.map { index in sorted.firstPlace { $0 < index } }
  }
}
