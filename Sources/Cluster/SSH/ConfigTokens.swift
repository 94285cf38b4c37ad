import Environment
import Glibc

/// Expands `%h`, `${NAME}` and `~` in the values of an SSH configuration.
struct ConfigTokens {
  private let destination: SSHDestination
  private let config: SSHConfig
  private let tokens: [Unicode.Scalar: String]

  /// Tokens stand for the host name, user and port that `values` has so far.
  init(_ values: ConfigValues, for destination: SSHDestination, config: SSHConfig) {
    self.destination = destination
    self.config = config
    var name = [CChar](repeating: 0, count: 256)
    gethostname(&name, 255)
    let bytes = name.prefix { $0 != 0 }.map { UInt8(bitPattern: $0) }
    let machine = String(decoding: bytes, as: UTF8.self)
    var tokens: [Unicode.Scalar: String] = [
      "%": "%", "n": destination.host, "d": config.user.home, "u": config.user.name,
      "i": String(getuid()), "l": machine,
    ]
    tokens["L"] = machine.cut(atFirst: ".")?.before ?? machine
    tokens["h"] = values.first("hostname") ?? destination.host
    tokens["k"] = values.first("hostkeyalias") ?? destination.host
    tokens["p"] = values.first("port") ?? "22"
    tokens["r"] = values.first("user") ?? config.user.name
    self.tokens = tokens
  }

  func path(_ text: String) throws(SystemFailure) -> String {
    config.user.expandingTilde(try expand(text))
  }

  func expand(_ text: String) throws(SystemFailure) -> String {
    var result = ""
    var rest = Array(text.unicodeScalars)[...]
    while let scalar = rest.popFirst() {
      if scalar == "%", let token = rest.popFirst() {
        guard let value = tokens[token] else {
          throw failure(text, "the token %\(token) is not supported")
        }
        result += value
      } else if scalar == "$", rest.first == "{", let end = rest.firstIndex(of: "}") {
        let name = rest[..<end].dropFirst().map { String($0) }.joined()
        guard let value = config.environment[name] else {
          throw failure(text, "the environment variable \(name) is not set")
        }
        result += value
        rest = rest[end...].dropFirst()
      } else {
        result.unicodeScalars.append(scalar)
      }
    }
    return result
  }

  private func failure(_ text: String, _ reason: String) -> SystemFailure {
    SystemFailure(
      .unavailable,
      "cannot expand \"\(text)\" in the SSH configuration for \(destination.host): \(reason). Use "
        + "a literal value.")
  }
}
