import Environment
import DequeModule

/// The replicas that each unconfirmed publish of a channel waits for.
///
/// A publish is settled when all have answered or left the route. It is acked if at least one of
/// them confirmed it, and nacked otherwise.
package struct ConfirmTracker: Sendable {
  /// The outcome of a publish.
  package struct Outcome: Hashable, Sendable {
    /// The number of the publish.
    package var number: UInt64
    /// Whether it is acked.
    package var isConfirmed: Bool
  }

  private struct Entry: Sendable {
    var outcome: Outcome
    /// A bit for each of `slots`; 0 once the publish is settled.
    var awaited: UInt64
    /// Whether replicas that join the route get a copy, and are waited for.
    var isReplicated: Bool
  }

  /// Where publishes go.
  package private(set) var route = MirrorRoute(master: nil)
  /// The nodes of the route that take publishes.
  package private(set) var destinations: [UInt32] = []
  /// Every node that has been a destination. Confirms wait for the first 64.
  private var slots: [UInt32] = []
  private var everyone: UInt64 = 0
  private var entries: Deque<Entry> = []

  /// A tracker without publishes.
  package init(route: MirrorRoute) {
    _ = reroute(route)
  }

  /// The numbers of the unsettled publishes that a new destination needs, in order.
  package var unsettled: [UInt64] {
    entries.filter { $0.awaited != 0 && $0.isReplicated }.map(\.outcome.number)
  }

  private func bit(of node: UInt32) -> UInt64 {
    slots.firstIndex(of: node).map { UInt64(1) << UInt64($0) } ?? 0
  }

  /// Notes a publish that was sent to all destinations.
  ///
  /// A publish from before the queue was mirrored is not replicated: the master may have enqueued
  /// it without a multicast, and a mirror would then never answer its copy.
  package mutating func track(_ number: UInt64, isReplicated: Bool = true) {
    precondition(number > entries.last?.outcome.number ?? 0, "publishes are tracked in order")
    let outcome = Outcome(number: number, isConfirmed: false)
    entries.append(Entry(outcome: outcome, awaited: everyone, isReplicated: isReplicated))
  }

  /// Takes a replica's answer to the publishes among `numbers`, and returns those now settled.
  package mutating func answer(
    _ numbers: ClosedRange<UInt64>, from node: UInt32, isConfirmed: Bool
  ) -> [Outcome] {
    let bit = self.bit(of: node)
    var settled: [Outcome] = []
    var index = entries.firstPlace { $0.outcome.number < numbers.lowerBound }
    while index < entries.count, entries[index].outcome.number <= numbers.upperBound {
      if entries[index].awaited & bit != 0 {
        entries[index].awaited &= ~bit
        if isConfirmed { entries[index].outcome.isConfirmed = true }
        if entries[index].awaited == 0 { settled.append(entries[index].outcome) }
      }
      index += 1
    }
    trim()
    return settled
  }

  /// Forgets a publish that the master rejected: its nack overrides the mirrors.
  package mutating func forget(_ number: UInt64) {
    let index = entries.firstPlace { $0.outcome.number < number }
    guard index < entries.count, entries[index].outcome.number == number else { return }
    entries[index].awaited = 0
    trim()
  }

  /// Changes the route. The caller sends all unsettled publishes to the `added` nodes.
  package mutating func reroute(_ new: MirrorRoute) -> (settled: [Outcome], added: [UInt32]) {
    let old = destinations
    route = new
    let nodes = new.nodes
    destinations = nodes.filter { !new.joining.contains($0) }
    let added = destinations.filter { !old.contains($0) }
    for node in nodes where !slots.contains(node) { slots.append(node) }
    let previous = everyone
    everyone = nodes.reduce(UInt64(0)) { $0 | bit(of: $1) }
    var settled: [Outcome] = []
    for index in entries.indices where entries[index].awaited != 0 {
      let joined: UInt64 = entries[index].isReplicated ? everyone & ~previous : 0
      entries[index].awaited = (entries[index].awaited & everyone) | joined
      if entries[index].awaited == 0 { settled.append(entries[index].outcome) }
    }
    trim()
    return (settled, added)
  }

  private mutating func trim() {
    while let first = entries.first, first.awaited == 0 { entries.removeFirst() }
  }
}
