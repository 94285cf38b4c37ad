/// Reads a Jepsen history chunk by chunk in constant memory, and passes on its entries.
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

  /// Takes the next bytes of the file and passes the entries that are complete to `body`.
  package mutating func receive(
    _ chunk: UnsafeRawBufferPointer, _ body: (JepsenEntries) -> Void
  ) throws(JepsenError) {
    for start in stride(from: 0, to: chunk.count, by: Self.pieceBytes) {
      let piece = chunk[start..<min(start + Self.pieceBytes, chunk.count)]
      try reader.receive(UnsafeRawBufferPointer(rebasing: piece), into: &output)
      deliver(body)
    }
  }

  /// Reads what is left at the end of the file.
  package mutating func finish(_ body: (JepsenEntries) -> Void) throws(JepsenError) {
    try reader.finish(into: &output)
    deliver(body)
  }

  private mutating func deliver(_ body: (JepsenEntries) -> Void) {
    body(output)
    output.entries.removeAll(keepingCapacity: true)
    output.terms.truncateElements(to: 0)
    if output.terms.textBytes > Self.keptTextBytes { output.terms = JepsenTerms() }
  }
}
