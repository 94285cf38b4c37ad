import Environment
import Glibc

/// Where to log in, as people write it: `host`, `user@host`, `host:2222`, `user@[fe80::1]:22`.
///
/// The host may be a name that only ~/.ssh/config knows.
package struct SSHDestination: Hashable, Sendable, CustomStringConvertible {
  /// The user there; nil for what the configuration says, and else the user of this program.
  package var user: String?
  /// A name or a numeric address, without brackets.
  package var host: String
  /// The port; nil for what the configuration says, and else 22.
  package var port: Int?

  /// A destination from its parts.
  package init(user: String? = nil, host: String, port: Int? = nil) {
    self.user = user
    self.host = host
    self.port = port
  }

  /// Reads `[user@]host[:port]`; nil if it is none. An IPv6 address with a port needs brackets.
  package init?(_ text: String) {
    var rest = text
    if let parts = text.cut(atLast: "@") {
      guard !parts.before.isEmpty else { return nil }
      user = parts.before
      rest = parts.after
    }
    var portText: String?
    if let bracketed = rest.removingBytePrefix("[") {
      guard let parts = bracketed.cut(atFirst: "]") else { return nil }
      host = parts.before
      portText = parts.after.removingBytePrefix(":")
      guard parts.after.isEmpty || portText != nil else { return nil }
    } else if let parts = rest.cut(atFirst: ":"), !parts.after.contains(byte: ":") {
      host = parts.before
      portText = parts.after
    } else {
      host = rest
    }
    if let portText {
      guard let number = Self.port(portText) else { return nil }
      port = number
    }
    // What begins with a dash would be an option to programs that are given it.
    guard !host.isEmpty, !host.hasBytePrefix("-"), user?.hasBytePrefix("-") != true,
      !host.contains(byte: ":") || Self.isIPv6(host),
      !text.unicodeScalars.contains(where: { $0.properties.isWhitespace || $0 == "\0" })
    else { return nil }
  }

  private static func isIPv6(_ host: String) -> Bool {
    var address = in6_addr()
    return inet_pton(AF_INET6, host.cut(atFirst: "%")?.before ?? host, &address) == 1
  }

  /// The port that `text` writes; nil if there is no such port.
  static func port(_ text: some StringProtocol) -> Int? {
    guard let number = Int(text), (1...65535).contains(number) else { return nil }
    return number
  }

  /// As it is written.
  package var description: String {
    let name = host.contains(byte: ":") && port != nil ? "[\(host)]" : host
    return (user.map { "\($0)@" } ?? "") + name + (port.map { ":\($0)" } ?? "")
  }
}
