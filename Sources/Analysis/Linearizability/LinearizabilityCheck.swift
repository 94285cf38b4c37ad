/// Whether a thing did its operations as if one after another.
package enum LinearizabilityVerdict<M: Model>: Sendable {
  /// There is an order.
  case linearizable
  /// There is none.
  case notLinearizable(Counterexample<M>)
  /// It was not found out.
  case unknown(UndecidedReason)
}

/// Why it was not found out whether there is an order.
package enum UndecidedReason: Hashable, Sendable {
  /// The time was over.
  case outOfTime
  /// The search would have needed more memory than it may have.
  case outOfMemory
  /// Two algorithms disagree, so that one of them is wrong: a fault of this program.
  case contradicted
  /// No operation returned.
  case nothingReturned
  /// There is one operation, which has no order.
  case oneOperation
  /// Nothing that changes the state succeeded, or may have.
  case nothingChanged
  /// No key was read successfully after a change.
  case nothingObserved
  /// A set has no stable element.
  case nothingStable
  /// No successful read of a set followed this many of its acknowledged adds.
  case unreadAdds(Int)
}

/// Decides about any thing that has a model; its parts are judged one by one.
///
///     let check = LinearizabilityCheck(CASRegister(), maximumBytes: 1 << 30)
///     let verdict = check.verdict(on: operations) { deadline.hasPassed(at: clock.now()) }
package struct LinearizabilityCheck<M: Model>: Sendable {
  typealias Part = (part: String?, operations: [ConcurrentOperation<M.Operation>])

  /// By how much the steps of a part grow from round to round.
  private static var growth: Int { 8 }

  private let model: M
  private let maximumBytes: Int

  /// A check that keeps its tables within so many bytes.
  package init(_ model: M, maximumBytes: Int) {
    self.model = model
    self.maximumBytes = maximumBytes
  }

  /// The verdict; `isOver` says whether the time is over and is asked every few milliseconds.
  ///
  /// One wrong part makes the whole wrong, whatever is unknown about others. What never returned
  /// may be given as it was invoked: its result is not looked at.
  package func verdict(
    on operations: [ConcurrentOperation<M.Operation>], isOver: () -> Bool
  ) -> LinearizabilityVerdict<M> {
    withoutActuallyEscaping(isOver) { isOver in
      verdict(on: operations, within: SearchBounds(maximumBytes: maximumBytes, isOver: isOver))
    }
  }

  private func verdict(
    on operations: [ConcurrentOperation<M.Operation>], within bounds: SearchBounds
  ) -> LinearizabilityVerdict<M> {
    var open: [Part] = []
    for part in parts(of: operations) {
      // A part that is decided within one slice does not look at the clock.
      if bounds.isOver() { return .unknown(.outOfTime) }
      switch model.hasOrder(part.operations) {
      case true?: break
      case false?: return refuted(part, furthest: 0, isDirect: true, within: bounds)
      case nil: open.append(part)
      }
    }
    return search(open, within: bounds)
  }

  /// Searches parts in rounds, each with more steps a part than the one before, so that none of
  /// them takes the time from the others.
  private func search(_ parts: [Part], within bounds: SearchBounds) -> LinearizabilityVerdict<M> {
    var undecided: UndecidedReason?
    var open = parts
    var steps = SearchBounds.slice
    while !open.isEmpty {
      var rest: [Part] = []
      for part in open {
        if bounds.isOver() { return .unknown(.outOfTime) }
        switch search(part.operations, steps: open.count == 1 ? .max : steps, within: bounds) {
        case .linearizable: break
        case .notLinearizable(let furthest):
          return refuted(part, furthest: furthest, isDirect: false, within: bounds)
        case .outOfMemory: undecided = undecided ?? .outOfMemory
        case nil: rest.append(part)
        }
      }
      if open.count == 1, !rest.isEmpty { return .unknown(.outOfTime) }
      open = rest
      steps = min(steps, .max / Self.growth) * Self.growth
    }
    return undecided.map { .unknown($0) } ?? .linearizable
  }

  private func refuted(
    _ part: Part, furthest: Int, isDirect: Bool, within bounds: SearchBounds
  ) -> LinearizabilityVerdict<M> {
    let finder = CounterexampleFinder(
      beginnings: Beginnings(model, part.operations), part: part.part, furthest: furthest,
      bounds: isDirect ? bounds.short(for: part.operations.count) : bounds)
    return finder.find().map { .notLinearizable($0) } ?? .unknown(.contradicted)
  }

  /// What a search comes to, whose tables are gone then; nil if the time was over, or after so many
  /// steps.
  private func search(
    _ operations: [ConcurrentOperation<M.Operation>], steps: Int, within bounds: SearchBounds
  ) -> LinearizationSearch<M>.Outcome? {
    var search = LinearizationSearch(model, model.seen(operations), maximumBytes: maximumBytes)
    while search.advance(by: SearchBounds.slice) == nil, search.steps < steps, !bounds.isOver() {}
    return search.outcome
  }

  /// The operations of each part in the order of their invocations; parts by their first.
  ///
  /// Of those that never returned only what they may have changed is kept.
  func parts(of operations: [ConcurrentOperation<M.Operation>]) -> [Part] {
    var places: [String?: Int] = [:]
    var parts: [Part] = []
    var place = 0
    for given in EventOrder.inOrder(operations) {
      guard let operation = given.to == nil ? model.unfinished(given) : given else { continue }
      let part = model.part(of: operation.operation)
      if parts.isEmpty || parts[place].part != part { place = places[part] ?? parts.count }
      if place == parts.count {
        places[part] = place
        parts.append((part, []))
      }
      parts[place].operations.append(operation)
    }
    return parts
  }
}
