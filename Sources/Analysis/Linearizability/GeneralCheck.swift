/// Checks a history against a built-in model.
package enum GeneralCheck {
  /// Whether the history is linearizable; with independent keys, whether each key is.
  ///
  /// `isOver` is polled every few milliseconds. The tables of the searches stay within
  /// `maximumBytes`, which does not include the history. Throws if the history has functions or
  /// values that the model lacks.
  package static func run(
    model: ModelName, initial: InitialState? = nil, options: GeneralOptions = GeneralOptions(),
    history: GeneralHistory, maximumBytes: Int, executor: any KeyExecutor = SerialKeyExecutor(),
    isOver: @escaping @Sendable () -> Bool
  ) throws(GeneralHistoryError) -> GeneralOutcome {
    do throws(GeneralHistoryError) {
      var run = GeneralRun(
        name: model, history: history, checksAllReads: options.checksAllReads,
        splitter: try KeySplitter(history, model: model, options: options),
        maximumBytes: maximumBytes, executor: executor, isOver: isOver)
      return try run.outcome(from: initial ?? InitialState())
    } catch {
      throw history.located(error)
    }
  }
}

private struct GeneralRun {
  let name: ModelName
  let history: GeneralHistory
  let checksAllReads: Bool
  var splitter: KeySplitter
  let maximumBytes: Int
  let executor: any KeyExecutor
  let isOver: @Sendable () -> Bool

  mutating func outcome(from initial: InitialState) throws(GeneralHistoryError) -> GeneralOutcome {
    var value: Int64? = splitter.coder.storesNil ? ValueNames.null : nil
    if let number = initial.number { value = splitter.coder.code(ofInteger: number) }
    if let spelling = initial.spelling { value = splitter.coder.code(ofSpelling: spelling) }
    let numbers = initial.numbers.map { splitter.coder.code(ofInteger: $0) }
    switch name {
    case .register: return try check(Register(initial: value))
    case .casRegister: return try check(CASRegister(initial: value))
    case .mutex: return try check(Lock(initial: initial.isHeld))
    case .ownerMutex: return try check(OwnerLock())
    case .set: return try requiringFinalReads(check(NumberSet(initial: numbers)))
    case .fifo: return try check(FIFO(initial: numbers))
    case .kv: return try check(KeyValueStore(initial: initial.text))
    case .counter: return try checkCounter(from: Int128(initial.number ?? 0))
    case .setFull:
      return try requiringFinalReads(tally(SetFullChecker(initial: numbers, history: history)))
    }
  }

  /// A set without violations is unknown if its adds can be lost unseen.
  private mutating func requiringFinalReads(_ outcome: GeneralOutcome) throws(GeneralHistoryError)
    -> GeneralOutcome
  {
    guard outcome.verdict == .linearizable, let reads = FinalReads(history) else { return outcome }
    var outcome = outcome
    let unread = try splitter.split(for: NumberSet()).reduce(0) { $0 + reads.unreadAdds(of: $1) }
    if unread > 0 { outcome.verdict = .unknown(.unreadAdds(unread)) }
    return outcome
  }

  private mutating func checkCounter(from initial: Int128) throws(GeneralHistoryError)
    -> GeneralOutcome
  {
    let read = history.functions.firstIndex { $0.name == RecordedFunction.read.rawValue }
    let reads = history.calls.lazy.filter { Int($0.function) == read }
    let onlyFinal = !checksAllReads && reads.contains(where: \.isFinal)
    let skipped = onlyFinal ? reads.count { !$0.isFinal && $0.outcome.isReturned } : 0
    var outcome = try tally(
      CounterChecker(initial: initial, calls: history.calls, checksOnlyFinalReads: onlyFinal))
    if onlyFinal {
      outcome.notes.append(
        "only the final reads (:final? true) were checked, as in Maelstrom"
          + (skipped == 0 ? "" : "; --all-reads also checks the other \(skipped)"))
    }
    return outcome
  }

