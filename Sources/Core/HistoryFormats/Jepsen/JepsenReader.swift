/// Reads a Jepsen history chunk by chunk as self-contained operations, in constant memory.
///
/// `JepsenEntryReader` does the parsing, so every `JepsenSyntax` is accepted.
package struct JepsenReader: ~Copyable {
  /// How many bytes are parsed at a time, so that their entries stay in the cache.
  private static let pieceBytes = 1 << 16
  /// How many bytes of interned text are kept between pieces.
  private static let keptTextBytes = 1 << 16

  private var reader: JepsenEntryReader
  private var output = JepsenEntries()

  /// Whether operations have Jepsen's own tag, so that the file is in the order of the history.
  package var isJepsens: Bool { reader.isJepsens }

  /// A reader at the start of a file.
  package init() {
    self.init(maximumBytes: JepsenEntryReader.maximumOperationBytes)
  }

  /// A reader with its own limit for the length of an operation.
  init(maximumBytes: Int) {
    reader = JepsenEntryReader(maximumBytes: maximumBytes)
  }

  /// A reader at the start of a line between EDN operations that are not in a collection.
  static func behindOperations() -> JepsenReader {
    var tail = JepsenReader()
    tail.reader.startBetweenOperations()
    return tail
  }

  /// Takes the next bytes of the file and passes complete operations to `body` with their lines.
  @inline(__always)
  package mutating func receive(
    _ chunk: UnsafeRawBufferPointer,
    _ body: (consuming JepsenOperation, Int) throws(JepsenError) -> Void
  ) throws(JepsenError) {
    for start in stride(from: 0, to: chunk.count, by: Self.pieceBytes) {
      let piece = chunk[start..<min(start + Self.pieceBytes, chunk.count)]
      try reader.receive(UnsafeRawBufferPointer(rebasing: piece), into: &output)
      try deliver(body)
    }
  }

  /// Passes on every complete operation. Returns the next line if the bytes so far end between two
  /// EDN operations that are not in a collection.
  mutating func readAll(
    _ body: (consuming JepsenOperation, Int) throws(JepsenError) -> Void
  ) throws(JepsenError) -> Int? {
    let line = try reader.flush(into: &output)
    try deliver(body)
    return line
  }

  /// Reads what is left at the end of the file.
  package mutating func finish(
    _ body: (consuming JepsenOperation, Int) throws(JepsenError) -> Void
  ) throws(JepsenError) {
    try reader.finish(into: &output)
    try deliver(body)
  }

  @inline(__always)
  private mutating func deliver(
    _ body: (consuming JepsenOperation, Int) throws(JepsenError) -> Void
  ) throws(JepsenError) {
    for entry in output.entries {
      try body(JepsenOperation(entry, terms: output.terms), Int(entry.line))
    }
    output.entries.removeAll(keepingCapacity: true)
    output.terms.truncateElements(to: 0)
    if output.terms.textBytes > Self.keptTextBytes { output.terms = JepsenTerms() }
  }
}

extension JepsenOperation {
  /// An entry with its texts and elements copied out of `terms`.
  @inline(__always)
  fileprivate init(_ entry: JepsenEntry, terms: JepsenTerms) {
    let known = entry.knownFunction
    self.init(
      index: entry.index, time: entry.time, process: entry.process, type: entry.type,
      function: known, name: known == .other ? terms.text(entry.function) : nil,
      redelivered: entry.redelivered)
    if let id = entry.error { error = terms.text(id) }
    switch entry.value {
    case .none: break
    case .integer(let number): value = .integer(number)
    case .text, .sequence, .set:
      if case .set = entry.value { hasSetValue = true }
      let stored = terms.value(entry.value)
      if known == .cas, case .list(let list) = stored, list.count == 2 {
        value = .pair(list[0], list[1])
      } else {
        value = stored
      }
    }
  }
}
