import Environment

/// What holds for one destination once the configuration has been read.
package struct SSHSettings: Hashable, Sendable {
  /// The name or address to connect to.
  package let hostName: String
  /// The user there.
  package let user: String
  /// The port there.
  package let port: Int
  /// Files of private keys, in order.
  package let identityFiles: [String]
  package let certificateFiles: [String]
  /// Whether only these keys are used, from their files or through ssh-agent.
  package let identitiesOnly: Bool
  /// The socket of ssh-agent: nil for the default one, empty for none.
  package let identityAgent: String?
  /// Where host keys are looked for; new ones are written to the first.
  package let knownHostsFiles: [String]
  package let globalKnownHostsFiles: [String]
  /// The name under which the host key is stored, instead of host name and port.
  package let hostKeyAlias: String?
  package let revokedHostKeyFiles: [String]
  /// The hosts to go through, the first one first.
  package let jumps: [SSHDestination]
  let unsupported: [UnsupportedSetting]

  /// For messages: `user@host:port`.
  package var place: String {
    "\(user)@\(hostName.contains(byte: ":") ? "[\(hostName)]" : hostName):\(port)"
  }

  /// Expands the values and applies OpenSSH's defaults.
  init(
    _ values: ConfigValues, for destination: SSHDestination, config: SSHConfig
  ) throws(SystemFailure) {
    let tokens = ConfigTokens(values, for: destination, config: config)
    var paths = ConfigPaths(values: values, tokens: tokens, config: config)
    jumps = try Self.route(values, tokens, for: destination)
    hostName = values.first("hostname") ?? destination.host
    user = values.first("user") ?? config.user.name
    port = values.first("port").flatMap { SSHDestination.port($0) } ?? 22
    identityFiles = paths.expandable("IdentityFile")
    certificateFiles = paths.expandable("CertificateFile")
    identitiesOnly = ["yes", "true"].contains(values.first("identitiesonly")?.lowercased() ?? "")
    identityAgent = try paths.agent()
    let personal = config.user.home + "/.ssh/known_hosts"
    knownHostsFiles = try paths.all("userknownhostsfile") ?? [personal, personal + "2"]
    let global = "/etc/ssh/ssh_known_hosts"
    globalKnownHostsFiles = try paths.all("globalknownhostsfile") ?? [global, global + "2"]
    hostKeyAlias = values.first("hostkeyalias")?.lowercased()
    revokedHostKeyFiles = try paths.all("revokedhostkeys") ?? []
    unsupported = values.skipped + paths.skipped + UnsupportedSetting.all(in: values)
  }

  private static func route(
    _ values: ConfigValues, _ tokens: ConfigTokens, for destination: SSHDestination
  ) throws(SystemFailure) -> [SSHDestination] {
    if values.list("proxycommand")?.isEmpty == false {
      throw SystemFailure(
        .unavailable,
        "the SSH configuration for \(destination.host) has a ProxyCommand, which is not supported. "
          + "If it goes through another host, name that host with ProxyJump instead.")
    }
    guard let list = values.list("proxyjump")?.first else { return [] }
    var jumps: [SSHDestination] = []
    for part in try tokens.expand(list).fields(separatedBy: ",") {
      guard let hop = SSHDestination(part.removingBytePrefix("ssh://") ?? part) else {
        throw SystemFailure(
          .unavailable,
          "the SSH configuration for \(destination.host) has ProxyJump \(list), in which "
            + "\"\(part)\" is not [user@]host[:port]")
      }
      jumps.append(hop)
    }
    return jumps
  }
}

/// Expands the settings that name files.
private struct ConfigPaths {
  let values: ConfigValues
  let tokens: ConfigTokens
  let config: SSHConfig
  var skipped: [UnsupportedSetting] = []

  /// Nil if the keyword is not set.
  func all(_ keyword: String) throws(SystemFailure) -> [String]? {
    guard let texts = values.list(keyword) else { return nil }
    var paths: [String] = []
    for text in texts {
      if values.possiblyExpanded.contains(keyword) {
        let literal = config.user.expandingTilde(text)
        let expanded = try? tokens.path(text)
        paths.append(TextFile.isRegular(literal) ? literal : expanded ?? literal)
      } else {
        paths.append(try tokens.path(text))
      }
    }
    return paths
  }

  /// Skips paths that cannot be expanded, because another key may be accepted.
  mutating func expandable(_ name: String) -> [String] {
    var paths: [String] = []
    for text in values.list(name.lowercased()) ?? [] {
      if let path = try? tokens.path(text) {
        if !paths.contains(path) { paths.append(path) }
      } else {
        let note = "\(name) \(text) (unsupported token or unset variable)"
        skipped.append(UnsupportedSetting(stage: .authentication, text: note))
      }
    }
    return paths
  }

  func agent() throws(SystemFailure) -> String? {
    guard let value = values.first("identityagent"), value != "SSH_AUTH_SOCK" else { return nil }
    if let name = value.removingBytePrefix("$"), !name.hasBytePrefix("{") {
      return config.environment[name] ?? ""
    }
    return try all("identityagent")?.first ?? ""
  }
}
