/// Reads operations that are EDN maps or JSON objects, in sequence or in one collection.
struct MapScanner {
  /// Where the scanner is relative to the collection of operations.
  enum Surroundings: Equatable {
    /// Only white space has been read.
    case start
    /// Operations have been read, with no collection around them.
    case bare
    /// Inside the collection that this byte closes.
    case collection(closing: UInt8)
    /// After the collection.
    case closed
  }

  var surroundings = Surroundings.start
  /// Whether an operation had Jepsen's own tag.
  private(set) var isJepsens = false

  /// Reads and discards every complete operation in the buffer.
  mutating func read(
    _ buffer: inout ChunkBuffer, isJSON: Bool, isWhole: Bool, into output: inout JepsenEntries
  ) throws(JepsenError) {
    var cursor = buffer.cursor(isWhole: isWhole)
    // Where to resume if the buffer ends inside the next operation.
    var (place, line, elements) = (cursor.place, cursor.line, output.terms.elementCount)
    var entries = output.entries.count
    do throws(EDNFault) {
      while true {
        if cursor.byte == 0x0A {
          cursor.place += 1
          cursor.line += 1
        }
        try cursor.skipSpace()
        (place, line) = (cursor.place, cursor.line)
        if cursor.byte == UInt8(ascii: "{"), surroundings != .closed {
          if surroundings == .start { surroundings = .bare }
          if isJSON {
            output.entries.append(try cursor.jsonEntry(&output.terms))
          } else {
            // In place: copying an entry whose fields were just written stalls the processor.
            output.entries.append(JepsenEntry(line: cursor.line))
            try cursor.read(into: &output.entries[entries], &output.terms)
          }
          entries += 1
          elements = output.terms.elementCount
        } else if cursor.isAtEnd {
          break
        } else {
          try skipFraming(&cursor, isJSON: isJSON)
        }
        (place, line) = (cursor.place, cursor.line)
      }
    } catch {
      output.entries.removeLast(output.entries.count - entries)
      output.terms.truncateElements(to: elements)
      // A token that the chunk cuts short can look like a different, wrong one.
      let isNearEnd = !isWhole && buffer.count - error.offset <= EDNCursor.maximumTokenBytes
      guard error.isIncomplete || isNearEnd else { throw buffer.error(error) }
    }
    buffer.discard(before: place, line: line)
    if isWhole, case .collection = surroundings {
      throw JepsenError(
        line: line, .syntax("the file ends inside the collection of its operations"))
    }
  }

  /// Skips a bracket of the collection or the tag of an operation.
  private mutating func skipFraming(_ cursor: inout EDNCursor, isJSON: Bool) throws(EDNFault) {
    switch (surroundings, cursor.byte) {
    case (.closed, _):
      throw cursor.fault("there is data after the collection of operations")
    case (.start, UInt8(ascii: "[")):
      surroundings = .collection(closing: UInt8(ascii: "]"))
      cursor.place += 1
    case (.start, UInt8(ascii: "(")):
      surroundings = .collection(closing: UInt8(ascii: ")"))
      cursor.place += 1
    case (.collection(let closing), let byte) where byte == closing:
      surroundings = .closed
      cursor.place += 1
    case (_, UInt8(ascii: "#")) where !isJSON:
      cursor.place += 1
      if cursor.goesOn(with: "jepsen.h", 8) { isJepsens = true }
      if cursor.skipLiteral("jepsen.history.Op{") {
        cursor.place -= 1
        return
      }
      try cursor.skipToken("the tag of an operation")
      try cursor.skipSpace()
      if cursor.byte != UInt8(ascii: "{") { throw cursor.unexpected(in: "a tagged operation") }
    default:
      let shape = isJSON ? "an object, `{\"process\": 0, …}`" : "a map, `{:process 0, :type …}`"
      var fault = cursor.unexpected(in: "a history; an operation is \(shape)")
      if surroundings == .start {
        fault.problem += " (unknown format; expected EDN, JSON, history.txt or jepsen.log)"
      }
      throw fault
    }
  }
}
