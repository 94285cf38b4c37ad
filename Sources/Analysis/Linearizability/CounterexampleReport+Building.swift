extension CounterexampleReport {
  /// Describes a counterexample on `key`, whose operations are numbered by `calls`.
  ///
  /// It runs once per history, so it is not specialised for each model.
  @_semantics("optimize.sil.specialize.generic.never")
  init<M: RecordedModel>(
    _ example: Counterexample<M>, of model: M, key: KeyHistory<M.Operation>, calls: [RecordedCall]
  ) {
    let last = calls[example.last.number]
    let words = model.words(for: example.last.operation)
    unplaced =
      "Process \(last.process) invoked \(words.operation) on line "
      + "\(last.invokeLine) and on line \(last.endLine) "
      + "\(last.outcome == .foundOther ? "" : "got ")\(words.result), which no linearization of "
      + "the preceding operations allows."
    part = key.name
    let evidence = CauseEvidence(
      example, of: model, operations: key.operations, failed: key.failed,
      site: { calls[$0].site })
    causes = model.causes(of: evidence)
    isVerified = example.certainty == .verified
    isShortest = example.certainty != .notVerified
    let shown = Self.shownPlaces(of: example)
    rows = shown.map { place in
      let operation = example.window[place]
      let call = calls[operation.number]
      let words = model.words(for: operation.operation)
      let isOpen = operation.to == nil
      let later: Int? = isOpen && call.outcome.isReturned ? Int(call.endLine) : nil
      return Row(
        process: call.process, operation: words.operation,
        invoked: Int(call.invokeLine), returned: isOpen ? nil : Int(call.endLine),
        returnsLater: later,
        result: isOpen ? Self.unreturned(example.effects[place], later: later) : words.result,
        isUnplaced: operation.number == example.last.number)
    }
    omittedRows = example.window.count - rows.count
    statesBefore = example.states.prefix(Self.maximumStates).map { model.words(for: $0) }
    statesAtReturn = example.statesAtReturn.prefix(Self.maximumStates).map { model.words(for: $0) }
    omittedStates =
      example.states.count - statesBefore.count + example.statesAtReturn.count
      - statesAtReturn.count
  }

  /// The last of the window, among them the operation that cannot be placed.
  private static func shownPlaces<M: Model>(of example: Counterexample<M>) -> [Int] {
    let places = Array(example.window.indices)
    guard places.count > maximumRows else { return places }
    // It may have been invoked before many others.
    let tail = places.suffix(maximumRows - 1)
    let last = places.first { example.window[$0].number == example.last.number }
    if let last, !tail.contains(last) { return [last] + tail }
    return Array(places.suffix(maximumRows))
  }

  /// What is to be said of an operation that had not returned by the end of the window.
  private static func unreturned<M: Model>(
    _ effect: Counterexample<M>.EarlierEffect, later: Int?
  ) -> String {
    let state = later.map { "returned later, on line \($0)" } ?? "unknown"
    switch effect {
    case .none: return state
    case .possible: return "\(state); may have taken effect earlier"
    case .certain: return "\(state); took effect earlier"
    }
  }
}
