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
    var rest = text[...]
    if let at = rest.lastIndex(of: "@") {
      user = String(rest[..<at])
      rest = rest[rest.index(after: at)...]
      if user?.isEmpty == true { return nil }
    }
    if rest.first == "[" {
      guard let end = rest.firstIndex(of: "]") else { return nil }
      host = String(rest[rest.index(after: rest.startIndex)..<end])
      rest = rest[rest.index(after: end)...]
      guard rest.isEmpty || rest.first == ":" else { return nil }
    } else if rest.count(where: { $0 == ":" }) == 1 {
      let colon = rest.firstIndex(of: ":") ?? rest.endIndex
      host = String(rest[..<colon])
      rest = rest[colon...]
    } else {
      host = String(rest)
      rest = ""
    }
    if rest.first == ":" {
      guard let number = Self.port(rest.dropFirst()) else { return nil }
      port = number
    }
    // What begins with a dash would be an option to programs that are given it.
    guard !host.isEmpty, host.first != "-", user?.first != "-",
      !host.contains(":") || Self.isIPv6(host),
      !text.contains(where: { $0.isWhitespace || $0.isNewline || $0 == "\0" })
    else { return nil }
  }

  private static func isIPv6(_ host: String) -> Bool {
    var address = in6_addr()
    return inet_pton(AF_INET6, String(host.prefix { $0 != "%" }), &address) == 1
  }

  /// The port that `text` writes; nil if there is no such port.
  static func port(_ text: some StringProtocol) -> Int? {
    guard let number = Int(text), (1...65535).contains(number) else { return nil }
    return number
  }

  /// As it is written.
  package var description: String {
    let name = host.contains(":") && port != nil ? "[\(host)]" : host
    return (user.map { "\($0)@" } ?? "") + name + (port.map { ":\($0)" } ?? "")
  }
}
