import CPCRE

/// A regular expression that is searched for in the bytes of a name.
///
/// RabbitMQ uses PCRE too, so the same patterns are valid and match the same names.
package struct RegularExpression: Hashable, Sendable {
  /// A pattern that does not compile.
  package struct SyntaxError: Error, Hashable, Sendable {
    /// PCRE's message.
    package var message: String
  }

  /// Each match compiles the text, so that no value owns C memory.
  let text: String

  package init(_ text: String) throws(SyntaxError) {
    pcre2_code_free_8(try Self.compile(text))
    self.text = text
  }

  /// As in RabbitMQ, a search that exceeds the backtracking limit does not match. The default limit
  /// is PCRE's.
  package func matches(_ name: String, backtrackingLimit: UInt32 = 10_000_000) -> Bool {
    search(name, backtrackingLimit: backtrackingLimit) ?? false
  }

  /// Whether it matches; nil if the search exceeds the limit.
  package func search(_ name: String, backtrackingLimit: UInt32) -> Bool? {
    guard let code = try? Self.compile(text) else { return false }
    defer { pcre2_code_free_8(code) }
    guard let data = pcre2_match_data_create_8(1, nil) else { return false }
    defer { pcre2_match_data_free_8(data) }
    guard let context = pcre2_match_context_create_8(nil) else { return false }
    defer { pcre2_match_context_free_8(context) }
    _ = pcre2_set_match_limit_8(context, backtrackingLimit)
    let result = pcre2_match_8(code, name, name.utf8.count, 0, 0, data, context)
    return result == PCRE2_ERROR_MATCHLIMIT ? nil : result >= 0
  }

  /// For each match in the lines: the first group that took part, or all of it without groups.
  package func captures(in lines: [[UInt8]]) -> [String] {
    guard !lines.isEmpty, let code = try? Self.compile(text) else { return [] }
    defer { pcre2_code_free_8(code) }
    guard let data = pcre2_match_data_create_from_pattern_8(code, nil) else { return [] }
    defer { pcre2_match_data_free_8(data) }
    guard let bounds = pcre2_get_ovector_pointer_8(data) else { return [] }
    let groups = Int(pcre2_get_ovector_count_8(data))
    var found: [String] = []
    for line in lines {
      var start = 0
      while start < line.count, pcre2_match_8(code, line, line.count, start, 0, data, nil) > 0 {
        // The bounds of a group that took no part are equal.
        if let group = (min(1, groups - 1)..<groups).first(where: {
          bounds[2 * $0] < bounds[2 * $0 + 1]
        }) {
          found.append(
            String(decoding: line[bounds[2 * group]..<bounds[2 * group + 1]], as: UTF8.self))
        }
        start = max(bounds[1], start + 1)
      }
    }
    return found
  }

  static func compile(_ text: String) throws(SyntaxError) -> OpaquePointer {
    var error: Int32 = 0
    var offset = 0
    if let code = pcre2_compile_8(text, text.utf8.count, 0, &error, &offset, nil) { return code }
    var message = [UInt8](repeating: 0, count: 256)
    let length = max(0, pcre2_get_error_message_8(error, &message, 256))
    throw SyntaxError(message: String(decoding: message.prefix(Int(length)), as: UTF8.self))
  }
}
