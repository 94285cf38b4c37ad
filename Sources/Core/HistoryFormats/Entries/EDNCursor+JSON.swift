extension EDNCursor {
  /// Reads the JSON object of one operation; the cursor is at its brace.
  ///
  /// Keywords are strings, with or without their colon.
  mutating func jsonEntry(_ terms: inout JepsenTerms) throws(EDNFault) -> JepsenEntry {
    let (start, startLine) = (place, line)
    var seen = JepsenFields()
    var entry = JepsenEntry(line: line)
    var hasMember = try enterJSON(closing: UInt8(ascii: "}"))
    while hasMember {
      if let field = jsonField() {
        if seen.contains(field) { throw fault("an operation has \"\(field.name)\" twice") }
        seen.insert(field)
        try skipJSONColon()
        try readJSON(field, into: &entry, &terms)
      } else {
        if seen.missing != nil, skipQuoted("stoat   ", 5) {
          throw fault(
            "this is a Stoat history in JSON; check it as JSONL without --checker general")
        }
        try skipJSONKey()
        try skipJSONValue()
      }
      hasMember = try continueJSON(closing: UInt8(ascii: "}"))
    }
    if let missing = seen.missing {
      (place, line) = (start, startLine)
      throw fault("this JSON object is not a Jepsen operation: it has no \"\(missing.name)\"")
    }
    return entry
  }

  @inline(__always)
  private mutating func jsonField() -> JepsenField? {
    if skipQuoted("type    ", 4) { return .type }
    if skipQuoted("f       ", 1) { return .function }
    if skipQuoted("value   ", 5) { return .value }
    if skipQuoted("process ", 7) { return .process }
    if skipQuoted("time    ", 4) { return .time }
    if skipQuoted("index   ", 5) { return .index }
    if skipQuoted("error   ", 5) { return .error }
    if skipQuoted("key     ", 3) { return .key }
    if skipQuoted("final?  ", 6) { return .isFinal }
    return skipLiteral("\"redelivered\"") ? .redelivered : nil
  }

  @inline(__always)
  private mutating func readJSON(
    _ field: JepsenField, into entry: inout JepsenEntry, _ terms: inout JepsenTerms
  ) throws(EDNFault) {
    switch field {
    case .index: entry.rawIndex = try jsonOrdinal(field)
    case .time: entry.rawTime = try jsonOrdinal(field)
    case .process:
      if skipQuoted("nemesis ", 7) { return }
      guard let number = ordinal() else {
        throw jsonFault("\"process\" is not an integer or \"nemesis\"")
      }
      entry.rawProcess = number
    case .type: entry.type = try jsonType()
    case .function:
      guard byte == UInt8(ascii: "\"") else { throw jsonFault("\"f\" is not a string") }
      let name = place + (place[1] == UInt8(ascii: ":") ? 2 : 1)
      try skipString()
      guard place - name > 1 else { throw fault("\"f\" is empty") }
      entry.function = try intern(from: name, to: place - 1, &terms)
    case .value: entry.value = try jsonTerm(&terms)
    case .error: entry.rawError = try jsonText(&terms)
    case .key: entry.rawKey = try jsonText(&terms)
    case .isFinal:
      if let flag = boolean() { entry.isFinal = flag } else { _ = try jsonText(&terms) }
    case .redelivered:
      if skip("null    ", 4) { return }
      guard let flag = boolean() else {
        throw jsonFault("\"redelivered\" is not true, false or null")
      }
      entry.redelivered = flag
    }
  }

  private mutating func jsonOrdinal(_ field: JepsenField) throws(EDNFault) -> Int64 {
    if let number = ordinal() { return number }
    if skip("null    ", 4) { return JepsenEntry.absent }
    throw jsonFault("\"\(field.name)\" is not an integer of at most 64 bits, or null")
  }

  private mutating func jsonType() throws(EDNFault) -> JepsenType {
    if skipQuoted("invoke  ", 6) { return .invoke }
    if skipQuoted("ok      ", 2) { return .ok }
    if skipQuoted("info    ", 4) { return .info }
    if skipQuoted("fail    ", 4) { return .fail }
    throw jsonFault("\"type\" is not \"invoke\", \"ok\", \"fail\" or \"info\"")
  }

  // MARK: - Values

  /// Reads a value and returns the id of its EDN spelling, or `JepsenEntry.noText` for null.
  private mutating func jsonText(_ terms: inout JepsenTerms) throws(EDNFault) -> Int32 {
    let value = try jsonTerm(&terms)
    if case .none = value { return JepsenEntry.noText }
    if case .text(let id) = value { return id }
    let spelling = terms.edn(value)
    return terms.intern(spelling)
  }

  private mutating func jsonTerm(_ terms: inout JepsenTerms) throws(EDNFault) -> JepsenTerm {
    if let number = integer() { return .integer(number) }
    if skip("null    ", 4) { return JepsenTerm.none }
    let start = place
    switch byte {
    case UInt8(ascii: "["):
      let mark = terms.beginCollection()
      var hasElement = try enterJSON(closing: UInt8(ascii: "]"))
      while hasElement {
        let element = try jsonTerm(&terms)
        terms.append(element)
        hasElement = try continueJSON(closing: UInt8(ascii: "]"))
      }
      return terms.endCollection(mark, isSet: false)
    case UInt8(ascii: "{"): return .text(try jsonMap(&terms))
    case UInt8(ascii: "\""):
      try skipString()
      guard ByteWords.stringStop(from: start + 1) < place - 1 else { break }
      // JSON writers differ in what they escape.
      let content = EDNText.content(ofString: try text(from: start)) ?? ""
      return .text(terms.intern(EDNText.string(content)))
    default: try skipJSONValue()
    }
    return .text(try intern(from: start, to: place, &terms))
  }

  /// Reads an object and returns the id of the same map in EDN, with its members sorted.
  private mutating func jsonMap(_ terms: inout JepsenTerms) throws(EDNFault) -> Int32 {
    var members: [String] = []
    var hasMember = try enterJSON(closing: UInt8(ascii: "}"))
    while hasMember {
      guard byte == UInt8(ascii: "\"") else { throw jsonFault("a JSON key is not a string") }
      let key = try jsonTerm(&terms)
      try skipJSONColon()
      let value = try jsonTerm(&terms)
      members.append("\(terms.edn(key)) \(terms.edn(value))")
      hasMember = try continueJSON(closing: UInt8(ascii: "}"))
    }
    return terms.intern("{" + members.sorted().joined(separator: ", ") + "}")
  }

  private mutating func skipJSONValue() throws(EDNFault) {
    switch byte {
    case UInt8(ascii: "\""): try skipString()
    case UInt8(ascii: "["), UInt8(ascii: "{"):
      let isObject = byte == UInt8(ascii: "{")
      let closing = isObject ? UInt8(ascii: "}") : UInt8(ascii: "]")
      var hasElement = try enterJSON(closing: closing)
      while hasElement {
        if isObject { try skipJSONKey() }
        try skipJSONValue()
        hasElement = try continueJSON(closing: closing)
      }
    case UInt8(ascii: "0")...UInt8(ascii: "9"):
      if integer() == nil { try skipForm() }
    case UInt8(ascii: "-") where place[1] &- 0x30 < 10: try skipForm()
    default:
      if boolean() != nil || skip("null    ", 4) { return }
      throw unexpected(in: "a JSON value")
    }
  }

  // MARK: - Punctuation

  /// Skips an opening bracket; false, with the closing one skipped too, if nothing is inside.
  @inline(__always)
  private mutating func enterJSON(closing: UInt8) throws(EDNFault) -> Bool {
    try descend()
    place += 1
    skipJSONSpace()
    guard byte == closing else { return true }
    place += 1
    depth -= 1
    return false
  }

  /// Skips a comma and returns true, or the closing bracket and returns false.
  @inline(__always)
  private mutating func continueJSON(closing: UInt8) throws(EDNFault) -> Bool {
    skipJSONSpace()
    if byte == UInt8(ascii: ",") {
      place += 1
      skipJSONSpace()
      return true
    }
    guard byte == closing else {
      throw jsonFault("expected `,` or `\(Character(Unicode.Scalar(closing)))` in JSON")
    }
    place += 1
    depth -= 1
    return false
  }

  private mutating func skipJSONKey() throws(EDNFault) {
    guard byte == UInt8(ascii: "\"") else { throw jsonFault("a JSON key is not a string") }
    try skipString()
    try skipJSONColon()
  }

  @inline(__always)
  private mutating func skipJSONColon() throws(EDNFault) {
    skipJSONSpace()
    guard byte == UInt8(ascii: ":") else { throw jsonFault("expected `:` after a JSON key") }
    place += 1
    skipJSONSpace()
  }

  @inline(__always)
  private mutating func skipJSONSpace() {
    while byte <= 0x20 {
      if byte == 0x0A {
        line += 1
      } else if byte != 0x20, byte != 0x09, byte != 0x0D {
        return
      }
      place += 1
    }
  }

  /// Skips a string that holds `word`, padded as for `goesOn`, with or without a leading colon.
  @inline(__always)
  private mutating func skipQuoted(_ word: StaticString, _ count: Int) -> Bool {
    guard byte == UInt8(ascii: "\"") else { return false }
    var inner = self
    inner.place += place[1] == UInt8(ascii: ":") ? 2 : 1
    guard inner.goesOn(with: word, count), inner.place[count] == UInt8(ascii: "\"") else {
      return false
    }
    place = inner.place + count + 1
    return true
  }

  private func jsonFault(_ problem: String) -> EDNFault {
    isAtEnd ? incomplete("a JSON operation") : fault(problem)
  }
}
