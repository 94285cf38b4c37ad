import Environment

/// The name of something that a run can reach, such as `election` or `fault:kill@leader`.
package struct SituationName: Hashable, Comparable, Sendable, CustomStringConvertible {
  package let name: String

  package init(_ name: String) {
    self.name = name
  }

  package var description: String { name }

  package static func < (lhs: Self, rhs: Self) -> Bool { lhs.name < rhs.name }
}

/// The situations that a run reached, and how often.
package struct Situations: Hashable, Sendable {
  /// One situation that was reached at least once.
  package struct Count: Hashable, Sendable {
    package var situation: SituationName
    package var count: Int
  }

  /// Sorted by name.
  package private(set) var counts: [Count] = []

  package init() {}

  package var reached: [SituationName] { counts.map(\.situation) }

  package subscript(situation: SituationName) -> Int {
    let index = insertionIndex(of: situation)
    return index < counts.count && counts[index].situation == situation ? counts[index].count : 0
  }

  package mutating func record(_ situation: SituationName, count: Int = 1) {
    guard count > 0 else { return }
    let index = insertionIndex(of: situation)
    if index < counts.count, counts[index].situation == situation {
      counts[index].count += count
    } else {
      counts.insert(Count(situation: situation, count: count), at: index)
    }
  }

  /// Adds the counts of `other`.
  package mutating func merge(_ other: Situations) {
    for entry in other.counts { record(entry.situation, count: entry.count) }
  }

  private func insertionIndex(of situation: SituationName) -> Int {
    counts.firstPlace { $0.situation < situation }
  }
}
