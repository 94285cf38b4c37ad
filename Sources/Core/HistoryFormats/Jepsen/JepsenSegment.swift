/// Whole lines of an EDN history, parsed independently of the lines before them.
///
/// A segment is valid only if every earlier one is: each must end between two operations that are
/// not in a collection, because the next one assumes that it starts there.
package struct JepsenSegment: Sendable {
  /// Line numbers count from the start of the segment.
  private(set) var entries = JepsenEntries()
  private(set) var lineCount = 0
  /// Whether operations have Jepsen's own tag.
  private(set) var isJepsens = false

  /// Nil if the bytes have an error or end inside an operation or a collection.
  package init?(parsing bytes: [UInt8], isFirst: Bool, isLast: Bool) {
    var reader = JepsenEntryReader()
    if !isFirst { reader.startBetweenOperations() }
    entries.entries.reserveCapacity(bytes.count / 64)
    do throws(JepsenError) {
      try reader.receive(bytes[...], into: &entries)
      if isLast {
        try reader.finish(into: &entries)
      } else {
        guard let nextLine = try reader.flush(into: &entries) else { return nil }
        lineCount = nextLine - 1
      }
    } catch {
      return nil
    }
    isJepsens = reader.isJepsens
  }
}
