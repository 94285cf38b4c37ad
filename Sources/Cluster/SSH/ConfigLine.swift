/// A line of a configuration file of ssh: a keyword and its arguments.
struct ConfigLine: Hashable, Sendable {
  /// In small letters.
  var keyword: String
  var arguments: [String]
  /// For messages: `file:line`.
  var place: String

  /// Nil for an empty line and a comment.
  ///
  /// Arguments may be in single or double quotes, `\` escapes a quote, a space or itself, and one
  /// `=` may follow the keyword.
  init?(_ text: String, place: String) {
    var words = Self.words(text)
    guard let first = words.first, !first.isEmpty else { return nil }
    words.removeFirst()
    keyword = first.lowercased()
    arguments = words
    self.place = place
  }

  private static func words(_ text: String) -> [String] {
    var words: [String] = []
    var word: String?
    var quote: Unicode.Scalar?
    var hadEquals = false
    var rest = Array(text.unicodeScalars)[...]
    while let scalar = rest.popFirst() {
      let isAfterKeyword = words.count == (word == nil ? 1 : 0)
      let isEquals = scalar == "=" && !hadEquals && isAfterKeyword
      if scalar == "\\", let next = rest.first, isEscapable(next, isQuoted: quote != nil) {
        word = (word ?? "") + String(next)
        rest.removeFirst()
      } else if scalar == quote {
        quote = nil
      } else if quote != nil {
        word = (word ?? "") + String(scalar)
      } else if scalar == "\"" || scalar == "'" {
        quote = scalar
        word = word ?? ""
      } else if scalar == "#", word == nil {
        break
      } else if scalar.properties.isWhitespace || isEquals {
        hadEquals = hadEquals || isEquals
        if let whole = word { words.append(whole) }
        word = nil
      } else {
        word = (word ?? "") + String(scalar)
      }
    }
    if let whole = word { words.append(whole) }
    return words
  }

  private static func isEscapable(_ scalar: Unicode.Scalar, isQuoted: Bool) -> Bool {
    "\"'\\".unicodeScalars.contains(scalar) || (scalar == " " && !isQuoted)
  }
}
