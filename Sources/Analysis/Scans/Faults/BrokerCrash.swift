import Environment
package import Operations

/// What a crash report in a broker's log says, without what differs between equal crashes.
package struct BrokerCrash: Hashable, Sendable {
  private static let unknown = "unknown"

  /// The initial call or the name of the process: `rabbit_channel:init/1`.
  package var process: String
  /// The exit reason, shortened.
  private var error = Self.unknown
  /// The function that raised the error, if the report names it: `rabbit_fifo:apply/3`.
  package private(set) var raisingFunction: String?

  /// The exit reason, and the function that raised it.
  package var reason: String { error + (raisingFunction.map { " in " + $0 } ?? "") }

  /// Nil unless the event is a crash in a log. It reads the detail, since results.json has no more.
  package init?(_ event: BrokerEvent) {
    guard event.kind == .logged,
      let report = event.detail.wholeMatch(of: #/(?s)crash(?:-report)?: (.*)/#)?.output.1
    else { return nil }
    let text = String(report).replacing(#/(?:#[A-Za-z]+)?<\d+(?:\.\d+)+>/#, with: "<id>")
      .replacing(#/ … of queue .+$/#, with: "")
    let call = text.firstMatch(of: #/initial call: (\S+)/#)?.output.1
    let name = text.firstMatch(of: #/CRASH REPORT Process ([^<\s]\S*)/#)?.output.1
    process = (call ?? name).map { String($0) } ?? Self.unknown
    let start = #/(?:exception [a-z]+|with reason|Fatal error): (.+)/#
    if let rest = text.firstMatch(of: start)?.output.1 { readReason(in: String(rest)) }
  }

  /// Reads the text before the stack trace, and the top frame of that. A gen_server has the trace
  /// of the original error inside its exit reason.
  private mutating func readReason(in text: String) {
    var term = text[...]
    if let frame = text.firstMatch(of: #/,\s*\[\{([a-z]\w*),\s*([a-z]\w*),\s*(\d+|\[)/#) {
      let (_, module, function, arity) = frame.output
      term = text[..<frame.range.lowerBound]
      if term.hasPrefix("{") { term = term.dropFirst() }
      raisingFunction = "\(module):\(function)" + (arity == "[" ? "" : "/\(arity)")
    } else if let frame = text.firstMatch(of: #/ in (?:function +)?(\w+:\S+\/\d+)/#) {
      term = text[..<frame.range.lowerBound]
      raisingFunction = String(frame.output.1)
    }
    error = term.count > 120 ? term.prefix(60) + "…" + term.suffix(59) : String(term)
  }

  /// The error before its stack trace, to two levels and three elements per level.
  package static func outline(_ text: Substring) -> String {
    if text.hasPrefix("no function clause") { return "function_clause" }
    var term = text
    if let end = text.firstMatch(
      of: #/,\s*\[\{[a-z]\w*,\s*[\w'\/-]+,\s*[\d\[]| …| in (?:function|call from|\w+:)|\(/#)
    {
      term = text[..<end.range.lowerBound]
      // The tuples that pair the error with its stack and with the call that met it.
      while end.output.hasPrefix(","), term.hasPrefix("{"),
        term.count(where: { $0 == "{" }) > term.count(where: { $0 == "}" })
      { term = term.dropFirst() }
    }
    var (result, open) = ("", [(closer: Character, elements: Int)]())
    var isHidden: Bool { open.count > 2 || open.contains { $0.elements > 3 } }
    func close() {
      guard let last = open.popLast() else { return }
      if !isHidden { result.append(last.closer) }
    }
    for character in term.replacing(#/<<[^>]{20,}(?:>>)?/#, with: "<<_>>") {
      if "}]".contains(character) {
        close()
        continue
      }
      let wasHidden = isHidden
      if "{[".contains(character) { open.append((character == "{" ? "}" : "]", 1)) }
      if character == ",", !open.isEmpty { open[open.count - 1].elements += 1 }
      if !wasHidden { result += String(character) + (isHidden ? "_" : "") }
    }
    while !open.isEmpty { close() }
    return result.split(separator: " ").joined(separator: " ")
  }

  /// A reason that had to be shortened holds the state of its process, so equal crashes differ.
  package var outlined: BrokerCrash {
    guard let cut = error.firstIndex(of: "…") else { return self }
    var crash = self
    crash.error = Self.outline(error[..<cut])
    return crash
  }

  /// Process and reason in one phrase.
  package var text: String { "process \(process), reason \(reason)" }
}
