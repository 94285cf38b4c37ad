import AMQP
import Environment

/// Logs in the users of the definitions, whatever password they give. So neither a plan nor a test
/// node needs a production password or its hash.
struct Logins {
  var users: [String] = []
  /// The one that all of them have on the nodes.
  var password = ""
  /// Who stands in for them on a broker without further users.
  var substitute: String?
  /// Those of the definitions that the broker cannot have.
  var missingVirtualHosts: [String] = []

  /// Nil if the login passes unchanged.
  func rewritten(_ greeting: ClientGreeting) -> ClientGreeting? {
    guard let user = Self.user(in: greeting), users.contains(user) else { return nil }
    var changed = greeting
    changed.mechanism = "PLAIN"
    changed.response = LongString("\0\(substitute ?? user)\0\(password)")
    return changed
  }

  private static func user(in greeting: ClientGreeting) -> String? {
    if greeting.mechanism == "AMQPLAIN" {
      // The response is a table without its length.
      var table = WireWriter()
      table.longString(greeting.response.bytes)
      var reader = WireReader(table.bytes, in: table.bytes.indices)
      return (try? reader.table())?["LOGIN"]?.text
    }
    let parts = greeting.response.bytes.split(separator: 0, omittingEmptySubsequences: false)
    return parts.count == 3 ? String(decoding: parts[1], as: UTF8.self) : nil
  }
}
