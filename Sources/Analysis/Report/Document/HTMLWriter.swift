extension Document {
  /// One file that needs nothing from outside and can be read without its script. `status` precedes
  /// the title in the browser's tab.
  package func html(status: String = "", isWide: Bool = false, style: Markup = Markup()) -> String {
    let eyebrow = scope.isEmpty ? Markup() : .tag("p", ["class": "eyebrow"], "Stoat · \(scope)")
    let header = Markup.tag(
      "header", [:], eyebrow, .tag("h1", [:], Markup(title)), opening.markup())
    let parts = body.map { $0.markup(level: 2) } + details.map(\.folded)
    var (links, skip) = ([Markup](), Markup())
    for case (.section(let title, let id?, _), let part) in zip(body + details, parts)
    where !part.isEmpty {
      if links.isEmpty {
        skip = .tag("a", ["class": "skip", "href": "#" + id], "Skip to the results")
      }
      links.append(.tag("a", ["href": "#" + id], Markup(title)))
    }
    // Folded headings are their own table of contents.
    let contents =
      links.isEmpty || !details.isEmpty
      ? Markup() : .tag("nav", ["aria-label": "Contents"], .list(links))
    let main = Markup.tag(
      "main", ["class": isWide ? "wide" : nil], joining: [header, contents] + parts)
    return Markup.page(
      status + title, head: [ReportStyle.sheet, style],
      body: .tag("body", [:], skip, main, ReportStyle.script))
  }
}

extension [Block] {
  /// `level` is that of the headings of its sections.
  package func markup(level: Int = 2) -> Markup { Markup(joining: map { $0.markup(level: level) }) }
}

extension Block {
  /// A top-level section that its heading unfolds.
  fileprivate var folded: Markup {
    guard case .section(let title, let id, let blocks) = self else { return markup(level: 2) }
    let content = blocks.markup(level: 3)
    if content.isEmpty { return content }
    let summary = Markup.tag("summary", [:], .tag("h2", ["id": id], Markup(title)))
    return .tag("details", ["class": "fold chapter", "open": "open"], summary, content)
  }

  fileprivate func markup(level: Int) -> Markup {
    if isEmpty { return Markup() }
    switch self {
    case .section(let title, let id, let blocks):
      let content = blocks.markup(level: level + 1)
      let heading = Markup.tag(
        level == 2 ? "h2" : level == 3 ? "h3" : "h4", ["id": id], Markup(title))
      return content.isEmpty ? content : .tag("section", ["aria-labelledby": id], heading, content)
    case .fold(let title, let blocks):
      let content = blocks.markup(level: level)
      let summary = title.tag("summary")
      return content.isEmpty
        ? content : .tag("details", ["class": "fold", "open": "open"], summary, content)
    case .columns(let blocks): return .tag("div", ["class": "columns"], blocks.markup(level: level))
    case .banner(let title, let tone, let lines):
      let heading = title.isEmpty ? Markup() : .tag("strong", [:], Markup(title))
      return .tag(
        "div", ["class": "verdict \(tone.style ?? "")"],
        joining: [heading] + lines.map { $0.tag("p") })
    case .paragraph(let text): return text.tag("p")
    case .note(let text): return text.tag("p", style: "note")
    case .items(let items):
      return .list(items.map { $0[0].markup + .list($0.dropFirst().map(\.markup)) })
    case .facts(let facts):
      let pairs = facts.map { Markup.tag("dt", [:], Markup($0.name)) + $0.value.tag("dd") }
      return .tag("dl", ["class": "facts"], joining: pairs)
    case .table(let table): return table.markup
    case .code(let lines):
      let escaped = Markup(
        joining: lines.map(Markup.init(whole:)), separator: Markup(trusted: "\n"))
      return .tag("pre", [:], .tag("code", [:], escaped))
    case .drawing(let markup): return markup
    case .page(let blocks, _): return blocks.markup(level: level)
    }
  }
}

extension DataTable {
  fileprivate var markup: Markup {
    let headings = columns.map { column -> Markup in
      if column.title.isEmpty { return .tag("td") }
      return .tag(
        "th", ["scope": "col", "class": column.isFigure ? "number" : nil], Markup(column.title))
    }
    let body = rows.map { row in Markup.tag("tr", [:], joining: row.enumerated().map(cell)) }
    let table = Markup.tag(
      "table", ["class": style], .tag("caption", [:], Markup(caption)),
      .tag("thead", [:], .tag("tr", [:], joining: headings)), .tag("tbody", [:], joining: body))
    return .scrolling(table, label: caption)
  }

  private func cell(_ place: Int, _ text: RichText) -> Markup {
    switch columns[place] {
    case .figure: text.tag("td", style: "number")
    case .meaning: text.tag("td", style: "faint meaning")
    case .text: text.tag("td", style: "text")
    case .label:
      place == 0 ? text.tag("th", style: text.isPart ? "part" : nil, scope: "row") : text.tag("td")
    }
  }
}

extension RichText {
  var markup: Markup {
    spans.reduce(into: Markup()) { line, span in
      switch span {
      case .text(let text): line += Markup(text)
      case .strong(let text): line += .tag("strong", [:], Markup(text))
      case .code(let text): line += .tag("code", [:], Markup(whole: text))
      case .link(let text, let url): line += .tag("a", ["href": url], Markup(text))
      }
    }
  }

  func tag(_ name: StaticString, style: String? = nil, scope: String? = nil) -> Markup {
    let classes = [style, tone.style].compactMap(\.self).joined(separator: " ")
    return .tag(name, ["scope": scope, "class": classes.isEmpty ? nil : classes], markup)
  }
}

extension Markup {
  /// The source of a whole page.
  package static func page(_ title: String, head: [Markup], body: Markup) -> String {
    let common: [Markup] = [
      .tag("meta", ["charset": "utf-8"]),
      .tag("meta", ["name": "viewport", "content": "width=device-width, initial-scale=1"]),
      .tag("meta", ["name": "color-scheme", "content": "light dark"]),
      .tag("title", [:], Markup(title)),
    ]
    let page = tag("html", ["lang": "en"], .tag("head", [:], joining: common + head), body)
    return "<!DOCTYPE html>\n" + page.source + "\n"
  }

  package static func list(_ items: [Markup], style: String? = nil) -> Markup {
    items.isEmpty
      ? Markup() : .tag("ul", ["class": style], joining: items.map { .tag("li", [:], $0) })
  }

  /// A container that can be scrolled with the keyboard, too.
  package static func scrolling(_ table: Markup, label: String) -> Markup {
    .tag(
      "div", ["class": "scroll", "role": "region", "tabindex": "0", "aria-label": label], table)
  }
}
