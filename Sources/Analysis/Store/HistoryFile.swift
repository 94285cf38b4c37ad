package import CanonicalJSON
package import HistoryFormats
package import Operations

/// History files of all formats.
package enum HistoryFile {
  /// How much of a file is looked at to tell its format.
  private static let lookedAtBytes = 1 << 16

  /// Opens the history at `path`, whichever format it is in, and reads its header; a Jepsen history
  /// is read to its end.
  ///
  /// Throws `StoreError.history` for a file that is no history, or one without a header.
  /// `acceptsStream` allows `-` and pipes, which are meant for paths that a user typed.
  /// `functionNames` renames the `:f` of a Jepsen history's operations.
  package static func open(
    _ path: String, acceptsStream: Bool = false, functionNames: [String: String] = [:]
  ) throws(StoreError) -> HistoryReader {
    let file = try PlainFile.open(path, acceptsStream: acceptsStream)
    let start = try firstContent(of: file)
    if start.isEmpty {
      throw .history(path: file.path, .unreadable("the file is empty: nothing was recorded"))
    }
    do throws(HistoryError) {
      return try reader(
        of: file, format: HistoryFileFormat(start: start), functionNames: functionNames)
    } catch {
      let advised = advice(for: start).map { HistoryError.unreadable($0) }
      throw .history(path: file.path, advised ?? error)
    }
  }

  private static func reader(
    of file: OpenFile, format: HistoryFileFormat, functionNames: [String: String]
  ) throws(HistoryError) -> HistoryReader {
    switch format {
    case .binary:
      var decoder = try HistoryDecoder(HistoryFileSource(file: file))
      if let problem = HistoryValidator.problem(with: decoder.header) {
        throw .damaged(block: 0, offset: HistoryFormat.magic.count, problem: problem)
      }
      decoder.validator = HistoryValidator(decoder.header)
      return HistoryReader(blocks: decoder, path: file.path)
    case .lines:
      var input = HistoryLines.Input(HistoryFileSource(file: file))
      let header = try input.readHeader()
      if let problem = HistoryValidator.problem(with: header) {
        throw .line(1, problem: problem)
      }
      return HistoryReader(lines: input, header: header, path: file.path)
    case .jepsen:
      return HistoryReader(try JepsenFile.read(file, functionNames: functionNames), path: file.path)
    }
  }

  /// The first bytes after leading white space; none if the file is blank.
  private static func firstContent(of file: OpenFile) throws(StoreError) -> [UInt8] {
    var bytes: [UInt8] = []
    var offset = 0
    while true {
      try file.read(at: offset, count: lookedAtBytes, into: &bytes)
      let blanks = bytes.prefix { $0 == 0x20 || (0x09...0x0D).contains($0) }.count
      if blanks == 0 { return bytes }
      offset += blanks
    }
  }

  /// What to do about an unreadable file that begins with `start`, if it is a common mistake.
  private static func advice(for start: [UInt8]) -> String? {
    if TarHeaders.hasMagic(start) {
      return "it is a tar archive, not a history; pass a bundle by its path"
    }
    let compact = start.prefix(4096).filter { $0 > 0x20 }
    let hasOwnKeys = ["\"stoat\":\"history\"", "\"event\":\""].contains { key in
      compact.indices.contains { compact[$0...].starts(with: key.utf8) }
    }
    guard hasOwnKeys else { return nil }
    let wanted = "a history is JSON Lines (JSONL), one object per line. Convert it with"
    if compact.starts(with: "[{\"".utf8) { return "it is a JSON array; \(wanted) jq -c '.[]'" }
    let firstLine = start.prefix { $0 != 0x0A }.filter { $0 > 0x20 }
    return firstLine == [UInt8(ascii: "{")] ? "it is indented JSON; \(wanted) jq -c ." : nil
  }

  /// Writes a JSONL copy of a history to `path`, which must not exist.
  package static func export(
    _ reader: HistoryReader, toLines path: String, plan: JSONValue? = nil
  ) throws -> HistoryEnding {
    let file = try OpenFile.creating(path)
    try file.write(HistoryLines.line(of: reader.header, promisesEnd: true, plan: plan))
    var lines = HistoryLineBuffer()
    let ending = try reader.forEach { event in
      if lines.isFull {
        try file.write(lines.bytes)
        lines.clear()
      }
      lines.append(event)
    }
    try file.write(lines.bytes)
    if ending.isComplete { try file.write(HistoryLines.end(events: ending.events)) }
    return ending
  }

  /// Writes what a history says of one queue to `path`, which must not exist, as Jepsen EDN.
  /// `mayDrop` says that its plan allows confirmed messages to be missing.
  package static func export(
    _ reader: HistoryReader, of queue: QueueID, toJepsen path: String, mayDrop: Bool = false,
    lacksEvidence: Bool = false
  ) throws -> HistoryEnding {
    var export = JepsenExport(
      queue: queue, of: reader.header, mayDrop: mayDrop, lacksEvidence: lacksEvidence)
    let ending = try reader.forEach { export.observe($0) }
    let history: JepsenHistory
    do throws(JepsenError) {
      history = try export.finish()
    } catch {
      throw StoreError.history(
        path: reader.path, .unreadable("queue \(queue) cannot be written as EDN: \(error.text)"))
    }
    try OpenFile.creating(path).write(history.bytes)
    return ending
  }
}

/// What the first bytes of a history file show.
enum HistoryFileFormat {
  case binary, lines, jepsen

  /// The format of a file that begins so; what looks like no text is binary.
  init(start: [UInt8]) {
    // Anything that begins with a brace resembles EDN, so that syntax is decided below.
    if !start.starts(with: HistoryFormat.magic), let syntax = JepsenSyntax.detect(start),
      syntax != .edn
    {
      self = .jepsen
      return
    }
    let space: [UInt8] = [0x20, 0x09, 0x0A, 0x0D, UInt8(ascii: ",")]
    let text = start.drop { space.contains($0) }
    switch text.first {
    case UInt8(ascii: "["), UInt8(ascii: "("), UInt8(ascii: ";"), UInt8(ascii: "#"):
      self = .jepsen
    case UInt8(ascii: "{"):
      let next = text.dropFirst().drop { space.contains($0) }.first
      let isEDN = [UInt8(ascii: ":"), UInt8(ascii: "#"), UInt8(ascii: ";")].contains { $0 == next }
      self = isEDN ? .jepsen : .lines
    default: self = .binary
    }
  }
}
