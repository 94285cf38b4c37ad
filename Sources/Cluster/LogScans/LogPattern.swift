package import Operations

/// Something in a broker's log that people should know about.
package struct LogPattern: Hashable, Sendable {
  /// In kebab case.
  package let name: String
  /// What a line has to contain.
  package let text: String
  /// For an entry of several lines: what the first line that is not kept contains.
  package let end: String?
  /// The first line of the entry with each of these is kept even if the entry is cut short.
  package let keyLines: [String]
  /// Where the rest of the entry, beyond `end`, can name a queue. The name is appended to the line.
  package let queueKey: String?

  /// A pattern.
  package init(
    _ name: String, _ text: String, continuedUntil end: String? = nil,
    keeping keyLines: [String] = [], namingQueueAfter queueKey: String? = nil
  ) {
    self.queueKey = queueKey
    self.end = end
    self.keyLines = keyLines
    self.name = name
    self.text = text
  }
}

/// A search through a log that comes in pieces.
package struct LogSearch {
  /// The lines that match, in their order; at most so many of each name.
  package private(set) var found: [LogLine] = []
  private let wanted: [(pattern: LogPattern, text: [UInt8])]
  private let limit: Int
  private let characters: Int
  /// The beginning of a line whose end has not come, as far as it is kept.
  private var open: [UInt8] = []
  /// Set while the last line found may continue. Every line of one entry has the same prefix: time,
  /// level and process.
  private var entry: (prefix: [UInt8], end: [UInt8], keyLines: [[UInt8]], hasKey: Bool)?
  /// Set while the entry of the last line found may still name its queue.
  private var queueSearch: QueueNameSearch?
  /// Whether the last line found is beyond the limit, and stays only if it is of a new kind.
  private var isLastExtra = false
  /// The kinds of the entries found, as of the last extra one.
  private var shapes: [String] = []
  /// The most bytes of a line that are looked at.
  private static let longestLine = 1 << 20

  /// A search for patterns, of each name at most `limit` lines with at most so many characters.
  /// As many entries of several lines again are kept if each differs from all before it.
  package init(_ patterns: [LogPattern], limit: Int, characters: Int) {
    wanted = patterns.map { (pattern: $0, text: Array($0.text.utf8)) }
    self.limit = limit
    self.characters = characters
  }

  /// Takes the next piece; `time` says when a line was written, in nanoseconds since 1970 (UTC).
  package mutating func take(_ bytes: [UInt8], time: (Substring) -> Int64?) {
    var rest = bytes[...]
    while let end = rest.firstIndex(where: { $0 == 0x0A || $0 == 0x0D }) {
      look(at: rest[..<end], time: time)
      rest = rest[rest.index(after: end)...]
    }
    open += rest.prefix(max(0, Self.longestLine - open.count))
  }

  /// The log is at its end, which may be that of a line.
  package mutating func finish(time: (Substring) -> Int64?) {
    look(at: [], time: time)
    endEntry()
  }

  /// A fault can crash dozens of connections at once, which must not crowd out a queue's crash.
  private mutating func endEntry() {
    (entry, queueSearch) = (nil, nil)
    guard isLastExtra, let last = found.popLast() else { return }
    isLastExtra = false
    func shape(_ found: LogLine) -> String { String(found.line.filter(\.isLetter).prefix(200)) }
    shapes += found.dropFirst(shapes.count).map(shape)
    if !shapes.contains(shape(last)) { found.append(last) }
  }

  /// Looks at a line whose end has come.
  private mutating func look(at end: ArraySlice<UInt8>, time: (Substring) -> Int64?) {
    if open.isEmpty {
      if !end.isEmpty { match(end, time: time) }
    } else {
      open += end
      match(open[...], time: time)
      open.removeAll(keepingCapacity: true)
    }
  }

  private mutating func match(_ line: ArraySlice<UInt8>, time: (Substring) -> Int64?) {
    guard let (pattern, marker) = wanted.first(where: { Self.does(line, contain: $0.text) }) else {
      continueEntry(with: line)
      if entry == nil, let name = queueSearch?.name(endingIn: line) {
        found[found.count - 1].line += " … of queue " + name
      }
      return
    }
    endEntry()
    let count = found.count { $0.pattern == pattern.name }
    guard count < limit || (pattern.end != nil && count / 2 < limit) else { return }
    isLastExtra = count >= limit
    let text = String(decoding: line, as: UTF8.self)
    found.append(
      LogLine(
        pattern: pattern.name, line: String(text.prefix(characters)),
        unixNanoseconds: time(text[...])))
    if let end = pattern.end, let start = line.firstRange(of: marker)?.lowerBound {
      queueSearch = pattern.queueKey.map { QueueNameSearch(after: $0, prefix: line[..<start]) }
      entry = (
        Array(line[..<start]), Array(end.utf8), pattern.keyLines.map { Array($0.utf8) }, false
      )
    }
  }

  /// Appends a line to the last one found if both belong to one entry.
  private mutating func continueEntry(with line: ArraySlice<UInt8>) {
    guard let current = entry, let last = found.indices.last else { return }
    guard line.starts(with: current.prefix), !Self.does(line, contain: current.end) else {
      entry = nil
      return
    }
    let key = current.keyLines.firstIndex { Self.does(line, contain: $0) }
    let isKeyLine = key != nil
    if let key {
      entry?.keyLines.remove(at: key)
      entry?.hasKey = true
    }
    let kept = found[last].line
    guard isKeyLine || kept.count < characters else { return }
    let rest = line.dropFirst(current.prefix.count).drop { $0 == UInt8(ascii: " ") }
    let text = " " + String(decoding: rest, as: UTF8.self)
    if isKeyLine, kept.count + text.count > characters {
      let ending = (" …" + text).prefix(characters / 2)
      // A further key line goes beyond the limit, because it must not displace the first.
      let start = current.hasKey ? kept[...] : kept.prefix(characters - ending.count)
      found[last].line = String(start + ending)
    } else {
      found[last].line = String((kept + text).prefix(characters))
    }
  }

  /// Logs are long and mostly uninteresting: bytes are compared, only hits become text.
  static func does(_ line: ArraySlice<UInt8>, contain text: [UInt8]) -> Bool {
    guard let first = text.first, line.count >= text.count else { return text.isEmpty }
    return line.withUnsafeBufferPointer { line in
      for start in 0...(line.count - text.count) where line[start] == first {
        if text.indices.allSatisfy({ line[start + $0] == text[$0] }) { return true }
      }
      return false
    }
  }
}