  private mutating func tally(_ unnamed: some InvariantChecker) throws(GeneralHistoryError)
    -> GeneralOutcome
  {
    let keys = try splitter.split(for: unnamed)
    let checker = unnamed.naming(ValueNames(splitter.coder.terms))
    var outcome = summary(of: keys)
    var violation: CounterexampleReport?
    var undecided: UndecidedReason?
    for key in keys {
      let result = isOver() ? nil : checker.check(key)
      for (index, tally) in (result?.tallies ?? []).enumerated() {
        if index == outcome.tallies.count { outcome.tallies.append(ModelTally(name: tally.name)) }
        outcome.tallies[index].merge(tally, key: key.name)
      }
      if let found = result?.violation {
        violation = violation ?? found
        if let name = key.name { outcome.invalidKeys.append(name) }
      } else if result?.isTested == true {
        outcome.verdict = .linearizable
      } else if result == nil || name == .setFull {
        undecided = result == nil ? .outOfTime : .nothingStable
        if let name = key.name { outcome.undecidedKeys.append(name) }
      }
    }
    if let undecided { outcome.verdict = .unknown(undecided) }
    if let violation { outcome.verdict = .notLinearizable(violation) }
    addInputNotes(to: &outcome)
    return outcome
  }

  private func summary<O>(of keys: [KeyHistory<O>]) -> GeneralOutcome {
    GeneralOutcome(
      model: name, verdict: .unknown(.nothingObserved),
      operations: keys.reduce(0) { $0 + $1.operations.count },
      inDoubt: keys.reduce(0) { sum, key in sum + key.operations.count { $0.to == nil } },
      functions: FunctionCount.counts(of: history), isOrderInDoubt: history.isOrderInDoubt,
      parts: keys.count, format: history.formatName, nemesisEntries: history.nemesisEntries)
  }

  private func addInputNotes(to outcome: inout GeneralOutcome) {
    if history.isOneLine, case .notLinearizable = outcome.verdict {
      outcome.notes.append("the file is a single line, so \"line N\" means its Nth entry")
    }
    if splitter.hasGuessedKeys {
      outcome.notes.append(
        "keys were guessed from values of the form [key value]; if these are plain values, "
          + "pass --keys none")
    }
  }

  private mutating func check<M: RecordedModel>(
    _ unnamed: M
  ) throws(GeneralHistoryError) -> GeneralOutcome {
    let keys = try splitter.split(for: unnamed).filter { !$0.operations.isEmpty }
    let model = unnamed.naming(ValueNames(splitter.coder.terms))
    let schedule = KeySchedule(model: model, keys: keys, maximumBytes: maximumBytes, isOver: isOver)
    var outcome = summary(of: keys)
    outcome.verdict = validVerdict(model, keys)
    // The counterexamples of a key-value store are expensive, so only the first is looked for.
    let verdicts = schedule.verdicts(on: executor, stopsEarly: name == .kv)
    var first: (key: KeyHistory<M.Operation>, example: Counterexample<M>)?
    var undecided: UndecidedReason?
    for (key, verdict) in zip(keys, verdicts) {
      switch verdict {
      case .linearizable: break
      case .notLinearizable(let example):
        if first == nil { first = (key, example) }
        if let name = key.name { outcome.invalidKeys.append(name) }
      case .unknown(let reason):
        undecided = undecided ?? reason
        if let name = key.name { outcome.undecidedKeys.append(name) }
      }
    }
    if let first {
      outcome.verdict = .notLinearizable(
        CounterexampleReport(first.example, of: model, key: first.key, calls: history.calls))
      if dependsOnReadsOfNil(first.example, first.key, schedule) {
        outcome.notes.append(Self.noteOnNil(key: first.key.name))
      }
      if let note = noteOnInitialValue(first.example, first.key, schedule) {
        outcome.notes.append(note)
      }
    } else if let undecided {
      outcome.verdict = .unknown(undecided)
    }
    addInputNotes(to: &outcome)
    if let warning = warning(model, keys) { outcome.notes.append(warning) }
    return outcome
  }

