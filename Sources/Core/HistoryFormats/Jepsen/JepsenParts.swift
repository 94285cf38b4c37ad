/// Collects the operations of a Jepsen history that comes in chunks.
package struct JepsenParts: ~Copyable {
  private var reader = JepsenReader()
  private var found: JepsenOperations

  /// Nothing yet; the file has so many bytes, as far as that is known.
  package init(fileBytes: Int = 0) {
    found = JepsenOperations(fileBytes: fileBytes)
  }

  /// Takes the next bytes of the file.
  package mutating func receive(_ chunk: UnsafeRawBufferPointer) throws(JepsenError) {
    try reader.receive(chunk) { found.append($0, afterLines: 0) }
  }

  /// Takes the next bytes of the file.
  package mutating func receive(_ chunk: [UInt8]) throws(JepsenError) {
    let result = chunk.withUnsafeBytes { bytes in
      Result { () throws(JepsenError) in try receive(bytes) }
    }
    try result.get()
  }

  /// The history, once all bytes of the file have been received. `functionNames` renames the `:f`
  /// of clients' operations; its names have no colon.
  package mutating func finish(
    functionNames: [String: String] = [:]
  ) throws(JepsenError) -> JepsenHistory {
    try reader.finish { found.append($0, afterLines: 0) }
    found.isJepsens = reader.isJepsens
    return try found.history(functionNames: functionNames)
  }
}
