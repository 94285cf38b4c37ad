import Environment

/// The publishes of one channel whose deadline has passed, and which the broker may still answer.
package struct OverduePublishes<Publish: Sendable>: Sendable {
  /// By sequence number. An answered publish is nil until those before it are answered too.
  private var entries: [(sequence: UInt64, publish: Publish?)] = []
  private var head = 0

  package init() {}

  package var isEmpty: Bool { head == entries.count }

  package mutating func add(_ publish: Publish, sequence: UInt64) {
    let index = entries.firstPlace(in: head..<entries.count) { $0.sequence < sequence }
    entries.insert((sequence, publish), at: index)
  }

  /// Removes and returns what an ack or nack covers. Number 0 with `multiple` covers everything.
  package mutating func answer(_ sequence: UInt64, multiple: Bool) -> [Publish] {
    let last = multiple && sequence == 0 ? UInt64.max : sequence
    let end = entries.firstPlace(in: head..<entries.count) { $0.sequence <= last }
    let start = multiple ? head : entries.firstPlace(in: head..<end) { $0.sequence < last }
    let answered = entries[start..<end].compactMap(\.publish)
    for index in start..<end { entries[index].publish = nil }
    while head < entries.count, entries[head].publish == nil { head += 1 }
    if isEmpty { (entries, head) = ([], 0) }
    return answered
  }
}
