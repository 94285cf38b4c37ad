import Judging

/// Pieces of GitHub-flavoured Markdown in which foreign text cannot change the layout.
enum MarkdownText {
  /// Text that is shown as it is, in a paragraph or a table.
  static func plain(_ text: String) -> String {
    var escaped = ""
    for character in Readable.printable(text) {
      if "\\`*_<>|[]#".contains(character) { escaped.append("\\") }
      escaped.append(character)
    }
    return escaped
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
