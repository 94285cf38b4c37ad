extension EDNCursor {
  /// Reads one form of any kind.
  @inline(__always)
  mutating func term(_ terms: inout JepsenTerms) throws(EDNFault) -> JepsenTerm {
    if let number = integer() { return .integer(number) }
    if skip("nil     ", 3) { return JepsenTerm.none }
    return try storedTerm(&terms)
  }

  private mutating func storedTerm(_ terms: inout JepsenTerms) throws(EDNFault) -> JepsenTerm {
    let closing: UInt8
    switch byte {
    case UInt8(ascii: "["): closing = UInt8(ascii: "]")
    case UInt8(ascii: "("): closing = UInt8(ascii: ")")
    case UInt8(ascii: "#") where place[1] == UInt8(ascii: "{"): closing = UInt8(ascii: "}")
    default: return .text(try internForm(&terms))
    }
    try descend()
    let isSet = closing == UInt8(ascii: "}")
    let opening = line
    let mark = terms.beginCollection()
    place += isSet ? 2 : 1
    while true {
      try skipSpace()
      if byte == closing { break }
      if isAtEnd { throw incomplete("a collection that begins on line \(opening)") }
      let element = try term(&terms)
      terms.append(element)
    }
    place += 1
    depth -= 1
    return terms.endCollection(mark, isSet: isSet)
  }

  /// Reads one form and returns the id of its spelling.
  mutating func internForm(_ terms: inout JepsenTerms) throws(EDNFault) -> Int32 {
    let start = place
    try skipForm()
    return try intern(from: start, to: place, &terms)
  }

  func intern(
    from start: UnsafePointer<UInt8>, to stop: UnsafePointer<UInt8>, _ terms: inout JepsenTerms
  ) throws(EDNFault) -> Int32 {
    guard let id = terms.intern(start, count: stop - start) else {
      throw fault("the text is not UTF-8", at: start)
    }
    return id
  }
}
