/// The operations of a Jepsen history in file order, with their lines.
package struct JepsenOperations: Sendable {
  private static let largestExpected = 4 << 30

  private var operations: [JepsenOperation] = []
  private var lines: [Int32] = []
  /// Pairs operations while they are in the cache; nil once the file's order turns out to be wrong.
  private var pairing: JepsenPairing?
  /// How many lines the appended segments have.
  private var lineCount = 0
  /// Whether Jepsen wrote them.
  var isJepsens = false

  /// No operations yet, with room for those of a file of this size.
  package init(fileBytes: Int) {
    // An operation takes at least about this many bytes. Unused capacity is never paged in.
    let expected = min(max(fileBytes, 0), Self.largestExpected) / 48
    operations.reserveCapacity(expected)
    lines.reserveCapacity(expected)
    pairing = JepsenPairing(capacity: expected)
  }

  /// Passes the address range that is reserved for the operations to `body`.
  package func withReservedMemory(_ body: (UnsafeRawBufferPointer) -> Void) {
    let bytes = operations.capacity * MemoryLayout<JepsenOperation>.stride
    operations.withUnsafeBytes { body(UnsafeRawBufferPointer(start: $0.baseAddress, count: bytes)) }
  }

  /// Appends the next segment of the file.
  package mutating func append(_ segment: JepsenSegment) {
    append(segment.entries, afterLines: lineCount)
    lineCount += segment.lineCount
    if segment.isJepsens { isJepsens = true }
  }

  mutating func append(_ parsed: JepsenEntries, afterLines offset: Int) {
    parsed.entries.withUnsafeBufferPointer { entries in
      for index in entries.indices {
        if let plain = JepsenOperation.Plain(entries[index]) {
          operations.append(JepsenOperation(plain))
        } else {
          operations.append(JepsenOperation(entries[index], terms: parsed.terms))
        }
        lines.append(Int32(clamping: Int(entries[index].line) + offset))
      }
    }
    // An error is reported by `history`, if it remains after sorting and renaming.
    guard operations.count < Int32.max,
      (try? pairing?.extend(over: operations, lines: lines)) != nil
    else { return pairing = nil }
  }

  /// Orders and pairs the operations. `functionNames` renames the `:f` of clients' operations.
  package mutating func history(
    functionNames: [String: String]
  ) throws(JepsenError) -> JepsenHistory {
    if !functionNames.isEmpty {
      rename(functionNames)
    } else if let pairing, pairing.outline.isAscending || !pairing.outline.isNumbered {
      let isNumbered = pairing.outline.isNumbered && !operations.isEmpty
      return JepsenHistory(
        operations, lines: lines, pairing: pairing, isNumbered: isNumbered || isJepsens)
    }
    return try JepsenHistory(operations, lines: lines, isJepsens: isJepsens)
  }

  private mutating func rename(_ names: [String: String]) {
    for place in operations.indices where operations[place].process != .nemesis {
      if let name = names[operations[place].functionName] { operations[place].rename(name) }
    }
  }
}

extension JepsenOperation {
  /// An entry with its texts and elements copied out of `terms`.
  @inline(never)
  fileprivate init(_ entry: JepsenEntry, terms: JepsenTerms) {
    let known = entry.knownFunction
    self.init(
      index: entry.index, time: entry.time, process: entry.process, type: entry.type,
      function: known, name: known == .other ? terms.text(entry.function) : nil,
      redelivered: entry.redelivered)
    if let id = entry.error { error = terms.text(id) }
    switch entry.value {
    case .none: break
    case .integer(let number): value = .integer(number)
    case .text, .sequence, .set:
      if case .set = entry.value { hasSetValue = true }
      let stored = terms.value(entry.value)
      if known == .cas, case .list(let list) = stored, list.count == 2 {
        value = .pair(list[0], list[1])
      } else {
        value = stored
      }
    }
  }
}
