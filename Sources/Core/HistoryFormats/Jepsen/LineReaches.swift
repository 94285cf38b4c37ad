import Environment

/// Where the lines of a history can have been that nothing numbers and whose times contradict their
/// order: each from the earlier to the later of its place in the file and its place by time.
///
/// What ends before something else begins by these places does so both in the file and by time, so
/// that nobody is accused of what only one of them says.
package struct LineReaches: Sendable {
  /// By line: the first place at which it can have been.
  package let earliest: [Int64]
  /// By line: the last one.
  package let latest: [Int64]

  /// Nil if the times do not contradict the order.
  package init?(times: [Int64?]) {
    let known = times.compactMap(\.self)
    guard zip(known, known.dropFirst()).contains(where: { $0 > $1 }) else { return nil }
    let sorted = known.sorted()
    func count(_ isBelow: (Int64) -> Bool) -> Int64 {
      Int64(sorted.firstPlace(notBefore: isBelow))
    }
    earliest = times.enumerated().map { place, time in
      time.map { time in min(Int64(place), count { $0 < time }) } ?? Int64(place)
    }
    latest = times.enumerated().map { place, time in
      time.map { time in max(Int64(place), count { $0 <= time } - 1) } ?? Int64(place)
    }
  }
}
