import CPCRE
import CanonicalJSON

/// The pattern of a policy: a regular expression that is searched for in the bytes of a queue name.
///
/// RabbitMQ uses PCRE too, so the same patterns are valid and match the same names.
struct PolicyPattern: Sendable {
  /// Each match compiles the text, so that no value owns C memory.
  private let text: String

  init(_ text: String) throws(QueueValueProblem) {
    pcre2_code_free_8(try Self.compile(text))
    self.text = text
  }

  /// As in RabbitMQ, a search that exceeds PCRE's backtracking limit does not match.
  func matches(_ name: String) -> Bool {
    guard let code = try? Self.compile(text) else { return false }
    defer { pcre2_code_free_8(code) }
    guard let data = pcre2_match_data_create_8(1, nil) else { return false }
    defer { pcre2_match_data_free_8(data) }
    return pcre2_match_8(code, name, name.utf8.count, 0, 0, data, nil) >= 0
  }

  private static func compile(_ text: String) throws(QueueValueProblem) -> OpaquePointer {
    var error: Int32 = 0
    var offset = 0
    if let code = pcre2_compile_8(text, text.utf8.count, 0, &error, &offset, nil) { return code }
    var message = [UInt8](repeating: 0, count: 256)
    let length = max(0, pcre2_get_error_message_8(error, &message, 256))
    throw QueueValueProblem(
      text: "cannot compile the pattern \(JSONValue.string(text).text()): "
        + String(decoding: message.prefix(Int(length)), as: UTF8.self))
  }
}
