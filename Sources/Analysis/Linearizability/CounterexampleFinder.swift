/// Makes a counterexample of operations that have no order.
///
/// Whether beginnings have an order only changes once, so that the shortest bad one is found by
/// bisection; the search knows that what ends before its furthest event has one.
struct CounterexampleFinder<M: Model> {
  let beginnings: Beginnings<M>
  let part: String?
  let furthest: Int
  let bounds: SearchBounds

  /// The counterexample; nil if the two algorithms disagree.
  func find() -> Counterexample<M>? {
    let (end, isShortest) = shortest()
    let beginning = beginnings.beginning(through: end)
    let last = beginnings.operations[beginnings.events[end] >> 1]
    guard isShortest else { return example(last, beginning, .notVerified) }
    let whole = Beginnings(beginnings.model, beginning)
    let seen = beginnings.model.seen(beginning)
    // With all of it, if that can be done soon; then without what cannot matter.
    let isWhole = seen.count == beginning.count
    let found = explain(last, whole, within: isWhole ? bounds : bounds.short(for: beginning.count))
    guard let found, !isWhole, found.certainty != .verified else { return found }
    return explain(last, Beginnings(beginnings.model, seen), within: bounds)
  }

  private func example(
    _ last: ConcurrentOperation<M.Operation>, _ window: [ConcurrentOperation<M.Operation>],
    _ certainty: Counterexample<M>.Certainty
  ) -> Counterexample<M> {
    Counterexample(
      part: part, last: last, window: window, effects: window.map { _ in .none }, states: [],
      statesAtReturn: [], certainty: certainty)
  }

  /// What the thing was like before the window of a beginning; nil if the algorithms disagree.
  private func explain(
    _ last: ConcurrentOperation<M.Operation>, _ whole: Beginnings<M>, within bounds: SearchBounds
  ) -> Counterexample<M>? {
    var example = example(last, whole.operations, .shortest)
    let sweep = whole.sweep(whole.operations, within: bounds)
    switch sweep.outcome {
    case .survives: return nil
    case nil, .outOfMemory: return example
    case .fails: break
    }
    example.window = sweep.window.map { whole.operations[$0] }
    example.effects = sweep.calm.effects(of: sweep.window)
    example.states = sweep.calm.states
    example.statesAtReturn = sweep.statesAtReturn
    switch CounterexampleVerifier(whole, within: bounds).judge(example, finished: sweep) {
    case .refuted: return nil
    case .undecided: return example
    case .holds:
      example.certainty = .verified
      return example
    }
  }

  /// The event at which the shortest beginning without an order ends, or if there was no time or no
  /// memory to find it, one that has none either.
  private func shortest() -> (end: Int, isShortest: Bool) {
    let events = beginnings.events
    // What never returns at all ends nothing.
    let ends = events.indices.filter { events[$0] & 1 == 1 && $0 >= furthest }
    var (low, high) = (0, ends.count - 1)
    // After a search it is usually the first or close to it, so the probes start there and their
    // distance doubles.
    var middle = 0
    var reach = furthest > 0 ? 1 : ends.count
    while low < high {
      let beginning = beginnings.beginning(through: ends[middle])
      guard let isBad = beginnings.haveNoOrder(beginning, within: bounds) else {
        return (ends[high], false)
      }
      if isBad { high = middle } else { low = middle + 1 }
      middle = min(low + reach - 1, (low + high) / 2)
      reach = min(reach * 2, ends.count)
    }
    return (ends[high], true)
  }
}
