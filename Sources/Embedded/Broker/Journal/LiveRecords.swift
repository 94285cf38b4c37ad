/// What is left of a group's records when each has had its effect on those before it.
///
/// The journal keeps places in it, to know which files are needed; recovery keeps contents. So both
/// go by the same rules.
struct LiveRecords<Element: Sendable>: Sendable {
  /// The last state.
  private(set) var state: Element?
  /// The last snapshot, and its index.
  private(set) var snapshot: (index: UInt64, element: Element)?
  /// Entries or messages.
  private(set) var numbered = NumberedDeque<Element>()

  /// Does what a record of `kind` says; `free` gets what is no longer needed.
  mutating func apply(
    _ kind: JournalRecord.Kind, _ element: Element, free: (Element) -> Void
  ) {
    switch kind {
    case .entry(let index):
      numbered.remove(index...UInt64.max, free)
      numbered.put(element, at: index)
    case .message(let number): if let old = numbered.put(element, at: number) { free(old) }
    case .dropped(let numbers): numbered.remove(numbers, free)
    case .state:
      if let state { free(state) }
      state = element
    case .snapshot(let index):
      if let snapshot { free(snapshot.element) }
      snapshot = (index, element)
      numbered.remove(0...index, free)
    case .removal:
      if let state { free(state) }
      if let snapshot { free(snapshot.element) }
      numbered.remove(0...UInt64.max, free)
      (state, snapshot) = (nil, nil)
    }
  }

  /// What a record of `kind` left, if it is still needed.
  func element(of kind: JournalRecord.Kind) -> Element? {
    switch kind {
    case .entry(let number), .message(let number): numbered[number]
    case .state: state
    case .snapshot(let index): snapshot?.index == index ? snapshot?.element : nil
    case .dropped, .removal: nil
    }
  }

  /// All that is needed, in no order that means anything.
  var all: [Element] {
    [state, snapshot?.element].compactMap { $0 } + numbered.elements().map(\.element)
  }
}

extension LiveRecords {
  /// The same records with something else kept of each.
  func map<Other: Sendable>(_ transform: (Element) -> Other) -> LiveRecords<Other> {
    var other = LiveRecords<Other>()
    other.state = state.map(transform)
    other.snapshot = snapshot.map { ($0.index, transform($0.element)) }
    for (number, element) in numbered.elements() {
      other.numbered.put(transform(element), at: number)
    }
    return other
  }
}
