import Judging

/// A line of a `Document`. Every writer escapes its text, so it may come from users and brokers.
package struct RichText: Hashable, Sendable {
  enum Span: Hashable, Sendable {
    case text(String)
    case strong(String)
    case code(String)
    case link(String, url: String)
  }

  var spans: [Span] = []
  /// Colours a whole paragraph, list item or cell. Markdown has no colours.
  var tone = Tone.plain
  /// Whether it labels a part of the table row above it.
  var isPart = false

  package static func text(_ text: String) -> Self { Self(spans: [.text(text)]) }
  package static func strong(_ text: String) -> Self { Self(spans: [.strong(text)]) }
  package static func code(_ text: String) -> Self { Self(spans: [.code(text)]) }

  /// Plain text if there is no URL.
  package static func link(_ text: String, to url: String?) -> Self {
    Self(spans: [url.map { .link(text, url: $0) } ?? .text(text)])
  }

  /// The URL of a relative path. `:`, `?` and `#` are encoded too, so that no path reads as a
  /// scheme, a query or a fragment.
  package static func url(ofPath path: String) -> String {
    let unreserved = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-._~/".utf8
    return path.utf8.map { byte -> String in
      if unreserved.contains(byte) { return String(UnicodeScalar(byte)) }
      return (byte < 16 ? "%0" : "%") + String(byte, radix: 16, uppercase: true)
    }.joined()
  }

  package func toned(_ tone: Tone) -> Self { Self(spans: spans, tone: tone, isPart: isPart) }

  var plainText: String {
    spans.map { span -> String in
      switch span {
      case .text(let text), .strong(let text), .code(let text), .link(let text, _):
        Readable.printable(text)
      }
    }.joined()
  }

  var isEmpty: Bool { spans.allSatisfy { $0 == .text("") || $0 == .code("") } }

  package static func + (lhs: Self, rhs: Self) -> Self { Self(spans: lhs.spans + rhs.spans) }
  static func += (lhs: inout Self, rhs: Self) { lhs.spans += rhs.spans }
}

extension RichText {
  package init(joining pieces: [RichText], separator: String) {
    spans = Array(pieces.map(\.spans).joined(separator: [.text(separator)]))
  }

  init(_ cell: TextTable.Cell) { self = Self.text(cell.text).toned(cell.tone) }

  /// One of the program's own sentences, with `**strong**` and `` `code` `` in it.
  package init(markdown text: String) {
    for (place, part) in text.split(separator: "**", omittingEmptySubsequences: false).enumerated()
    {
      for (index, piece) in part.split(separator: "`", omittingEmptySubsequences: false)
        .enumerated()
      {
        let text = String(piece)
        spans.append(index % 2 == 1 ? .code(text) : place % 2 == 1 ? .strong(text) : .text(text))
      }
    }
  }
}

extension RichText: ExpressibleByStringInterpolation {
  package init(stringLiteral text: String) { self = .text(text) }
}
