import Environment

/// The entries after `base`, as one member has them in memory.
struct ReplicatedLog<Command: Sendable & Equatable>: Equatable, Sendable {
  /// What is asked for all the time, apart from the entries: code that knows the type is several
  /// times as fast as code that is generic over the command.
  private struct Mark: Equatable, Sendable {
    let term: Term
    /// The bytes of all entries up to and with this one, from some origin on.
    let end: Int
  }

  /// The last entry that is no longer here.
  private(set) var base: EntryID
  private(set) var entries: [LogEntry<Command>] = []
  private var marks: [Mark] = []
  private var baseEnd = 0

  init(after base: EntryID = .zero) {
    self.base = base
  }

  var last: EntryID {
    marks.last.map { EntryID(term: $0.term, index: lastIndex) } ?? base
  }

  var lastIndex: LogIndex { base.index + marks.count }

  /// The term of the entry at `index`; nil where there is none, or none any more.
  func term(at index: LogIndex) -> Term? {
    let offset = index - base.index
    if offset == 0 { return base.term }
    return offset > 0 && offset <= marks.count ? marks[offset - 1].term : nil
  }

  func contains(_ id: EntryID) -> Bool {
    term(at: id.index) == id.term
  }

  /// The bytes of the entries after `first` up to `last`; both must lie in the log.
  func bytes(after first: LogIndex, upTo last: LogIndex) -> Int {
    end(at: last) - end(at: first)
  }

  /// The entries after `index`: at most `count`, and at most `bytes` unless one alone has more.
  func entries(after index: LogIndex, count: Int, bytes: Int) -> [LogEntry<Command>] {
    let start = index - base.index
    var stop = min(marks.count, start + count)
    if stop > start + 1, marks[stop - 1].end - end(at: index) > bytes {
      let limit = end(at: index) + bytes
      stop = max(start + 1, marks.firstPlace(in: start..<stop) { $0.end <= limit })
    }
    if start == stop { return [] }
    return start == 0 && stop == entries.count ? entries : Array(entries[start..<stop])
  }

  /// The entries after `first` up to `last`.
  func entries(after first: LogIndex, upTo last: LogIndex) -> [LogEntry<Command>] {
    entries(after: first, count: last - first, bytes: .max)
  }

  /// The place before the first entry that has the term of the entry at `index`.
  func lastIndex(beforeTermOf index: LogIndex) -> LogIndex {
    let offset = index - base.index
    guard offset > 0, offset <= marks.count else { return base.index }
    let term = marks[offset - 1].term
    return base.index + marks.firstPlace(in: 0..<offset) { $0.term < term }
  }

  mutating func append(_ entry: LogEntry<Command>) {
    marks.append(Mark(term: entry.term, end: (marks.last?.end ?? baseEnd) + entry.size))
    entries.append(entry)
  }

  /// Removes the entry at `index` and all after it.
  mutating func truncate(from index: LogIndex) {
    let count = marks.count - max(0, index - base.index - 1)
    guard count > 0 else { return }
    entries.removeLast(count)
    marks.removeLast(count)
  }

  /// Forgets the entries up to `index`.
  mutating func compact(upTo index: LogIndex) {
    guard index > base.index, let term = term(at: index) else { return }
    let count = index - base.index
    baseEnd = end(at: index)
    entries.removeFirst(count)
    marks.removeFirst(count)
    base = EntryID(term: term, index: index)
  }

  /// Lets a snapshot stand for the entries up to `id`. What follows them is kept only if they are
  /// those of the snapshot (§7).
  mutating func replace(upTo id: EntryID) {
    if contains(id) {
      compact(upTo: id.index)
    } else if id.index > base.index {
      self = ReplicatedLog(after: id)
    }
  }

  private func end(at index: LogIndex) -> Int {
    let offset = index - base.index
    return offset == 0 ? baseEnd : marks[offset - 1].end
  }
}
