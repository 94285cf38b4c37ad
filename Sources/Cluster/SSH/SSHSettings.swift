/// What holds for one destination once the configuration has been read.
package struct SSHSettings: Hashable, Sendable {
  /// The name or address to connect to.
  package var hostName: String
  /// The user there.
  package var user: String
  /// The port there.
  package var port: Int
  /// Files of private keys, in order.
  package var identityFiles: [String]
  /// Whether only these keys are used: neither those of ssh-agent nor the usual files.
  package var identitiesOnly: Bool
  /// Where host keys are looked for; new ones are written to the first.
  package var knownHostsFiles: [String]
  /// The hosts to go through, the first one first.
  package var jumps: [SSHDestination]

  /// For messages: `user@host:port`.
  package var place: String {
    "\(user)@\(hostName.contains(":") ? "[\(hostName)]" : hostName):\(port)"
  }
}
