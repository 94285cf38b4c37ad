package import Environment
package import Harness

/// Where a broker is that already runs: `amqp://user:password@host:port/virtual-host`.
///
/// See the AMQP URI specification; what is left out has RabbitMQ's defaults: `guest`, `guest`,
/// 5672 (5671 for `amqps://`), `/`. Reserved characters are percent-encoded.
package struct AttachedAddress: Hashable, Sendable {
  /// A name or a numeric IPv4 address.
  package var host: String
  /// The port.
  package var port: Int
  /// What clients log in with.
  package var credentials: Credentials
  /// Whether the broker speaks TLS there: `amqps://`.
  package var isEncrypted: Bool

  /// Reads a URI; throws what is wrong with it, without a word of it: what is malformed may have
  /// its password anywhere.
  package init(parsing uri: String) throws(SystemFailure) {
    isEncrypted = uri.hasPrefix("amqps://")
    guard isEncrypted || uri.hasPrefix("amqp://") else {
      throw SystemFailure(
        .failed, "an address looks like amqp://user:password@host:5672, or amqps:// for TLS")
    }
    let rest = uri.dropFirst(isEncrypted ? "amqps://".count : "amqp://".count)
    let usualPort = isEncrypted ? 5671 : 5672
    let parts = rest.split(separator: "/", maxSplits: 1, omittingEmptySubsequences: false)
    let authority = parts.first ?? ""
    let at = authority.lastIndex(of: "@")
    let place = at.map { authority[authority.index(after: $0)...] } ?? authority
    let login = at.map { authority[..<$0] }?.split(
      separator: ":", maxSplits: 1, omittingEmptySubsequences: false)
    let halves = place.split(separator: ":", omittingEmptySubsequences: false)
    guard halves.count <= 2, let name = halves.first, !name.isEmpty else {
      throw SystemFailure(.failed, "there is no host in the address")
    }
    guard let port = halves.count == 2 ? Int(halves[1]) : usualPort, (1...65_535).contains(port)
    else {
      throw SystemFailure(.failed, "what follows the host is not a port of 1 to 65535")
    }
    let path = parts.count == 2 ? parts[1] : nil
    // An unencoded "/" in a password would make the rest of it a virtual host.
    if let path, path.contains(where: { "@/?#".contains($0) }) {
      throw SystemFailure(
        .failed, "what follows the host is no virtual host: @ / ? and # have to be percent-encoded")
    }
    host = String(name)
    self.port = port
    credentials = Credentials(
      user: try Self.decoded(login?.first ?? "guest"),
      password: try Self.decoded(login.flatMap { $0.count == 2 ? $0[1] : nil } ?? "guest"),
      virtualHost: try path.map { (path) throws(SystemFailure) in try Self.decoded(path) } ?? "/")
  }

  /// Its URI without credentials and virtual host; `login` goes before the host.
  package func uri(login: String = "") -> String {
    "amqp\(isEncrypted ? "s" : "")://\(login)\(host):\(port)"
  }

  private static func decoded(_ text: Substring) throws(SystemFailure) -> String {
    var bytes: [UInt8] = []
    var rest = text.utf8[...]
    while let byte = rest.popFirst() {
      guard byte == UInt8(ascii: "%") else {
        bytes.append(byte)
        continue
      }
      let digits = String(decoding: rest.prefix(2), as: UTF8.self)
      guard digits.utf8.count == 2, let value = UInt8(digits, radix: 16) else {
        throw SystemFailure(.failed, "a % in the address does not begin a percent-encoded byte")
      }
      bytes.append(value)
      rest = rest.dropFirst(2)
    }
    guard let text = String(validating: bytes, as: UTF8.self) else {
      throw SystemFailure(.failed, "what is percent-encoded in the address is not UTF-8")
    }
    return text
  }
}
