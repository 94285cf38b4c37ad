import CanonicalJSON

/// The pattern of a policy: a regular expression that is searched for in a queue name.
///
/// RabbitMQ uses PCRE. Swift's `Regex` has the same syntax, but no lookbehind.
struct PolicyPattern: Sendable {
  /// `Regex` is not `Sendable`, so each match compiles the text.
  private let text: String

  init(_ text: String) throws(QueueValueProblem) {
    let prefix = "cannot compile the pattern \(JSONValue.string(text).text()): "
    guard !["(?<=", "(?<!"].contains(where: { text.firstRange(of: $0) != nil }) else {
      throw QueueValueProblem(
        text: prefix + "Stoat does not support lookbehind; use lookahead, such as ^(?!.*dlq$) "
          + "for (?<!dlq)$")
    }
    do {
      _ = try Self.compile(text)
    } catch {
      throw QueueValueProblem(text: prefix + "\(error)")
    }
    self.text = text
  }

  func matches(_ name: String) -> Bool {
    guard let regex = try? Self.compile(text) else { return false }
    return (try? regex.firstMatch(in: name)) != nil
  }

  /// With Unicode's word boundaries, the default, a dot between letters would not end a word.
  private static func compile(_ text: String) throws -> Regex<AnyRegexOutput> {
    let regex: Regex<AnyRegexOutput> = try Regex(text)
    return regex.wordBoundaryKind(.simple)
  }
}
