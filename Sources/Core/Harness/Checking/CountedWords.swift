extension DefaultStringInterpolation {
  /// A number with the words that belong to it: `\(1, "message was")`, `\(2, "message was",
  /// "messages were")`. Without `many` the word takes an s.
  package mutating func appendInterpolation(_ count: Int, _ one: String, _ many: String? = nil) {
    appendLiteral("\(count) " + (count == 1 ? one : many ?? one + "s"))
  }
}
