package import HistoryFormats

extension JepsenHistory {
  /// Reads the history in a file's bytes.
  package init(parsing bytes: UnsafeRawBufferPointer) throws(JepsenError) {
    var parts = JepsenParts()
    try parts.receive(bytes)
    self = try parts.finish()
  }

  /// Reads the history in a file's bytes.
  package init(parsing bytes: [UInt8]) throws(JepsenError) {
    let result = bytes.withUnsafeBytes { bytes in
      Result { () throws(JepsenError) in try JepsenHistory(parsing: bytes) }
    }
    self = try result.get()
  }
}

extension JepsenEntries {
  /// Reads a whole file.
  package init(parsing bytes: [UInt8]) throws(JepsenError) {
    var reader = JepsenEntryReader()
    var output = JepsenEntries()
    try reader.receive(bytes[...], into: &output)
    try reader.finish(into: &output)
    self = output
  }
}
