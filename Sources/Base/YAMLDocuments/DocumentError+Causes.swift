import Environment

// Editors, word processors and web pages insert characters that look like YAML syntax. The parser
// reports only their consequences, sometimes on another line.
extension DocumentError {
  private static let noBreakSpaces: [Unicode.Scalar] = ["\u{A0}", "\u{2007}", "\u{202F}"]

  private static let lookalikes: [(scalars: [Unicode.Scalar], advice: String)] = [
    (noBreakSpaces, "a no-break space; replace it with an ordinary space"),
    (
      ["\u{201C}", "\u{201D}", "\u{201E}", "\u{2018}", "\u{AB}"],
      "typographic quotes; replace them with \" or '"
    ),
    (
      ["\u{2010}", "\u{2011}", "\u{2013}", "\u{2014}", "\u{2212}"],
      "a typographic dash; replace it with -"
    ),
    (["\u{200B}", "\u{2060}", "\u{FEFF}"], "an invisible character; retype the line"),
  ]

  /// The error with its probable cause, if the document `text` shows one.
  package func withCause(in text: String) -> DocumentError {
    let lines = text.textLines
    if let index = lines.firstIndex(where: { Self.usesNoBreakSpaceAsSyntax($0) }) {
      return DocumentError(
        file: file, line: index + 1,
        problem: "invalid YAML: found a no-break space; replace it with an ordinary space")
    }
    guard let line, lines.indices.contains(line - 1) else { return self }
    let scalars = Array(lines[line - 1].unicodeScalars)
    let indentation = scalars.prefix { $0 == " " || $0 == "\t" || $0 == "-" }
    var error = self
    if path == nil, indentation.contains("\t") {
      error.problem = "invalid YAML: the line is indented with a tab; use spaces"
    } else if path == nil, lines[line - 1].hasBytePrefix("```") {
      error.problem = "invalid YAML: found a Markdown code fence; remove the lines with ```"
    } else {
      for lookalike in Self.lookalikes
      where scalars.contains(where: { lookalike.scalars.contains($0) }) {
        error.problem += " (the line contains \(lookalike.advice))"
      }
    }
    return error
  }

  /// Whether a no-break space is in the indentation or follows a colon, outside a comment.
  private static func usesNoBreakSpaceAsSyntax(_ line: String) -> Bool {
    var isIndentation = true
    var previous: Unicode.Scalar = " "
    for scalar in line.unicodeScalars {
      if scalar == "#" { return false }
      if noBreakSpaces.contains(scalar), isIndentation || previous == ":" { return true }
      if scalar != " ", scalar != "-" { isIndentation = false }
      previous = scalar
    }
    return false
  }
}
