package import Environment
import Harness
package import SystemControl

/// Where a broker is that already runs: `amqp://user:password@host:port/virtual-host?query`.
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
  /// The TLS settings in the query.
  package var tls = TLSSettings()
  /// The names of the query parameters that have no effect, in their order.
  package var ignoredParameters: [String] = []

  /// Reads a URI; throws what is wrong with it, without a word of it: what is malformed may have
  /// its password anywhere.
  package init(parsing uri: String) throws(SystemFailure) {
    let scheme = uri.cut(atFirst: ":")?.before ?? ""
    guard ["amqp", "amqps"].contains(scheme.lowercased()),
      let rest = uri.removingBytePrefix(scheme + "://")
    else {
      throw SystemFailure(
        .failed, "an address looks like amqp://user:password@host:5672, or amqps:// for TLS")
    }
    let isEncrypted = scheme.lowercased() == "amqps"
    // The login comes off first, so that an unencoded "?" in a password starts no query.
    let login = (rest.cut(atFirst: "/")?.before ?? rest).cut(atLast: "@")?.before
    let afterLogin = login.flatMap { rest.removingBytePrefix($0 + "@") } ?? rest
    let query = afterLogin.cut(atFirst: "?")
    let location = query?.before ?? afterLogin
    let path = location.cut(atFirst: "/")
    let server = try Self.server(path?.before ?? location, defaultPort: isEncrypted ? 5671 : 5672)
    var credentials = Credentials(user: "guest", password: "guest")
    if let login {
      let halves = login.cut(atFirst: ":")
      credentials.user = try Self.decoded(halves?.before ?? login)
      credentials.password = try Self.decoded(halves?.after ?? "guest")
    }
    if let path { credentials.virtualHost = try Self.virtualHost(path.after) }
    host = server.host
    port = server.port
    self.credentials = credentials
    self.isEncrypted = isEncrypted
    if let query { try read(query: query.after) }
  }

  private static func server(
    _ text: String, defaultPort: Int
  ) throws(SystemFailure) -> (host: String, port: Int) {
    if text.hasBytePrefix("[") {
      throw SystemFailure(.failed, "IPv6 is not supported: use a host name or an IPv4 address")
    }
    let halves = text.fields(separatedBy: ":", omittingEmpty: false)
    guard halves.count <= 2, let name = halves.first, !name.isEmpty else {
      throw SystemFailure(.failed, "there is no host in the address")
    }
    guard let port = halves.count == 2 ? Int(halves[1]) : defaultPort, (1...65_535).contains(port)
    else {
      throw SystemFailure(
        .failed,
        "what follows the host is not a port of 1 to 65535; in a password, percent-encode / and "
          + "commas")
    }
    return (name, port)
  }

  private static func virtualHost(_ text: String) throws(SystemFailure) -> String {
    // An unencoded "/" in a password would make the rest of it a virtual host.
    if text.utf8.contains(where: { "@/#".utf8.contains($0) }) {
      throw SystemFailure(
        .failed,
        "invalid virtual host: percent-encode @, / and # there and in the password; the default "
          + "virtual host is written /%2F")
    }
    return try decoded(text)
  }

  /// Uses the TLS parameters of RabbitMQ's Erlang client, and notes the names of all others.
  private mutating func read(query: String) throws(SystemFailure) {
    for parameter in query.fields(separatedBy: "&") {
      // Names are shown, so nothing passes as one that may be the rest of a password.
      guard !query.contains(byte: "@"), let pair = parameter.cut(atFirst: "="),
        !pair.before.isEmpty,
        pair.before.allSatisfy({ $0.isLetter || $0.isNumber || "_-.".contains($0) })
      else {
        throw SystemFailure(
          .failed, "invalid query: write ?name=value&name=value, and percent-encode @ in values")
      }
      let value = try Self.decoded(pair.after)
      switch (pair.before.lowercased(), isEncrypted) {
      case ("cacertfile", true): tls.authorities = value
      case ("certfile", true): tls.certificate = value
      case ("keyfile", true): tls.key = value
      case ("server_name_indication", true) where value != "disable": tls.serverName = value
      case ("verify", true) where value == "verify_peer": break
      default: ignoredParameters.append(pair.before)
      }
    }
  }

  /// The TLS settings for this address: those of `options`, and where they have none, the query's.
  package func tlsSettings(preferring options: TLSSettings) -> TLSSettings {
    // A certificate and its key belong together.
    let identity = options.certificate == nil ? tls : options
    return TLSSettings(
      authorities: options.authorities ?? tls.authorities, certificate: identity.certificate,
      key: options.key ?? identity.key, serverName: options.serverName ?? tls.serverName)
  }

  /// Its URI without credentials and virtual host; `login` goes before the host.
  package func uri(login: String = "") -> String {
    "amqp\(isEncrypted ? "s" : "")://\(login)\(host):\(port)"
  }

  private static func decoded(_ text: String) throws(SystemFailure) -> String {
    var bytes: [UInt8] = []
    var rest = text.utf8[...]
    while let byte = rest.popFirst() {
      guard byte == UInt8(ascii: "%") else {
        bytes.append(byte)
        continue
      }
      let digits = String(decoding: rest.prefix(2), as: UTF8.self)
      guard digits.utf8.count == 2, digits.allSatisfy(\.isHexDigit),
        let value = UInt8(digits, radix: 16)
      else {
        throw SystemFailure(.failed, "a % in the address does not begin a percent-encoded byte")
      }
      bytes.append(value)
      rest = rest.dropFirst(2)
    }
    guard let text = String(validating: bytes, as: UTF8.self) else {
      throw SystemFailure(.failed, "a percent-encoded part of the address is not valid UTF-8")
    }
    return text
  }
}
