extension EDNCursor {
  /// Skips spaces, tabs and carriage returns.
  @inline(__always)
  mutating func skipBlanks() {
    while byte == 0x20 || byte == 0x09 || byte == 0x0D { place += 1 }
  }

  /// Skips the date, level, thread and logger of a log line; false unless the logger is the one
  /// that prints operations.
  mutating func skipLogPrefix() -> Bool {
    let isLevel = byte &- UInt8(ascii: "A") < 26
    guard isLevel || byte &- 0x30 < 10 else { return false }
    var next = place + 1
    while next < end {
      if next.pointee == UInt8(ascii: "j"), next[-1] <= 0x20 {
        place = next
        if goesOn(with: "jepsen. ", 7) { return skipOperationLogger() }
      }
      next += 1
    }
    return false
  }

  private mutating func skipOperationLogger() -> Bool {
    guard skipLiteral("jepsen.util") || skipLiteral("jepsen.print") else { return false }
    if byte == UInt8(ascii: ":") { place += 1 }
    guard byte <= 0x20 else { return false }
    skipBlanks()
    if byte == UInt8(ascii: "-"), place[1] <= 0x20 { place += 1 }
    skipBlanks()
    return true
  }

  /// Whether a process and a keyword come next.
  var isAtLineEntry: Bool {
    var probe = self
    guard probe.process() != nil else { return false }
    probe.skipBlanks()
    return probe.byte == UInt8(ascii: ":")
  }

  /// Reads a process, a type, a function, a value and perhaps an error. The cursor ends with the
  /// line.
  mutating func lineEntry(_ terms: inout JepsenTerms) throws(EDNFault) -> JepsenEntry {
    var entry = JepsenEntry(line: line)
    guard let process = process() else {
      throw fault("expected a process, a type, a function and a value, as in `0 :ok :read 3`")
    }
    entry.rawProcess = process
    skipBlanks()
    guard let type = entryType() else {
      throw fault("the type is not :invoke, :ok, :fail or :info")
    }
    entry.type = type
    skipBlanks()
    if process == JepsenEntry.absent {
      // What the nemesis prints is often not EDN, and no model reads it.
      let isNamed = byte == UInt8(ascii: ":")
      entry.function = try isNamed ? function(&terms) : terms.intern("nemesis")
      return entry
    }
    guard byte == UInt8(ascii: ":") else { throw fault("the function is not a keyword") }
    entry.function = try function(&terms)
    skipBlanks()
    guard !isAtEnd else { throw fault("the line ends before the value of its operation") }
    entry.value = try term(&terms)
    guard isAtEnd || byte == 0x20 || byte == 0x09 || byte == 0x0D else {
      throw unexpected(in: "a value")
    }
    skipBlanks()
    if !isAtEnd { entry.rawError = restAsError(&terms) }
    return entry
  }

  /// The rest of the line as EDN: a keyword as it is, and anything else as a string.
  private func restAsError(_ terms: inout JepsenTerms) -> Int32 {
    var count = end - place
    while count > 1, place[count - 1] <= 0x20 { count -= 1 }
    let bytes = UnsafeBufferPointer(start: place, count: count)
    let isKeyword =
      byte == UInt8(ascii: ":") && count > 1 && count <= Self.maximumTokenBytes
      && !bytes.contains { Self.isDelimiter($0) }
    if isKeyword, let id = terms.intern(place, count: count) { return id }
    return terms.intern(EDNText.string(String(decoding: bytes, as: UTF8.self)))
  }
}
