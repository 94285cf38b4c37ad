import Environment

/// A setting that `ssh` would apply and Stoat does not. It is named if the login fails at the stage
/// that it affects.
struct UnsupportedSetting: Hashable, Sendable {
  enum Stage: Hashable, Sendable {
    case connection
    case hostKey
    case authentication
    /// Authentication with a host that accepts GSSAPI. Distributions enable it for all hosts.
    case gssapi
  }

  /// Nil for every stage.
  var stage: Stage?
  /// `KnownHostsCommand /usr/bin/lookup %H`.
  var text: String

  /// Keywords, with the values under which Stoat and `ssh` behave alike.
  private static let table: [(keyword: String, stage: Stage, neutral: [String])] = [
    ("AddressFamily", .connection, ["any"]),
    ("BindAddress", .connection, []),
    ("BindInterface", .connection, []),
    ("CanonicalizeHostname", .connection, ["no", "false"]),
    ("GSSAPIKeyExchange", .hostKey, ["no", "false"]),
    ("KnownHostsCommand", .hostKey, ["none"]),
    ("NoHostAuthenticationForLocalhost", .hostKey, ["no", "false"]),
    ("StrictHostKeyChecking", .hostKey, ["ask", "yes", "true"]),
    ("VerifyHostKeyDNS", .hostKey, ["no", "false"]),
    ("ControlPath", .authentication, ["none"]),
    ("HostbasedAuthentication", .authentication, ["no", "false"]),
    ("PKCS11Provider", .authentication, ["none"]),
    ("PreferredAuthentications", .authentication, ["publickey"]),
    ("PubkeyAuthentication", .authentication, ["yes", "true"]),
    ("SecurityKeyProvider", .authentication, ["internal", "none", "$ssh_sk_provider"]),
    ("GSSAPIAuthentication", .gssapi, ["no", "false"]),
  ]

  static func all(in values: ConfigValues) -> [UnsupportedSetting] {
    var settings: [UnsupportedSetting] = []
    for row in table {
      guard let value = values.arguments[row.keyword.lowercased()]?.joined(separator: " "),
        !row.neutral.contains(value.lowercased())
      else { continue }
      settings.append(UnsupportedSetting(stage: row.stage, text: "\(row.keyword) \(value)"))
    }
    let list = values.first("pubkeyacceptedalgorithms") ?? ""
    let algorithms = (list.removingBytePrefix("+") ?? list).fields(separatedBy: ",")
    for name in ["ssh-rsa", "ssh-dss"] where algorithms.contains(name) {
      settings.append(
        UnsupportedSetting(stage: .authentication, text: "PubkeyAcceptedAlgorithms \(name)"))
    }
    return settings
  }
}

extension SSHSettings {
  /// Adds the unsupported settings that affect `stages` to a failure.
  func explain(_ failure: SystemFailure, at stages: [UnsupportedSetting.Stage]) -> SystemFailure {
    let relevant = unsupported.filter { $0.stage.map(stages.contains) ?? true }
    guard !relevant.isEmpty else { return failure }
    let list = relevant.map(\.text).joined(separator: "; ")
    return SystemFailure(
      failure.kind, "\(failure) (Unsupported SSH settings were ignored: \(list).)")
  }
}
