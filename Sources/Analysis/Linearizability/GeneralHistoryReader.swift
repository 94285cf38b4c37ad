import HistoryFormats

/// Builds a `GeneralHistory` from the chunks of a file.
package struct GeneralHistoryReader: ~Copyable {
  private var reader = JepsenEntryReader()
  private var output = JepsenEntries()
  private let fileBytes: Int
  private var hasReserved = false

  /// A reader for a file of about `fileBytes`, which is used only to reserve memory.
  package init(fileBytes: Int) {
    self.fileBytes = fileBytes
  }

  /// Reads the next chunk.
  package mutating func receive(_ chunk: ArraySlice<UInt8>) throws(GeneralHistoryError) {
    do throws(JepsenError) { try reader.receive(chunk, into: &output) } catch {
      throw GeneralHistoryError(line: error.line, .syntax(error.text))
    }
    guard !hasReserved, !output.entries.isEmpty, (1..<max(1, fileBytes)).contains(chunk.count)
    else { return }
    hasReserved = true
    let estimate = output.entries.count * (fileBytes / chunk.count + 1)
    output.entries.reserveCapacity(min(estimate, 1 << 25))
  }

  /// Orders and pairs the entries. `renamed` maps the file's function names to a model's.
  ///
  /// Throws if the file is empty or truncated, or a process breaks Jepsen's rules.
  package mutating func finish(
    renaming renamed: [String: String]
  ) throws(GeneralHistoryError) -> GeneralHistory {
    do throws(JepsenError) { try reader.finish(into: &output) } catch {
      throw GeneralHistoryError(line: error.line, .syntax(error.text))
    }
    var entries: [JepsenEntry] = []
    swap(&entries, &output.entries)
    guard let syntax = reader.syntax else { throw GeneralHistoryError(line: 1, .empty) }
    let hasTimes = syntax == .edn || syntax == .json
    if entries.isEmpty, hasTimes { throw GeneralHistoryError(line: 1, .empty) }
    guard entries.count < Int32.max else { throw GeneralHistoryError(line: 1, .tooLong) }
    let isOneLine = entries.count > 1 && entries.first?.line == entries.last?.line
    if isOneLine {
      for index in entries.indices { entries[index].line = Int32(index + 1) }
    }
    var pairing = CallPairing(
      terms: output.terms, renamed: renamed, isOldLog: syntax == .oldLog,
      capacity: entries.count / 2 + 64)
    do throws(GeneralHistoryError) {
      // Jepsen takes an operation's time before appending it, so its own order overrides times.
      let isIndexed = try Self.sortByIndex(&entries)
      let isOrdered = isIndexed || reader.isJepsens || !hasTimes
      let reaches = isOrdered ? nil : LineReaches(times: entries.map(\.time))
      let nemesisEntries = try Self.pair(entries, reaches, into: &pairing)
      return GeneralHistory(
        syntax: syntax, calls: pairing.calls, terms: output.terms, functions: pairing.functions,
        nemesisEntries: nemesisEntries, isOrderInDoubt: reaches != nil, isOneLine: isOneLine)
    } catch {
      var located = error
      located.countsEntries = isOneLine
      throw located
    }
  }

  /// Returns the number of entries of the nemesis, which are skipped.
  private static func pair(
    _ entries: [JepsenEntry], _ reaches: LineReaches?, into pairing: inout CallPairing
  ) throws(GeneralHistoryError) -> Int {
    var skipped = 0
    for index in entries.indices {
      guard case .client(let process) = entries[index].process else {
        skipped += 1
        continue
      }
      try pairing.add(
        entries[index], of: process, earliest: Int32(reaches?.earliest[index] ?? Int64(index)),
        latest: Int32(reaches?.latest[index] ?? Int64(index)))
    }
    return skipped
  }

  /// Sorts by `:index` and returns true, unless an entry has none.
  private static func sortByIndex(
    _ entries: inout [JepsenEntry]
  ) throws(GeneralHistoryError) -> Bool {
    var previous = Int64.min
    var isAscending = true
    for entry in entries {
      guard let index = entry.index else { return false }
      if index <= previous { isAscending = false }
      previous = index
    }
    if isAscending { return true }
    entries.sort { ($0.index ?? 0, $0.line) < ($1.index ?? 0, $1.line) }
    for (earlier, later) in zip(entries, entries.dropFirst()) where earlier.index == later.index {
      throw GeneralHistoryError(
        line: Int(later.line), .syntax("duplicate :index \(later.index ?? 0)"))
    }
    return true
  }
}
