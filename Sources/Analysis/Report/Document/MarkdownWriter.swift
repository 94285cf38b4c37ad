extension Document {
  /// GitHub-flavoured Markdown, with a newline at its end.
  package var markdown: String {
    "# \(MarkdownText.plain(title))\n\n" + ([.text(scope)] + opening + body + details).markdown()
      + "\n"
  }
}

extension [Block] {
  /// `level` is that of the headings of its sections.
  func markdown(level: Int = 2) -> String {
    filter { !$0.isEmpty }.map { $0.markdown(level: level) }.filter { !$0.isEmpty }.joined(
      separator: "\n\n")
  }
}

extension Block {
  fileprivate func markdown(level: Int) -> String {
    switch self {
    case .section(let title, _, let blocks):
      let content = blocks.markdown(level: level + 1)
      let heading = String(repeating: "#", count: level) + " " + MarkdownText.plain(title)
      return content.isEmpty ? "" : heading + "\n\n" + content
    case .fold(_, let blocks), .columns(let blocks), .page(_, let blocks):
      return blocks.markdown(level: level)
    case .banner(let title, _, let lines):
      return RichText(
        joining: (title.isEmpty ? [] : [.strong(title + ".")]) + lines, separator: " "
      ).markdown()
    case .paragraph(let text), .note(let text): return text.markdown()
    case .items(let items):
      return items.map { "- " + $0.map { $0.markdown() }.joined(separator: "\n  - ") }.joined(
        separator: "\n")
    case .facts(let facts):
      return Block.list(facts.map { .strong($0.name) + ": " + $0.value }).markdown(level: level)
    case .table(let table): return table.markdown
    case .code(let lines): return MarkdownText.block(lines)
    case .drawing: return ""
    }
  }
}

extension DataTable {
  fileprivate var markdown: String {
    let head = [
      columns.map { MarkdownText.plain($0.title) }, columns.map { $0.isFigure ? "---:" : "---" },
    ]
    let cells = rows.map { $0.map { ($0.isPart ? "  - " : "") + $0.markdown(inTable: true) } }
    return (head + cells).map { "| " + $0.joined(separator: " | ") + " |" }.joined(separator: "\n")
  }
}

extension RichText {
  fileprivate func markdown(inTable: Bool = false) -> String {
    spans.map { span -> String in
      switch span {
      case .text(let text): MarkdownText.plain(text)
      case .strong(let text): "**\(MarkdownText.plain(text))**"
      case .code(let text): MarkdownText.code(text, inTable: inTable)
      case .link(let text, let url): "[\(MarkdownText.plain(text))](\(url))"
      }
    }.joined()
  }
}
