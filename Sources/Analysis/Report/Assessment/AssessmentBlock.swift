import Judging

/// A part of the page about an assessment, which is rendered as HTML and as Markdown.
enum AssessmentBlock {
  /// A piece of a line. Its text is always escaped.
  enum Span {
    case text(String)
    case code(String)
    /// `to` is a URL; nil leaves plain text.
    case link(String, to: String?)
  }
  typealias Line = [Span]

  case heading(String)
  case subheading(String)
  case paragraph(Line)
  case note(Line)
  case list([Line])
  /// Names with their values.
  case facts([(name: String, value: Line)])
  case results(AssessmentTable)

  var markup: Markup {
    switch self {
    case .heading(let text): return .tag("h2", [:], Markup(text))
    case .subheading(let text): return .tag("h3", [:], Markup(text))
    case .paragraph(let line): return .tag("p", [:], line.markup)
    case .note(let line): return .tag("p", ["class": "note"], line.markup)
    case .list(let lines):
      return .tag("ul", [:], joining: lines.map { Markup.tag("li", [:], $0.markup) })
    case .facts(let facts):
      let pairs = facts.map { fact -> Markup in
        Markup.tag("dt", [:], Markup(fact.name)) + Markup.tag("dd", [:], fact.value.markup)
      }
      return .tag("dl", ["class": "facts"], joining: pairs)
    case .results(let table): return table.markup
    }
  }

  var markdown: String {
    switch self {
    case .heading(let text): return "## " + MarkdownText.plain(text)
    case .subheading(let text): return "### " + MarkdownText.plain(text)
    case .paragraph(let line), .note(let line): return line.markdown
    case .list(let lines): return MarkdownText.list(lines.map(\.markdown))
    case .facts(let facts):
      return MarkdownText.list(
        facts.map { "**\(MarkdownText.plain($0.name))**: \($0.value.markdown)" })
    case .results(let table): return table.markdown
    }
  }
}

extension [AssessmentBlock.Span] {
  /// Lines joined into one.
  init(joining lines: [[AssessmentBlock.Span]], separator: String) {
    self = []
    for (place, line) in lines.enumerated() {
      if place > 0 { append(.text(separator)) }
      append(contentsOf: line)
    }
  }

  var markup: Markup {
    let pieces = map { span -> Markup in
      switch span {
      case .text(let text), .link(let text, nil): return Markup(text)
      case .code(let text): return .tag("code", [:], Markup(whole: text))
      case .link(let text, let target?): return .tag("a", ["href": target], Markup(text))
      }
    }
    return Markup(joining: pieces)
  }

  var markdown: String {
    let pieces = map { span -> String in
      switch span {
      case .text(let text), .link(let text, nil): return MarkdownText.plain(text)
      case .code(let text): return MarkdownText.code(text)
      case .link(let text, let target?): return "[\(MarkdownText.plain(text))](\(target))"
      }
    }
    return pieces.joined()
  }

  var plainText: String {
    let pieces = map { span -> String in
      switch span {
      case .text(let text), .code(let text), .link(let text, _): return text
      }
    }
    return Readable.printable(pieces.joined())
  }
}

/// The relative path of each run's report, by run directory.
struct RunReportLinks {
  let paths: [String: String]

  func url(of result: CompareResult?) -> String? {
    guard let result, let path = paths[result.run.identity.directory] else { return nil }
    return CampaignPage.percentEncoded(path)
  }

  /// `losing, seed 1`, linked to the run.
  func span(_ result: CompareResult) -> AssessmentBlock.Span {
    .link("\(result.run.schedule.name), seed \(result.run.identity.seedText)", to: url(of: result))
  }

  func line(_ results: [CompareResult]) -> AssessmentBlock.Line {
    AssessmentBlock.Line(joining: results.map { [span($0)] }, separator: "; ")
  }
}
