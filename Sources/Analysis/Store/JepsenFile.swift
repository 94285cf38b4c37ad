import Environment
import HistoryFormats
import Operations

/// Reads files of Jepsen histories.
enum JepsenFile {
  /// How many bytes are read at a time, so that they stay in the processor's cache.
  private static let chunkBytes = 1 << 17

  /// Reads a whole file; `functionNames` renames the `:f` of its operations.
  static func read(
    _ file: OpenFile, functionNames: [String: String] = [:], segmentBytes: Int = chunkBytes
  ) throws(HistoryError) -> JepsenImport {
    let length = (try? file.length) ?? 0
    let name = file.path.lastPathName
    if var operations = JepsenSegments(file, length: length, segmentBytes: segmentBytes)?.read() {
      return try converting { () throws(JepsenError) in
        try JepsenImport(operations.history(functionNames: functionNames), name: name)
      }
    }
    var parts = JepsenParts(fileBytes: length)
    var source = HistoryFileSource(file: file)
    var bytes: [UInt8] = []
    var offset = 0
    repeat {
      try source.read(at: offset, count: chunkBytes, into: &bytes)
      try converting { () throws(JepsenError) in try parts.receive(bytes) }
      offset += bytes.count
    } while !bytes.isEmpty
    return try converting { () throws(JepsenError) in
      try JepsenImport(parts.finish(functionNames: functionNames), name: name)
    }
  }

  private static func converting<Value>(
    _ body: () throws(JepsenError) -> Value
  ) throws(HistoryError) -> Value {
    do throws(JepsenError) { return try body() } catch {
      throw .line(error.line, problem: error.text)
    }
  }
}
