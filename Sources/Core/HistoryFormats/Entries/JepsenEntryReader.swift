/// Reads the entries of a Jepsen history chunk by chunk, in any `JepsenSyntax`.
///
/// It buffers one chunk or one operation, whichever is larger. The result does not depend on where
/// the chunks end. A reader must not be used after it has thrown.
package struct JepsenEntryReader: ~Copyable {
  /// The longest operation, in bytes.
  static let maximumOperationBytes = 64 << 20
  /// Leaves room in `Int32` for all that one buffer can add.
  private static let maximumTerms = Int(Int32.max) - 4 * maximumOperationBytes

  private var buffer: ChunkBuffer
  private var maps = MapScanner()
  private var lines = LineScanner()
  /// How many bytes to buffer before the next attempt. It doubles while an operation is
  /// incomplete, which keeps the time linear.
  private var wanted = JepsenSyntax.detectionBytes
  /// The syntax; nil until it is detected, and for an empty file.
  package private(set) var syntax: JepsenSyntax?

  /// Whether operations have Jepsen's own tag, so that the file is in the order of the history.
  package var isJepsens: Bool { maps.isJepsens }

  /// A reader at the start of a file.
  package init() {
    self.init(maximumBytes: Self.maximumOperationBytes)
  }

  /// A reader with its own limit for the length of an operation.
  init(maximumBytes: Int) {
    buffer = ChunkBuffer(maximumBytes: maximumBytes)
  }

  /// Makes a new reader start in the middle of a file, between two EDN operations that are not in
  /// a collection.
  mutating func startBetweenOperations() {
    syntax = .edn
    maps.surroundings = .bare
  }

  /// Takes the next bytes of the file and appends entries that are complete.
  package mutating func receive(
    _ chunk: UnsafeRawBufferPointer, into output: inout JepsenEntries
  ) throws(JepsenError) {
    var offset = 0
    while let start = chunk.baseAddress, offset < chunk.count {
      offset += try buffer.append(start + offset, count: chunk.count - offset)
      if buffer.count >= min(wanted, buffer.capacity) { try read(isWhole: false, into: &output) }
    }
  }

  /// Takes the next bytes of the file and appends entries that are complete.
  package mutating func receive(
    _ chunk: ArraySlice<UInt8>, into output: inout JepsenEntries
  ) throws(JepsenError) {
    let result = chunk.withUnsafeBytes { bytes in
      Result { () throws(JepsenError) in try receive(bytes, into: &output) }
    }
    try result.get()
  }

  /// Appends the remaining entries at the end of the file.
  package mutating func finish(into output: inout JepsenEntries) throws(JepsenError) {
    try read(isWhole: true, into: &output)
  }

  /// Appends every complete entry. Returns the next line if the bytes so far end between two EDN
  /// operations that are not in a collection.
  mutating func flush(into output: inout JepsenEntries) throws(JepsenError) -> Int? {
    try read(isWhole: false, into: &output)
    guard syntax == .edn, buffer.count == 0, maps.surroundings == .bare else { return nil }
    return buffer.line
  }

  private mutating func read(isWhole: Bool, into output: inout JepsenEntries) throws(JepsenError) {
    if syntax == nil { try detect(isWhole: isWhole) }
    guard let syntax else { return }
    guard max(output.terms.elementCount, output.terms.textCount) < Self.maximumTerms else {
      throw JepsenError(line: buffer.line, .syntax("the history has too many values"))
    }
    switch syntax {
    case .edn, .json:
      try maps.read(&buffer, isJSON: syntax == .json, isWhole: isWhole, into: &output)
    case .text, .oldLog, .log:
      try lines.read(&buffer, syntax: syntax, isWhole: isWhole, into: &output)
    }
    wanted = max(1, buffer.count * 2)
  }

  private mutating func detect(isWhole: Bool) throws(JepsenError) {
    var start = buffer.prefix(JepsenSyntax.detectionBytes)[...]
    if let problem = JepsenSyntax.binaryProblem(start) {
      throw JepsenError(line: 1, .syntax(problem))
    }
    if start.starts(with: JepsenSyntax.byteOrderMark) {
      start = start.dropFirst(JepsenSyntax.byteOrderMark.count)
      buffer.discardSignature(JepsenSyntax.byteOrderMark.count)
    }
    if isWhole, start.allSatisfy({ JepsenSyntax.isSpace($0) }) { return }
    // The EDN scanner reports an unknown format at its first byte.
    syntax = JepsenSyntax.resembled(by: start) ?? .edn
  }
}
