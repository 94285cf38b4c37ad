import Glibc

/// How to log in, beside what the destination and the configuration say.
package struct SSHOptions: Sendable {
  /// Asks a person for a secret; nil is no answer. It is called on a thread that may wait.
  package typealias Question = @Sendable (_ prompt: String) -> String?

  /// Files of private keys that are tried first.
  package var identityFiles: [String] = []
  /// What `ssh` would read.
  package var config = SSHConfig()
  /// Replaces the configured user and global known_hosts files; new keys go to the first.
  package var knownHostsFiles: [String]?
  /// Whether the key of a host that is not known yet is written down and trusted. A changed key
  /// never is.
  package var acceptNewHostKeys = false
  /// The socket of ssh-agent, unless `IdentityAgent` names another; nil for none.
  package var agentSocket: String? = getenv("SSH_AUTH_SOCK").map { String(cString: $0) }
  /// Asks for the passphrase of a key; nil if there is nobody to ask.
  package var passphrase: Question?
  /// Asks for a password; nil if there is nobody to ask.
  package var password: Question?
  /// After so long without a byte from the other host it is asked whether it is there.
  package var keepAlive: Duration = .seconds(5)
  /// After so long without a byte from the other host the connection is lost.
  package var silence: Duration = .seconds(20)

  /// The usual options, with nobody to ask.
  package init() {}
}
