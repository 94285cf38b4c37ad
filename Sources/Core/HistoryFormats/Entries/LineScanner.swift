/// Reads operations that take one line each: history.txt and Jepsen's logs.
///
/// In a log, the lines of other loggers and continuation lines such as stack traces are skipped.
struct LineScanner {
  private static let maximumOldLogLineBytes = 1 << 20

  /// Whether the last operation had an error or was the nemesis's. history.txt prints errors
  /// unquoted, so they can span lines.
  private var mayContinue = false
  private var hasOperations = false

  /// Reads and discards every complete line in the buffer.
  mutating func read(
    _ buffer: inout ChunkBuffer, syntax: JepsenSyntax, isWhole: Bool,
    into output: inout JepsenEntries
  ) throws(JepsenError) {
    let all = buffer.cursor(isWhole: isWhole)
    var (start, line) = (all.place, all.line)
    while start < all.end {
      let end = ByteWords.lineEnd(from: start, to: all.end)
      if syntax == .oldLog, end - start > Self.maximumOldLogLineBytes {
        throw JepsenError(
          line: line, .syntax("this line is longer than \(Self.maximumOldLogLineBytes) bytes"))
      }
      let isTerminated = end < all.end
      guard isTerminated || isWhole else { break }
      if line == 1, !isTerminated, (start..<end).dropLast().contains(where: { $0.pointee == 0x0D })
      {
        throw JepsenError(line: 1, .syntax("its lines end with CR alone; convert them to LF"))
      }
      var cursor = EDNCursor(start, end: end, isWhole: true, line: line)
      // A zero in place of the line feed stops the cursor at the end of the line.
      let terminator = buffer.base + (end - all.place)
      terminator.pointee = 0
      cursor.skipBlanks()
      if !cursor.isAtEnd {
        if syntax == .oldLog, !isTerminated {
          throw JepsenError(line: line, .syntax("the file ends inside this line"))
        }
        do throws(EDNFault) {
          try scanLine(&cursor, syntax: syntax, into: &output)
        } catch {
          throw Self.lineError(error)
        }
      }
      start = end
      if isTerminated {
        terminator.pointee = 0x0A
        start += 1
        line += 1
      }
    }
    buffer.discard(before: start, line: line)
    if isWhole, syntax == .log, !hasOperations {
      throw JepsenError(
        line: 1, .syntax("this log has no operations; use the test's history.edn or history.txt"))
    }
  }

  private mutating func scanLine(
    _ cursor: inout EDNCursor, syntax: JepsenSyntax, into output: inout JepsenEntries
  ) throws(EDNFault) {
    if syntax == .text {
      if mayContinue, !cursor.isAtLineEntry { return }
    } else {
      let start = cursor.place
      guard cursor.skipLogPrefix() else {
        if start.pointee >= 0x80 {
          cursor.place = cursor.end
          _ = try cursor.text(from: start)
        }
        return
      }
      // Current versions of Jepsen also log retries and waits under the same name.
      if syntax == .log, !cursor.isAtLineEntry { return }
    }
    let entry = try cursor.lineEntry(&output.terms)
    output.entries.append(entry)
    mayContinue = entry.error != nil || entry.process == .nemesis
    hasOperations = true
  }

  private static func lineError(_ fault: EDNFault) -> JepsenError {
    let prefix = "the file ends"
    let problem =
      fault.problem.hasPrefix(prefix)
      ? "the line ends\(fault.problem.dropFirst(prefix.count))" : fault.problem
    return JepsenError(line: fault.line, column: fault.offset + 1, .syntax(problem))
  }
}
