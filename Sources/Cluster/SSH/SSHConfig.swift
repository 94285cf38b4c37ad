package import Environment
import Glibc

/// The configuration files of ssh, as far as they say where a host is and how to log in.
///
/// Read are `Host`, `Match` (all, host, originalhost, user, localuser), `Include`, `HostName`,
/// `User`, `Port`, `IdentityFile`, `IdentitiesOnly`, `UserKnownHostsFile` and `ProxyJump`; the
/// first value wins, as it does for `ssh`. What would change where a connection goes and is not
/// understood (`ProxyCommand`, `Match exec`) is an error, everything else is left alone.
package struct SSHConfig: Sendable {
  /// The files, the most important first; one that is not there is empty.
  package var files: [String]
  let user: LocalUser

  /// The files that `ssh` reads.
  package init() {
    user = .current
    files = [user.home + "/.ssh/config", "/etc/ssh/ssh_config"]
  }

  /// These files, for a user whose home is `home`.
  package init(files: [String], home: String? = nil) {
    self.files = files
    user = LocalUser(name: LocalUser.current.name, home: home ?? LocalUser.current.home)
  }

  /// What holds for `destination`; what it says itself comes first.
  package func settings(for destination: SSHDestination) throws(SystemFailure) -> SSHSettings {
    var reading = ConfigReading(destination: destination, user: user)
    for file in files { try reading.read(file) }
    return try reading.settings()
  }
}

extension ConfigReading {
  /// What was found, with tokens replaced and the usual values where nothing was.
  func settings() throws(SystemFailure) -> SSHSettings {
    let port = port ?? 22
    let remote = remoteUser ?? user.name
    var tokens: [Character: String] = [
      "%": "%", "n": destination.host, "d": user.home, "u": user.name, "r": remote,
      "p": String(port), "i": String(getuid()),
    ]
    tokens["h"] = try currentHostName()
    func paths(_ texts: [String]) throws(SystemFailure) -> [String] {
      var paths: [String] = []
      for text in texts where text != "none" {
        paths.append(try expanded(home(text), tokens))
      }
      return paths
    }
    var jumps: [SSHDestination] = []
    if let jump, jump != "none" {
      for part in try expanded(jump, tokens).split(separator: ",") {
        let text = part.hasPrefix("ssh://") ? part.dropFirst(6) : part
        guard let hop = SSHDestination(String(text)) else {
          throw SystemFailure(
            .failed,
            "the configuration of ssh for \(destination.host) has ProxyJump \(jump), of which "
              + "\"\(part)\" is no [user@]host[:port]")
        }
        jumps.append(hop)
      }
    }
    let usual = ["\(user.home)/.ssh/known_hosts", "\(user.home)/.ssh/known_hosts2"]
    return SSHSettings(
      hostName: tokens["h"] ?? destination.host, user: remote, port: port,
      identityFiles: try paths(identityFiles), identitiesOnly: identitiesOnly ?? false,
      knownHostsFiles: try knownHostsFiles.map(paths) ?? usual, jumps: jumps)
  }

  /// The name to connect to, as far as it is known by now.
  func currentHostName() throws(SystemFailure) -> String {
    guard let hostName else { return destination.host }
    return try expanded(hostName, ["%": "%", "h": destination.host, "n": destination.host])
  }

  private func home(_ path: String) -> String {
    path.hasPrefix("~/") ? user.home + path.dropFirst() : path
  }

  private func expanded(
    _ text: String, _ tokens: [Character: String]
  ) throws(SystemFailure) -> String {
    var result = ""
    var isToken = false
    for character in text {
      if !isToken {
        isToken = character == "%"
        if !isToken { result.append(character) }
        continue
      }
      guard let value = tokens[character] else {
        throw SystemFailure(
          .failed,
          "the configuration of ssh for \(destination.host) has \"\(text)\", whose "
            + "%\(character) is not understood here. Write out what it stands for.")
      }
      result += value
      isToken = false
    }
    return isToken ? result + "%" : result
  }
}
