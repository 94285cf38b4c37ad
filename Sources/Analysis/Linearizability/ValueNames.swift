import HistoryFormats

/// Spells the values of a model. Models work on integers; other values have codes from a reserved
/// range at the bottom of `Int64`.
struct ValueNames: Sendable {
  /// One reference, so that a model stays cheap to copy.
  private final class Table: Sendable {
    let terms: JepsenTerms

    init(_ terms: JepsenTerms) { self.terms = terms }
  }

  /// The code of nil, in a history that writes it or compares with it.
  static let null = Int64.min

  private let table: Table?

  /// Without terms, every value is an integer.
  init(_ terms: JepsenTerms? = nil) {
    table = terms.map { Table($0) }
  }

  static func code(ofText id: Int32) -> Int64 { null + 1 + Int64(id) }

  static func isReserved(_ value: Int64) -> Bool { value <= code(ofText: .max) }

  /// The value in EDN, shortened if it is long.
  func text(_ value: Int64) -> String {
    guard let table, Self.isReserved(value) else { return String(value) }
    if value == Self.null { return "nil" }
    let text = table.terms.text(Int32(value - Self.null - 1))
    return text.count > 60 ? "\(text.prefix(60))…" : text
  }
}

/// Converts the values of a history to those of a model.
struct ValueCoder {
  private(set) var terms: JepsenTerms
  /// Whether nil is a value like any other, with the code `ValueNames.null`.
  var storesNil = false
  let allowsVectors: Bool

  mutating func code(ofSpelling text: String) -> Int64 {
    ValueNames.code(ofText: terms.intern(text))
  }

  mutating func code(ofInteger number: Int64) -> Int64 {
    ValueNames.isReserved(number) ? code(ofSpelling: String(number)) : number
  }

  /// The code of a key, which may be any term.
  mutating func code(ofKey term: JepsenTerm) -> Int64 {
    switch term {
    case .integer(let number): return code(ofInteger: number)
    case .text(let id): return ValueNames.code(ofText: id)
    case .none, .sequence, .set: return code(ofSpelling: terms.edn(term))
    }
  }

  /// The value of `function`; nil if it cannot have it.
  mutating func value(_ term: JepsenTerm, of function: RecordedFunction) -> CallValue? {
    switch function {
    case .acquire, .release: return CallValue.none
    case .get, .put, .append: return text(term, isAppended: function == .append)
    case .cas:
      guard let (first, second) = terms.halves(of: term), let from = code(first),
        let to = code(second)
      else { return nil }
      return .pair(from, to)
    case .read, .write, .add, .enqueue, .dequeue:
      if term == JepsenTerm.none, !storesNil { return CallValue.none }
      return code(term).map { .scalar($0) }
    }
  }

  /// The elements that a read of a set returned.
  mutating func list(_ term: JepsenTerm) -> CallValue? {
    guard let elements = terms.elements(of: term) else { return nil }
    var codes: [Int64] = []
    codes.reserveCapacity(elements.count)
    for element in elements {
      guard let code = code(element) else { return nil }
      codes.append(code)
    }
    return .list(codes)
  }

  /// Maps and sets have no code, because equal ones can be spelled differently.
  private mutating func code(_ term: JepsenTerm) -> Int64? {
    switch term {
    case .none: return storesNil ? ValueNames.null : nil
    case .integer(let number): return code(ofInteger: number)
    case .text(let id):
      return terms.text(id).utf8.first == UInt8(ascii: "{") ? nil : ValueNames.code(ofText: id)
    case .sequence: return allowsVectors ? code(ofSpelling: terms.edn(term)) : nil
    case .set: return nil
    }
  }

  private func text(_ term: JepsenTerm, isAppended: Bool) -> CallValue? {
    switch term {
    case .none: return CallValue.none
    case .integer(let number): return isAppended ? nil : .text(String(number))
    case .text(let id):
      if let string = terms.string(id) { return .text(string) }
      return isAppended ? nil : .text(terms.text(id))
    case .sequence, .set: return nil
    }
  }
}
