import Environment

/// The delivery tags that a session has not settled, each with a number of whoever
/// keeps them.
package struct HeldTags: Sendable {
  private var tags: [(tag: UInt64, value: Int)] = []
  private var first = 0

  /// None.
  package init() {}

  /// Takes a tag with a number from 0; a broker that counts backwards is not followed.
  package mutating func add(_ tag: UInt64, _ value: Int) -> Bool {
    if first > 1_024, first * 2 > tags.count {
      tags.removeFirst(first)
      first = 0
    }
    guard tags.last.map({ $0.tag < tag }) ?? true else { return false }
    tags.append((tag, value))
    return true
  }

  /// Removes one tag; its number.
  package mutating func remove(_ tag: UInt64) -> Int? {
    let low = tags.firstPlace(in: first..<tags.count) { $0.tag < tag }
    guard low < tags.count, tags[low].tag == tag, tags[low].value >= 0 else { return nil }
    let value = tags[low].value
    tags[low].value = -1
    while first < tags.count, tags[first].value < 0 { first += 1 }
    return value
  }

  /// Removes all tags up to one, and returns their numbers. As in AMQP, 0 stands for every tag.
  package mutating func remove(upTo tag: UInt64) -> [Int] {
    var values: [Int] = []
    while first < tags.count, tag == 0 || tags[first].tag <= tag {
      if tags[first].value >= 0 { values.append(tags[first].value) }
      first += 1
    }
    return values
  }
}
