import Environment

/// Evaluates a Helm action of `.Values` references, literals, `not`, `and`, `or`, `eq`, `ne` and
/// `default`. The result is nil for anything else, and for a value that only the chart could give.
struct HelmExpression {
  struct Value: Hashable {
    /// Empty for a list or a mapping.
    let text: String
    let isTrue: Bool
  }

  /// The value at a path such as `clustering.enabled`; nil if the file does not set it.
  typealias Lookup = (String) -> Value?

  /// Bounds the recursion.
  private static let mostWords = 100

  private var words: ArraySlice<String>
  private let lookup: Lookup

  /// The words and parentheses between `{{` and `}}`, without the marks that trim white space.
  static func words(of action: some StringProtocol) -> [String] {
    String(action).replacing("(", with: " ( ").replacing(")", with: " ) ").spaceSeparatedWords
      .filter { $0 != "-" }
  }

  static func value(of words: ArraySlice<String>, lookup: @escaping Lookup) -> Value? {
    guard words.count <= mostWords else { return nil }
    var expression = HelmExpression(words: words, lookup: lookup)
    let result = expression.pipeline()
    return expression.words.isEmpty ? result : nil
  }

  private static func boolean(_ isTrue: Bool) -> Value { Value(text: "\(isTrue)", isTrue: isTrue) }

  /// Each result is the last argument of the next call.
  private mutating func pipeline() -> Value? {
    let isCall = words.first.map { $0.first?.isLetter == true && Bool($0) == nil } ?? false
    var result = isCall ? call(endingWith: []) : operand()
    while words.first == "|" {
      words.removeFirst()
      result = call(endingWith: [result])
    }
    return result
  }

  private mutating func call(endingWith last: [Value?]) -> Value? {
    let name = words.popFirst()
    var arguments: [Value?] = []
    while let next = words.first, next != ")", next != "|" { arguments.append(operand()) }
    arguments += last
    let truths = arguments.map { $0?.isTrue }
    switch (name, arguments.count) {
    case ("not", 1): return truths[0].map { Self.boolean(!$0) }
    case ("default", 2): return truths[1].flatMap { arguments[$0 ? 1 : 0] }
    case ("eq", 2), ("ne", 2):
      return truths.contains(nil)
        ? nil : Self.boolean((arguments[0] == arguments[1]) == (name == "eq"))
    case ("and", 1...), ("or", 1...):
      // One known operand can decide a condition, although the result's text is not known.
      let decisive = name == "or"
      if let index = truths.firstIndex(of: decisive) {
        return truths[..<index].contains(nil) ? Value(text: "", isTrue: decisive) : arguments[index]
      }
      return truths.contains(nil) ? nil : arguments[arguments.count - 1]
    default: return nil
    }
  }

  private mutating func operand() -> Value? {
    guard let word = words.popFirst() else { return nil }
    if word == "(" {
      let inner = pipeline()
      return words.popFirst() == ")" ? inner : nil
    }
    if let path = word.removingBytePrefix(".Values.") ?? word.removingBytePrefix("$.Values.") {
      return lookup(path)
    }
    if word.count >= 2, word.first == "\"", word.last == "\"" {
      return Value(text: String(word.dropFirst().dropLast()), isTrue: word.count > 2)
    }
    return Bool(word).map(Self.boolean) ?? Int(word).map { Value(text: word, isTrue: $0 != 0) }
  }
}
