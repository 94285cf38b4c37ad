import Program
import Environment
package import RemoteHosts
package import SSH

/// Other hosts, and how to log in to them.
package struct HostsSpec: Hashable, Sendable {
  package var inventory: HostInventory
  /// Paths of private keys for all hosts.
  var identities: [String]
  /// The file to read instead of OpenSSH's default configuration.
  var sshConfig: String?
  var acceptsNewHostKeys: Bool

  package init(
    _ inventory: HostInventory, identities: [String], sshConfig: String?, acceptsNewHostKeys: Bool
  ) {
    self.inventory = inventory
    self.identities = identities
    self.sshConfig = sshConfig
    self.acceptsNewHostKeys = acceptsNewHostKeys
  }

  /// Passphrases and passwords are asked for on the terminal, if there is one.
  package var options: SSHOptions {
    var options = SSHOptions()
    options.config = SSHConfig(file: sshConfig)
    options.identityFiles = identities
    options.acceptNewHostKeys = acceptsNewHostKeys
    options.passphrase = SSHOptions.question()
    options.password = options.passphrase
    return options
  }

  /// Logs in to all hosts and gives them `stoat-node`. Hosts that another run uses are refused.
  package func reach() async throws -> ReachedHosts {
    try await ReachedHosts(
      inventory, options: options, program: NodeProgramFile(path: Paths.staticNodeExecutable()))
  }

  /// The same for as many hosts as possible. Without `isAlone`, it takes no lock.
  package func reachAvailable(isAlone: Bool = true) async throws -> (
    reached: ReachedHosts, missing: HostProblems
  ) {
    try await ReachedHosts.available(
      in: inventory, options: options, program: NodeProgramFile(path: Paths.staticNodeExecutable()),
      isAlone: isAlone)
  }
}
