/// A line of a configuration file of ssh: a keyword and its arguments.
struct ConfigLine: Hashable, Sendable {
  /// In small letters.
  var keyword: String
  var arguments: [String]
  /// For messages: `file:line`.
  var place: String

  /// Nil for an empty line and a comment.
  ///
  /// Arguments may be in double quotes, `\` keeps the next `"` or `\` as it is, and one `=` may
  /// stand after the keyword.
  init?(_ text: some StringProtocol, place: String) {
    var words = Self.words(text)
    guard let first = words.first, !first.isEmpty else { return nil }
    words.removeFirst()
    keyword = first.lowercased()
    arguments = words
    self.place = place
  }

  private static func words(_ text: some StringProtocol) -> [String] {
    var words: [String] = []
    var word: String?
    var isQuoted = false
    var isEscaped = false
    var hadEquals = false
    for character in text {
      if isEscaped {
        isEscaped = false
        if character != "\"" && character != "\\" { word = (word ?? "") + "\\" }
        word = (word ?? "") + String(character)
      } else if character == "\\" {
        isEscaped = true
      } else if character == "\"" {
        isQuoted.toggle()
        word = word ?? ""
      } else if isQuoted {
        word = (word ?? "") + String(character)
      } else if character == "#", word == nil {
        break
      } else if character.isWhitespace {
        if let whole = word { words.append(whole) }
        word = nil
      } else if character == "=", !hadEquals, words.count + (word == nil ? 0 : 1) == 1 {
        hadEquals = true
        if let whole = word { words.append(whole) }
        word = nil
      } else {
        word = (word ?? "") + String(character)
      }
    }
    if isEscaped { word = (word ?? "") + "\\" }
    if let whole = word { words.append(whole) }
    return words
  }
}