  /// A linearizable history proves nothing unless some key was changed and then observed.
  private func validVerdict<M: Model>(
    _ model: M, _ keys: [KeyHistory<M.Operation>]
  ) -> GeneralOutcome.Verdict {
    let operations = keys.lazy.flatMap(\.operations)
    guard operations.contains(where: { $0.to != nil }) else { return .unknown(.nothingReturned) }
    guard history.calls.count > 1 else { return .unknown(.oneOperation) }
    let isChanged = operations.contains { $0.to == nil || !model.isReadOnly($0.operation) }
    guard isChanged else { return .unknown(.nothingChanged) }
    return keys.contains { isTested($0.operations, model) }
      ? .linearizable : .unknown(.nothingObserved)
  }

  /// Whether an operation whose result depends on the state began after a change had returned, or
  /// returned what the initial state cannot give.
  private func isTested<M: Model>(_ operations: [ConcurrentOperation<M.Operation>], _ model: M)
    -> Bool
  {
    let changes = operations.lazy.filter { !model.isReadOnly($0.operation) }
    let changedAt = changes.compactMap(\.to).min() ?? .max
    let blind: [RecordedFunction] = [.write, .add, .enqueue, .put, .append]
    let observes = history.functions.map { function in
      !blind.contains { $0.rawValue == function.name }
    }
    return operations.contains { other in
      guard other.to != nil, observes[Int(history.calls[other.number].function)] else {
        return false
      }
      return other.from > changedAt || !model.step(model.initial, other.operation).isPossible
    }
  }

  /// The model's warning about the first key that has one.
  private func warning<M: RecordedModel>(_ model: M, _ keys: [KeyHistory<M.Operation>]) -> String? {
    let calls = history.calls
    for key in keys {
      guard let text = model.warning(about: key.operations, site: { calls[$0].site }) else {
        continue
      }
      return key.name.map { "key \($0): \(text)" } ?? text
    }
    return nil
  }

  private func dependsOnReadsOfNil<M: RecordedModel>(
    _ example: Counterexample<M>, _ key: KeyHistory<M.Operation>, _ schedule: KeySchedule<M>
  ) -> Bool {
    let model = schedule.model
    guard example.window.contains(where: { model.isReadOfNil($0.operation) }) else { return false }
    switch schedule.quickVerdict(on: key.operations.filter { !model.isReadOfNil($0.operation) }) {
    case .linearizable: return true
    case .notLinearizable: return false
    case .unknown: return model.isReadOfNil(example.last.operation)
    }
  }

  /// Many tests create their registers with a value, such as ZooKeeper's with 0.
  private func noteOnInitialValue<M: RecordedModel>(
    _ example: Counterexample<M>, _ key: KeyHistory<M.Operation>, _ schedule: KeySchedule<M>
  ) -> String? {
    guard example.states.isEmpty || example.states.contains(schedule.model.initial),
      let other = schedule.model.startingWithValue(foundBy: example.last.operation)
    else { return nil }
    let retry = KeySchedule(model: other, keys: [key], maximumBytes: maximumBytes, isOver: isOver)
    guard case .linearizable = retry.quickVerdict(on: key.operations) else { return nil }
    let value: String = other.words(for: other.initial)
    let subject = key.name.map { "key \($0)" } ?? "the history"
    return
      "\(subject) is linearizable if the register starts as \(value); if it does, set --initial"
  }

  private static func noteOnNil(key: String?) -> String {
    let subject = key.map { "the verdict on key \($0)" } ?? "this verdict"
    return "a read of nil decides \(subject); Knossos lets a read of nil match any value, and so "
      + "does --nil-matches-any"
  }
}
