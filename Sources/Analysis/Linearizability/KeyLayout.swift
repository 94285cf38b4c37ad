import HistoryFormats

/// Where the operations of a history name their key.
enum KeyLayout: Hashable, Sendable {
  /// Nowhere: there is one object.
  case single
  /// In `:key`, as in Porcupine's files.
  case field
  /// In `:value`, which is `[key value]`.
  case tuple

  /// The layout that `mode` asks for, or the one that all invocations agree on.
  init(
    of history: GeneralHistory, functions: [RecordedFunction], mode: KeyMode
  ) throws(GeneralHistoryError) {
    if mode == .single {
      self = .single
      return
    }
    let withField = history.calls.first { $0.key != nil }
    if let withField {
      if let without = history.calls.first(where: { $0.key == nil }) {
        throw GeneralHistoryError(
          line: Int(without.invokeLine), .missingKey(keyedLine: Int(withField.invokeLine)))
      }
      self = .field
    } else if mode == .independent {
      self = .tuple
    } else {
      self = try Self.hasTuples(history, functions) ? .tuple : .single
    }
  }

  private static func hasTuples(
    _ history: GeneralHistory, _ functions: [RecordedFunction]
  ) throws(GeneralHistoryError) -> Bool {
    var keyed: RecordedCall?
    var plain: RecordedCall?
    for call in history.calls {
      guard let isKeyed = isTuple(call.argument, functions[Int(call.function)], history.terms)
      else { continue }
      if isKeyed { keyed = keyed ?? call } else { plain = plain ?? call }
      guard let keyed, let plain else { continue }
      func example(_ call: RecordedCall) -> GeneralHistoryError.Example {
        GeneralHistoryError.Example(
          line: Int(call.invokeLine), function: functions[Int(call.function)].rawValue,
          value: history.terms.edn(call.argument))
      }
      throw GeneralHistoryError(
        line: Int(call.invokeLine), .ambiguousKeys(keyed: example(keyed), plain: example(plain)))
    }
    return keyed != nil
  }

  /// Whether the value of an invocation is `[key value]`; nil if it could be either.
  private static func isTuple(
    _ value: JepsenTerm, _ function: RecordedFunction, _ terms: JepsenTerms
  ) -> Bool? {
    guard let (_, second) = terms.halves(of: value) else { return false }
    switch function {
    case .write, .add, .enqueue, .put, .append: return true
    case .cas: return terms.halves(of: second) != nil
    // Knossos copies results into invocations, and a lock's value may name its owner.
    case .read, .get, .dequeue, .acquire, .release: return second == JepsenTerm.none ? true : nil
    }
  }
}

extension JepsenTerms {
  /// An integer of at most 96 bits, so that no sum over a history overflows.
  func counterValue(_ term: JepsenTerm) -> Int128? {
    if case .integer(let number) = term { return Int128(number) }
    let text = edn(term)
    let number = Int128(text.dropLast(text.last == "N" ? 1 : 0))
    return number.flatMap { $0.magnitude >> 96 == 0 ? $0 : nil }
  }

  /// The elements of a vector or list of two.
  func halves(of term: JepsenTerm) -> (JepsenTerm, JepsenTerm)? {
    guard case .sequence(let start, let count) = term, count == 2 else { return nil }
    return (element(start), element(start + 1))
  }

  /// Whether two terms are equal, element by element.
  func areEqual(_ first: JepsenTerm, _ second: JepsenTerm) -> Bool {
    guard case .sequence(let start, let count) = first,
      case .sequence(let otherStart, let otherCount) = second
    else { return first == second }
    return count == otherCount
      && (0..<count).allSatisfy { areEqual(element(start + $0), element(otherStart + $0)) }
  }
}
