import Environment

/// Evaluates a Helm action of `.Values` references, literals, `not`, `and`, `or`, `eq` and `ne`.
/// The result is nil for anything else, and for a value that only the chart's defaults could give.
struct HelmExpression {
  /// Bounds the recursion.
  private static let mostWords = 100

  private var words: ArraySlice<String>
  private let value: (String) -> String?

  /// The words and parentheses between `{{` and `}}`, without the marks that trim white space.
  static func words(of action: some StringProtocol) -> [String] {
    String(action).replacing("(", with: " ( ").replacing(")", with: " ) ").spaceSeparatedWords
      .filter { $0 != "-" }
  }

  static func text(of words: ArraySlice<String>, value: @escaping (String) -> String?) -> String? {
    guard words.count <= mostWords, !words.contains("|") else { return nil }
    var expression = HelmExpression(words: words, value: value)
    let result = expression.call()
    return expression.words.isEmpty ? result : nil
  }

  static func holds(_ words: ArraySlice<String>, value: @escaping (String) -> String?) -> Bool? {
    text(of: words, value: value).map(isTrue)
  }

  static func isTrue(_ text: String) -> Bool {
    text.utf8.count > 5 || !["", "false", "no", "off", "0"].contains(text.lowercased())
  }

  private mutating func call() -> String? {
    guard let name = words.first, name.first?.isLetter == true, Bool(name) == nil else {
      return operand()
    }
    words.removeFirst()
    var arguments: [String?] = []
    while let next = words.first, next != ")" { arguments.append(operand()) }
    let truths = arguments.map { $0.map(Self.isTrue) }
    switch name {
    case "not" where truths.count == 1: return truths[0].map { "\(!$0)" }
    case "and", "or":
      // One known operand can decide, although its text is not known to be the result.
      let decisive = name == "or"
      if let index = truths.firstIndex(of: decisive) {
        return truths[..<index].contains(nil) ? "\(decisive)" : arguments[index]
      }
      return truths.contains(nil) ? nil : arguments.last ?? nil
    case "eq", "ne":
      guard arguments.count == 2, !arguments.contains(nil) else { return nil }
      return "\((arguments[0] == arguments[1]) == (name == "eq"))"
    default: return nil
    }
  }

  private mutating func operand() -> String? {
    guard let word = words.popFirst() else { return nil }
    if word == "(" {
      let inner = call()
      return words.popFirst() == ")" ? inner : nil
    }
    if let path = word.removingBytePrefix(".Values.") ?? word.removingBytePrefix("$.Values.") {
      return value(path)
    }
    if word.count >= 2, word.first == "\"", word.last == "\"" {
      return String(word.dropFirst().dropLast())
    }
    return Bool(word) != nil || Int(word) != nil ? word : nil
  }
}
