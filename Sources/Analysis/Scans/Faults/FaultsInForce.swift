import Environment
import Harness
import Operations

/// The faults that are in force, each with a note of whoever watches it, and when they are over.
///
/// An event costs as much as it changes, however many faults there are: what a step undoes is found
/// by its number or its nodes, and what is over by the order of the ends.
struct FaultsInForce<Note: Sendable>: Sendable {
  /// A fault in force.
  struct Entry: Sendable {
    /// The last that was seen of it.
    var event: FaultEvent
    /// Its kind; nil for one that this program does not know.
    var kind: FaultKind?
    /// What was noted when it began.
    var note: Note
    fileprivate var end: Instant?
  }

  /// What undoes faults of nodes: the kind of the step and one of its nodes.
  private struct Cure: Hashable {
    var kind: FaultKind
    var node: NodeID
  }

  /// In the order in which they began; nil once they are over.
  private var entries = CountedList<Entry?>()
  private var places = NumberedTable<Int>()
  /// Those that a heal ends, and those that wait for a step aimed at their node.
  private var links: [Int] = []
  private var processes: [Cure: [Int]] = [:]
  /// The ends of what was undone and of what is over by itself, each in the order of time.
  private var undone = EndQueue()
  private var passing = EndQueue()
  /// The first instant after which one of them may be over; nil while none is known to end.
  private(set) var nextEnd: Instant?

  /// How many there have been.
  var count: Int { entries.count }

  /// How often an entry was read or written; tests bound it by the number of events.
  var work: Int { entries.accesses }

  /// A fault begins.
  mutating func begin(_ event: FaultEvent, _ kind: FaultKind?, note: Note) {
    let place = entries.count
    entries.append(Entry(event: event, kind: kind, note: note))
    places[event.fault.rawValue] = place
    if kind?.endedBy == .heal { links.append(place) }
    expectCures(of: place, on: event.nodes)
  }

  /// More is known of a fault; what does not last ends at `end`.
  mutating func change(_ event: FaultEvent, _ kind: FaultKind?, end: Instant) {
    guard let place = places[event.fault.rawValue], let before = entries[place]?.event.nodes else {
      return
    }
    entries[place]?.event = event
    if event.nodes != before { expectCures(of: place, on: event.nodes) }
    // What this program does not know may last.
    if kind?.lasts == false {
      entries[place]?.end = end
      passing.append(place, at: end)
      findNextEnd()
    }
  }

  /// A step that undoes others was done: a heal, of one earlier step if it names one, or what its
  /// nodes were waiting for.
  mutating func restore(
    by event: FaultEvent, _ kind: FaultKind, at instant: Instant, _ step: FaultID?
  ) {
    if let step, kind == .heal {
      if let place = places[step.rawValue], entries[place]?.kind?.endedBy == .heal {
        end(place, at: instant)
      }
    } else if kind == .heal {
      for place in links { end(place, at: instant) }
      links = []
    } else {
      for node in event.nodes {
        for place in processes.removeValue(forKey: Cure(kind: kind, node: node)) ?? []
        where entries[place]?.event.nodes.contains(node) == true {
          end(place, at: instant)
        }
      }
    }
    findNextEnd()
  }

  /// Removes a fault that was over before `instant`; nil if there is none left.
  mutating func removeNext(endedBefore instant: Instant) -> Entry? {
    while let next = nextEnd, next < instant {
      let place = undone.first?.at == next ? undone.removeFirst() : passing.removeFirst()
      findNextEnd()
      // Another end may have been found since.
      if let place, entries[place]?.end == next { return remove(place) }
    }
    return nil
  }

  /// Removes all that are left.
  mutating func removeAll() -> [Entry] {
    let left = (0..<entries.count).compactMap { remove($0) }
    (links, processes) = ([], [:])
    (undone, passing, nextEnd) = (EndQueue(), EndQueue(), nil)
    return left
  }

  private mutating func expectCures(of place: Int, on nodes: [NodeID]) {
    guard let kind = entries[place]?.kind?.endedBy, kind != .heal else { return }
    for node in nodes { processes[Cure(kind: kind, node: node), default: []].append(place) }
  }

  private mutating func end(_ place: Int, at instant: Instant) {
    guard entries[place] != nil else { return }
    entries[place]?.end = instant
    undone.append(place, at: instant)
  }

  private mutating func remove(_ place: Int) -> Entry? {
    guard let entry = entries[place] else { return nil }
    entries[place] = nil
    if places[entry.event.fault.rawValue] == place { places[entry.event.fault.rawValue] = nil }
    return entry
  }

  private mutating func findNextEnd() {
    nextEnd = [undone.first?.at, passing.first?.at].compactMap(\.self).min()
  }
}

/// An array that counts the accesses to its elements.
private struct CountedList<Element: Sendable>: Sendable {
  private var elements: [Element] = []
  private(set) var accesses = 0

  var count: Int { elements.count }

  mutating func append(_ element: Element) { elements.append(element) }

  subscript(place: Int) -> Element {
    mutating get {
      accesses += 1
      return elements[place]
    }
    set { elements[place] = newValue }
  }
}

/// Ends in the order of time.
private struct EndQueue: Sendable {
  private var ends: [(at: Instant, place: Int)] = []
  private var taken = 0

  var first: (at: Instant, place: Int)? { taken < ends.count ? ends[taken] : nil }

  mutating func append(_ place: Int, at instant: Instant) { ends.append((instant, place)) }

  mutating func removeFirst() -> Int? {
    guard let place = first?.place else { return nil }
    taken += 1
    if taken == ends.count { (ends, taken) = ([], 0) }
    return place
  }
}
