package import Environment

/// The controller's end of a copy.
package struct CopySender {
  /// The receiver may have to wait for another one, and then reads all files.
  private static let answerTimeout = Duration.seconds(300)

  private let stream: CopyStream

  /// The thread that uses it must block SIGPIPE.
  package init(descriptor: Int32) {
    stream = CopyStream(input: descriptor, output: descriptor)
  }

  /// Makes a directory of the host hold exactly these files, and returns what it held before.
  /// `progress` gets the bytes sent so far, unless the directory was intact.
  ///
  /// Throws `unavailable` if one end refuses or fails, and another kind if the connection does.
  package func send(_ files: FileSet, to directory: String, progress: (Int) -> Void)
    throws(SystemFailure) -> CopyAnswer
  {
    let entries = files.entries
    for record in [directory] + entries.map(\.record) + [""] { stream.write(record: record) }
    let found = try answer { () throws(SystemFailure) in try stream.flush() }
    if found == .intact { return found }
    var sent = 0
    progress(sent)
    _ = try answer { () throws(SystemFailure) in
      for entry in entries {
        try files.read(entry) { (chunk) throws(SystemFailure) in
          try stream.write(chunk)
          sent += chunk.count
          progress(sent)
        }
      }
      try stream.flush()
    }
    return found
  }

  private func answer(to request: () throws(SystemFailure) -> Void) throws(SystemFailure)
    -> CopyAnswer
  {
    do throws(SystemFailure) {
      try request()
    } catch {
      // A receiver that has closed the stream has said why.
      guard error.kind == .failed else { throw error }
    }
    let timeout = stream.timeout
    stream.timeout = Self.answerTimeout
    defer { stream.timeout = timeout }
    let record = try stream.readRecord()
    switch CopyAnswer(record: record) {
    case .failed(let reason): throw SystemFailure(.unavailable, reason)
    case let answer?: return answer
    case nil: throw SystemFailure(.unavailable, "stoat-node answered \"\(record.suffix(100))\"")
    }
  }
}
