/// A report without a format. Its writers are `html`, `markdown` and `text(_:)`.
package struct Document {
  var title: String
  /// What the report covers, in a line beside the title.
  var scope = ""
  var opening: [Block]
  var body: [Block]
  /// Sections after the body, of which a page shows only the headings until they are opened.
  var details: [Block]

  package init(
    _ title: String, scope: String = "", opening: [Block], body: [Block] = [], details: [Block] = []
  ) {
    self.title = title
    self.scope = scope
    self.opening = opening
    self.body = body
    self.details = details
  }
}

/// A part of a `Document`. Writers omit a block without content, and a section of only such blocks.
package enum Block {
  /// A name with its value.
  package typealias Fact = (name: String, value: RichText)

  /// Sections nest. The top-level ones with an `id` make up a page's table of contents.
  case section(String, id: String? = nil, [Block])
  /// Secondary content, which a page folds under this title.
  case fold(RichText, [Block])
  /// Sections that a page shows side by side.
  case columns([Block])
  /// The answer of the report.
  case banner(String, Tone, [RichText])
  case paragraph(RichText)
  case note(RichText)
  /// Each item has its own line, then any details.
  case items([[RichText]])
  case facts([Fact])
  case table(DataTable)
  /// Lines that are never wrapped, such as a command.
  case code([String])
  /// A chart or another drawing, which only a page can show.
  case drawing(Markup)
  /// What only a page shows, and what Markdown and the terminal show in its place.
  case page([Block], otherwise: [Block] = [])

  package static func list(_ items: [RichText]) -> Block {
    .items(items.filter { !$0.isEmpty }.map { [$0] })
  }
  package static func list(texts: [String]) -> Block { .list(texts.map(RichText.text)) }
  package static func text(_ text: String?) -> Block { .paragraph(.text(text ?? "")) }

  var isEmpty: Bool {
    switch self {
    case .paragraph(let text), .note(let text): text.isEmpty
    case .items(let items): items.isEmpty
    case .facts(let facts): facts.isEmpty
    case .table(let table): table.rows.isEmpty
    case .code(let lines): lines.allSatisfy(\.isEmpty)
    case .section, .fold, .columns, .banner, .drawing, .page: false
    }
  }
}

/// A table of a `Document`.
package struct DataTable {
  /// A column with its heading.
  package enum Column: ExpressibleByStringLiteral {
    case label(String)
    /// Long text that may break anywhere, such as a log line.
    case text(String)
    case figure(String)
    /// Explains its row. A terminal has no room for it.
    case meaning

    package init(stringLiteral title: String) { self = .label(title) }

    var title: String {
      switch self {
      case .label(let title), .text(let title), .figure(let title): title
      case .meaning: "meaning"
      }
    }

    var isFigure: Bool { if case .figure = self { true } else { false } }
  }

  var caption: String
  var columns: [Column]
  /// One cell per column.
  var rows: [[RichText]]
  /// A class of the style sheet.
  var style: String?

  package init(_ caption: String, _ columns: [Column], rows: [[RichText]], style: String? = nil) {
    self.caption = caption
    self.columns = columns
    self.rows = rows
    self.style = style
  }

  package init(_ caption: String, _ columns: [Column], texts: [[String]], style: String? = nil) {
    self.init(caption, columns, rows: texts.map { $0.map(RichText.text) }, style: style)
  }

  /// The table without its `meaning`.
  var narrowed: DataTable {
    guard case .meaning? = columns.last else { return self }
    return DataTable(caption, columns.dropLast(), rows: rows.map { $0.dropLast() })
  }
}
