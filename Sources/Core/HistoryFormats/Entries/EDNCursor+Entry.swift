extension EDNCursor {
  /// Reads the map of one operation into a new entry; the cursor is at its brace.
  @inline(always)
  mutating func read(into entry: inout JepsenEntry, _ terms: inout JepsenTerms) throws(EDNFault) {
    let (start, startLine) = (place, line)
    place += 1
    var seen = JepsenFields()
    while true {
      place = PlainFields.read(from: place, into: &entry, &seen)
      if byte == UInt8(ascii: "}") { break }
      try skipSpace()
      if byte == UInt8(ascii: "}") { break }
      guard let field = field() else {
        if isAtEnd { throw incomplete("an operation that begins on line \(startLine)") }
        try skipUnknownField()
        continue
      }
      if seen.contains(field) { throw fault("an operation has :\(field.name) twice") }
      seen.insert(field)
      try skipSpace()
      try read(field, into: &entry, &terms)
    }
    if let missing = seen.missing {
      (place, line) = (start, startLine)
      throw fault("an operation has no :\(missing.name)")
    }
    place += 1
  }

  /// Reads a value that needs no storage; false, with nothing read, for any other.
  @inline(__always)
  private mutating func readPlain(_ field: JepsenField, into entry: inout JepsenEntry) -> Bool {
    switch field {
    case .index:
      guard let number = ordinal() else { return skip("nil     ", 3) }
      entry.rawIndex = number
    case .time:
      guard let number = ordinal() else { return skip("nil     ", 3) }
      entry.rawTime = number
    case .process:
      guard let process = process() else { return false }
      entry.rawProcess = process
    case .type:
      guard let type = entryType() else { return false }
      entry.type = type
    case .function:
      guard let function = commonFunction() else { return false }
      entry.function = Int32(function.rawValue)
    case .value:
      guard let number = integer() else { return skip("nil     ", 3) }
      entry.value = .integer(number)
    case .redelivered:
      guard let flag = boolean() else { return skip("nil     ", 3) }
      entry.redelivered = flag
    case .isFinal:
      guard let flag = boolean() else { return false }
      entry.isFinal = flag
    case .error, .key: return skip("nil     ", 3)
    }
    return true
  }

  private mutating func read(
    _ field: JepsenField, into entry: inout JepsenEntry, _ terms: inout JepsenTerms
  ) throws(EDNFault) {
    if readPlain(field, into: &entry) { return }
    switch field {
    case .index, .time: throw fault(":\(field.name) is not an integer of at most 64 bits, or nil")
    case .process: throw fault(":process is not an integer or :nemesis")
    case .type: throw fault(":type is not :invoke, :ok, :fail or :info")
    case .redelivered: throw fault(":redelivered is not true, false or nil")
    case .function:
      guard byte == UInt8(ascii: ":") else { throw fault(":f is not a keyword") }
      entry.function = try function(&terms)
    case .isFinal: try skipForm()
    case .value: entry.value = try term(&terms)
    case .error: entry.rawError = try internForm(&terms)
    case .key: entry.rawKey = try internForm(&terms)
    }
  }

  private mutating func skipUnknownField() throws(EDNFault) {
    let isString = byte == UInt8(ascii: "\"")
    try skipForm()
    try skipSpace()
    if isString, byte == UInt8(ascii: ":"), Self.isDelimiter(place[1]) || place[1] &- 0x30 < 10 {
      throw fault("this is JSON, but the file began as EDN; use one syntax throughout")
    }
    try skipForm()
  }

  /// Skips a known key.
  @inline(__always)
  private mutating func field() -> JepsenField? {
    guard byte == UInt8(ascii: ":") else { return nil }
    switch place[1] {
    case UInt8(ascii: "t"):
      if skip(":type   ", 5) { return .type }
      return skip(":time   ", 5) ? .time : nil
    case UInt8(ascii: "p"): return skip(":process", 8) ? .process : nil
    case UInt8(ascii: "f"):
      if skip(":f      ", 2) { return .function }
      return skip(":final? ", 7) ? .isFinal : nil
    case UInt8(ascii: "v"): return skip(":value  ", 6) ? .value : nil
    case UInt8(ascii: "i"): return skip(":index  ", 6) ? .index : nil
    case UInt8(ascii: "e"): return skip(":error  ", 6) ? .error : nil
    case UInt8(ascii: "k"): return skip(":key    ", 4) ? .key : nil
    case UInt8(ascii: "r"):
      let start = place
      if skipLiteral(":redelivered"), Self.isDelimiter(byte) { return .redelivered }
      place = start
      return nil
    default: return nil
    }
  }

  /// Reads an integer other than the one that marks a missing number.
  @inline(__always)
  mutating func ordinal() -> Int64? {
    let start = place
    if let number = integer(), number != JepsenEntry.absent { return number }
    place = start
    return nil
  }

  @inline(__always)
  mutating func boolean() -> Bool? {
    if skip("true    ", 4) { return true }
    return skip("false   ", 5) ? false : nil
  }

  /// Reads a client's number, or `:nemesis` as `JepsenEntry.absent`.
  @inline(__always)
  mutating func process() -> Int64? {
    if let number = ordinal() { return number }
    return skip(":nemesis", 8) ? JepsenEntry.absent : nil
  }

  @inline(__always)
  mutating func entryType() -> JepsenType? {
    if skip(":invoke ", 7) { return .invoke }
    if skip(":ok     ", 3) { return .ok }
    if skip(":info   ", 5) { return .info }
    return skip(":fail   ", 5) ? .fail : nil
  }

  /// Reads the keyword of a function and returns the id of its name; the cursor is at its colon.
  mutating func function(_ terms: inout JepsenTerms) throws(EDNFault) -> Int32 {
    if let common = commonFunction() { return Int32(common.rawValue) }
    let start = place
    try skipForm()
    return try intern(from: start + 1, to: place, &terms)
  }

  @inline(__always)
  private mutating func commonFunction() -> JepsenFunction? {
    if skip(":enqueue", 8) { return .enqueue }
    if skip(":dequeue", 8) { return .dequeue }
    if skip(":read   ", 5) { return .read }
    if skip(":write  ", 6) { return .write }
    if skip(":cas    ", 4) { return .cas }
    return skip(":add    ", 4) ? .add : nil
  }
}
