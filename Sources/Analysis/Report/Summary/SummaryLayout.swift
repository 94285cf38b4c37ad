import Judging

/// Fits text into a bounded number of terminal lines, without cutting a sentence short.
struct SummaryLayout {
  let style: TerminalStyle
  /// Whether space is so short that only the essentials are shown.
  var isCompact = false

  /// The lines of a whole paragraph.
  func paragraph(
    _ text: String, tone: Tone = .plain, first: String = "", rest: String = "  "
  ) -> [String] {
    TextWrapping.lines(text, width: style.width, first: first, rest: rest).map {
      style.paint(Readable.shortened($0, to: style.width), tone)
    }
  }

  /// The first of several wordings that needs at most `limit` lines, or else the last one.
  func paragraph(
    oneOf wordings: [String], limit: Int, tone: Tone = .plain, first: String = "",
    rest: String = "  "
  ) -> [String] {
    let forms = wordings.map {
      $0.isEmpty ? [] : paragraph($0, tone: tone, first: first, rest: rest)
    }
    return forms.first { $0.count <= (isCompact ? (limit + 1) / 2 : limit) } ?? forms.last ?? []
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
