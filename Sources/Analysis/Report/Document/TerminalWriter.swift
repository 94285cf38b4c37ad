import Judging

extension Document {
  /// The document for a terminal, without a newline at its end.
  package func text(_ style: TerminalStyle) -> String {
    let heading = RichText.text(title).toned(.strong)
    return ([.paragraph(heading), .text(scope)] + opening + body + details).lines(style).joined(
      separator: "\n")
  }
}

extension [Block] {
  package func lines(_ style: TerminalStyle) -> [String] {
    [String](
      filter { !$0.isEmpty }.map { $0.lines(style) }.filter { !$0.isEmpty }.joined(separator: [""]))
  }
}

extension Block {
  fileprivate func lines(_ style: TerminalStyle) -> [String] {
    switch self {
    case .section(let title, _, let blocks):
      let content = blocks.lines(style)
      return content.isEmpty ? [] : RichText.text(title + ":").toned(.strong).lines(style) + content
    case .fold(_, let blocks), .columns(let blocks), .page(_, let blocks):
      return blocks.lines(style)
    case .banner(let title, _, let lines):
      return RichText(joining: (title.isEmpty ? [] : [.text(title + ".")]) + lines, separator: " ")
        .lines(style)
    case .paragraph(let text): return text.lines(style)
    case .note(let text): return text.toned(.faint).lines(style)
    case .items(let items):
      return items.flatMap {
        $0.enumerated().flatMap { $1.lines(style, prefix: $0 == 0 ? "- " : "  - ") }
      }
    case .facts(let facts):
      return Block.list(facts.map { .text($0.name + ": ") + $0.value }).lines(style)
    case .table(let table): return table.narrowed.lines(style)
    case .code(let lines): return lines.map { "  " + Readable.printable($0) }
    case .drawing: return []
    }
  }
}

extension DataTable {
  /// Labels followed by figures make a grid. Any other table is too wide for one, and is listed.
  package func lines(_ style: TerminalStyle) -> [String] {
    let labels = columns.prefix { !$0.isFigure }.count
    guard labels < columns.count, columns[labels...].allSatisfy(\.isFigure) else {
      let items = rows.map { row in
        let cells = zip(columns, row).filter { !$1.isEmpty }.map {
          RichText.text($0.title + ": ") + $1
        }
        return RichText(joining: cells, separator: "; ")
      }
      return Block.list(items).lines(style)
    }
    let grid = rows.map { row in
      TextTable.Row(
        label: (row[0].isPart ? "  - " : "")
          + row[..<labels].map(\.plainText).joined(separator: " "), tone: row[0].tone,
        cells: row[labels...].map { TextTable.Cell(text: $0.plainText, tone: $0.tone) })
    }
    return TextTable(headings: columns[labels...].map { Readable.printable($0.title) }, rows: grid)
      .lines(style)
  }
}

extension RichText {
  fileprivate func lines(_ style: TerminalStyle, prefix: String = "") -> [String] {
    // Wrapping would change the spaces in a path or a command.
    let line = prefix + plainText
    let lines =
      line.count <= style.width
      ? [line] : TextWrapping.lines(plainText, width: style.width, first: prefix)
    return lines.map { style.paint($0, tone) }
  }
}
