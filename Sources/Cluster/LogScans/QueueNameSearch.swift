/// Finds the queue that a crashed process belonged to, in the dictionary of its crash report.
/// Erlang prints the term on one line or on several.
struct QueueNameSearch {
  private static let longestTerm = 5

  private let key: [UInt8]
  /// Every line of the report begins with it.
  private let prefix: [UInt8]
  /// The lines from the key on; nil once the search is over.
  private var term: [String]? = []

  init(after key: String, prefix: ArraySlice<UInt8>) {
    self.key = Array(key.utf8)
    self.prefix = Array(prefix)
  }

  /// Takes the next line of the log, and returns the name if that line completes it.
  mutating func name(endingIn line: ArraySlice<UInt8>) -> String? {
    guard var lines = term, line.starts(with: prefix),
      !lines.isEmpty || LogSearch.does(line, contain: key)
    else { return nil }
    lines.append(String(decoding: line.dropFirst(prefix.count), as: UTF8.self))
    let name = lines.joined().firstMatch(of: #/,\s*queue,\s*<<"([^"]{1,255})"/#)?.output.1
    let isOver = name != nil || lines.count == Self.longestTerm || lines.joined().contains("}}")
    term = isOver ? nil : lines
    return name.map(String.init)
  }
}
