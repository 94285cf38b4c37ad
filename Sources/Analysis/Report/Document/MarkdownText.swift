import Environment
import Judging

/// Pieces of GitHub-flavoured Markdown in which foreign text cannot change the layout.
enum MarkdownText {
  /// Text that is shown as it is, in a paragraph or a table.
  static func plain(_ text: String) -> String {
    let words = Readable.printable(text).split(separator: " ", omittingEmptySubsequences: false)
    var shown = words.map(escaped)
    // The text may stand at the start of a line.
    if words.count > 1, beginsList(words[0]) {
      shown[0] = words[0].dropLast() + "\\" + words[0].suffix(1)
    }
    return shown.joined(separator: " ")
  }

  private static let special = Set("\\`*_<>|[]#~&$".unicodeScalars)

  private static func beginsList(_ word: Substring) -> Bool {
    let rest = word.drop(while: \.isNumber)
    return rest == word ? ["-", "+"].contains(word) : [".", ")"].contains(rest)
  }

  private static func escaped(_ word: Substring) -> String {
    // GitHub links an e-mail address whatever is escaped in it, but not inside a code span.
    if let domain = word.cut(atFirst: "@")?.after, domain.dropLast().contains(byte: ".") {
      return word.split(separator: "|", omittingEmptySubsequences: false).map { code(String($0)) }
        .joined(separator: "\\|")
    }
    var result = String.UnicodeScalarView()
    let scalars = Array(word.unicodeScalars)
    for (index, scalar) in scalars.enumerated() {
      let beginsLink =
        (scalar == ":" && scalars[index...].starts(with: "://".unicodeScalars))
        || (scalar == "." && index >= 3
          && scalars[index - 3..<index].allSatisfy("wW".unicodeScalars.contains))
      if beginsLink || special.contains(scalar) { result.append("\\") }
      result.append(scalar)
    }
    return String(result)
  }

  /// Text in a code span. Only a table removes the backslash before a bar.
  static func code(_ text: String, inTable: Bool = true) -> String {
    let shown = Readable.printable(text).replacing("|", with: inTable ? "\\|" : "|")
    let longestRun = shown.split { $0 != "`" }.map(\.count).max() ?? 0
    let fence = String(repeating: "`", count: longestRun + 1)
    let space = shown.hasPrefix("`") || shown.hasSuffix("`") ? " " : ""
    return shown.isEmpty ? "" : fence + space + shown + space + fence
  }

  /// Lines in a code block.
  static func block(_ lines: [String]) -> String {
    lines.map { "    " + Readable.printable($0) }.joined(separator: "\n")
  }
}
