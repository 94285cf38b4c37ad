/// A value in a Jepsen history. Its texts and elements are stored in `JepsenTerms`.
package enum JepsenTerm: Hashable, Sendable {
  /// `nil`, JSON's `null`, or no value.
  case none
  /// An integer of at most 64 bits.
  case integer(Int64)
  /// Any other scalar, a map or a tagged form. Equal ids mean equal EDN spellings.
  case text(Int32)
  /// A vector, a list or a JSON array. Collections are not interned: compare their elements.
  case sequence(start: Int32, count: Int32)
  /// A set, in the order of the file.
  case set(start: Int32, count: Int32)
}

/// The texts and collection elements of a history, in flat arrays.
package struct JepsenTerms: Sendable {
  private var texts = TextInterner()
  private var stored: [JepsenTerm] = []
  /// The elements of collections that are still being read, innermost last.
  private var pending: [JepsenTerm] = []

  /// Only the names of the known functions, each with its raw value as id.
  package init() {
    for function in JepsenFunction.named { _ = intern(function.name ?? "") }
  }

  /// The number of texts. Their ids are `0..<textCount`.
  package var textCount: Int { texts.count }

  /// An element of a collection, at `start` plus its position.
  package func element(_ index: Int32) -> JepsenTerm { stored[Int(index)] }

  /// The elements of a sequence or set; nil for other terms.
  package func elements(of term: JepsenTerm) -> ArraySlice<JepsenTerm>? {
    switch term {
    case .sequence(let start, let count), .set(let start, let count):
      return stored[Int(start)..<(Int(start) + Int(count))]
    case .none, .integer, .text: return nil
    }
  }

  /// The EDN spelling of a text, or the name of a function without its colon.
  package func text(_ id: Int32) -> String { String(decoding: texts[id], as: UTF8.self) }

  /// The content of a string, unescaped; nil if the text is not a string.
  package func string(_ id: Int32) -> String? {
    let bytes = texts[id]
    guard bytes.count >= 2, bytes.first == UInt8(ascii: "\"") else { return nil }
    if bytes.contains(UInt8(ascii: "\\")) { return EDNText.content(ofString: text(id)) }
    return String(decoding: bytes.dropFirst().dropLast(), as: UTF8.self)
  }

  /// A term as EDN.
  package func edn(_ term: JepsenTerm) -> String {
    switch term {
    case .none: return "nil"
    case .integer(let number): return String(number)
    case .text(let id): return text(id)
    case .sequence: return "[\(joinedElements(of: term))]"
    case .set: return "#{\(joinedElements(of: term))}"
    }
  }

  private func joinedElements(of term: JepsenTerm) -> String {
    (elements(of: term) ?? []).map { edn($0) }.joined(separator: " ")
  }

  /// A term as a value that does not depend on this table.
  package func value(_ term: JepsenTerm) -> JepsenValue {
    if case .none = term { return JepsenValue.none }
    if case .integer(let number) = term { return .integer(number) }
    guard let members = elements(of: term) else { return .text(edn(term)) }
    var integers: [Int64] = []
    integers.reserveCapacity(members.count)
    for member in members {
      guard case .integer(let number) = member else { return .text(edn(term)) }
      integers.append(number)
    }
    return .list(integers)
  }

  /// The id of a text, which is added if it is new.
  package mutating func intern(_ text: String) -> Int32 {
    // The terminator gives the empty text an address.
    let bytes = Array(text.utf8) + [0]
    let id: Int32? = bytes.withUnsafeBufferPointer { buffer in
      guard let base = buffer.baseAddress else { return nil }
      return texts.intern(base, count: buffer.count - 1)
    }
    guard let id else { preconditionFailure("a String is valid UTF-8") }
    return id
  }

  // MARK: - Building

  var elementCount: Int { stored.count }

  var textBytes: Int { texts.byteCount }

  /// The id of a text; nil if it is not UTF-8.
  mutating func intern(_ start: UnsafePointer<UInt8>, count: Int) -> Int32? {
    texts.intern(start, count: count)
  }

  /// Begins a collection and returns the mark that ends it.
  func beginCollection() -> Int { pending.count }

  /// Adds an element to the innermost open collection.
  @inline(__always)
  mutating func append(_ element: JepsenTerm) { pending.append(element) }

  mutating func endCollection(_ mark: Int, isSet: Bool) -> JepsenTerm {
    let (start, count) = (Int32(stored.count), Int32(pending.count - mark))
    for index in mark..<pending.count { stored.append(pending[index]) }
    pending.removeLast(Int(count))
    return isSet ? .set(start: start, count: count) : .sequence(start: start, count: count)
  }

  /// Drops the open collections and all but the first `count` elements.
  mutating func truncateElements(to count: Int) {
    pending.removeAll(keepingCapacity: true)
    stored.removeLast(stored.count - count)
  }
}
