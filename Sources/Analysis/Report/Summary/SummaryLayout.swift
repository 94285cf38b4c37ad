import Judging

/// Fits text into a bounded number of terminal lines.
struct SummaryLayout {
  let style: TerminalStyle
  /// Whether space is so short that paragraphs get half their lines.
  var isCompact = false

  /// The lines of a paragraph, at most `limit` of them; an ellipsis shows where it was cut.
  func paragraph(
    _ text: String, limit: Int = 1, tone: Tone = .plain, first: String = "", rest: String = "  "
  ) -> [String] {
    let all = TextWrapping.lines(text, width: style.width, first: first, rest: rest)
    var lines = Array(all.prefix(isCompact ? (limit + 1) / 2 : limit))
    if lines.count < all.count, let last = lines.popLast() {
      lines.append(String(last.prefix(style.width - 2)) + " …")
    }
    return lines.map { style.paint(Readable.shortened($0, to: style.width), tone) }
  }

  /// The first of several problems, after a title that says how many there are.
  func first(of problems: [String], title: String, limit: Int, tone: Tone) -> [String] {
    guard let problem = problems.first else { return [] }
    let count = problems.count > 1 ? " (1 of \(Readable.count(problems.count)))" : ""
    return paragraph("\(title)\(count): \(problem)", limit: limit, tone: tone)
  }

  /// One line with as many items as fit, and the number of the others.
  func list(_ items: [String], title: String, tone: Tone = .plain) -> [String] {
    let longest = max(16, style.width - title.count - 20)
    func line(_ count: Int) -> String {
      let more = count < items.count ? " and \(Readable.count(items.count - count)) more" : ""
      let shown = items.prefix(count).map { Readable.shortened($0, to: longest) }
      return "\(title): \(shown.joined(separator: ", "))\(more)"
    }
    if items.isEmpty { return [] }
    var count = min(items.count, style.width)
    while count > 1, line(count).count > style.width { count -= 1 }
    return paragraph(line(count), tone: tone)
  }

  /// A path or command, which is never broken or cut, so that it can be copied. The first form that
  /// fits is shown; `fallback` replaces them if all would fill too many rows.
  func verbatim(_ title: String, _ texts: String..., fallback: String) -> [String] {
    let lines = texts.map { Readable.printable("\(title): \($0)") }
    let rows = isCompact ? 2 : 4
    return [lines.first { $0.count <= rows * max(80, style.width) } ?? "\(title): \(fallback)"]
  }

  /// The table in one piece: labels give way where the columns would not fit side by side.
  func lines(of table: TextTable) -> [String] {
    var table = table
    for row in table.rows.indices {
      for column in table.rows[row].cells.indices {
        let text = table.rows[row].cells[column].text
        table.rows[row].cells[column].text = Readable.shortened(text, to: 17)
      }
    }
    let room = max(18, table.labelRoom(in: style.width))
    for row in table.rows.indices {
      table.rows[row].label = Readable.shortened(table.rows[row].label, to: room)
    }
    return table.lines(style)
  }
}
