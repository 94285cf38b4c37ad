/// One line of a Jepsen history, in any syntax: an invocation or a completion.
///
/// It holds no references. Names, strings and collections are in the `JepsenTerms` of its history.
package struct JepsenEntry: Hashable, Sendable {
  /// Marks a missing index or time, and the nemesis.
  static let absent = Int64.min
  /// Marks a missing key or error.
  static let noText: Int32 = -1

  /// The line on which it begins, from 1.
  package var line: Int32
  /// The text id of the function's name. Known functions have their raw value as id.
  package var function: Int32 = 0
  var rawKey = JepsenEntry.noText
  var rawError = JepsenEntry.noText
  var rawProcess = JepsenEntry.absent
  var rawIndex = JepsenEntry.absent
  var rawTime = JepsenEntry.absent
  /// The argument or the result.
  package var value = JepsenTerm.none
  /// Whether it is an invocation, or how the operation completed.
  package var type = JepsenType.info
  /// Whether the broker flagged a dequeued message; nil if the history does not say.
  package var redelivered: Bool?
  /// Whether it has `:final? true`, which marks the reads that end a Maelstrom test.
  package var isFinal = false

  @inline(always)
  init(line: Int) {
    self.line = Int32(clamping: line)
  }

  /// The function, or `other` if it is not a known one.
  package var knownFunction: JepsenFunction {
    JepsenFunction(rawValue: UInt8(clamping: function)) ?? .other
  }

  /// The client or the nemesis.
  package var process: JepsenProcess { rawProcess == Self.absent ? .nemesis : .client(rawProcess) }

  /// The position in the history, if the file numbers its entries.
  package var index: Int64? { rawIndex == Self.absent ? nil : rawIndex }

  /// Nanoseconds since the start of the test, if the file has times.
  package var time: Int64? { rawTime == Self.absent ? nil : rawTime }

  /// The text id of `:key`.
  package var key: Int32? { rawKey == Self.noText ? nil : rawKey }

  /// The text id of `:error`.
  package var error: Int32? { rawError == Self.noText ? nil : rawError }
}

/// Entries in file order, with the terms that they refer to.
package struct JepsenEntries: Sendable {
  /// The entries. A consumer may remove them between chunks.
  package var entries: [JepsenEntry] = []
  /// The texts and collections of the entries.
  package var terms = JepsenTerms()

  /// No entries.
  package init() {}
}
