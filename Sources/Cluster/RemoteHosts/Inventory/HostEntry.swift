/// One host of an inventory: how it is reached, and what of it a run may use.
package struct HostEntry: Hashable, Sendable {
  /// What messages, reports and undos call it; unique in an inventory.
  package var name: String
  /// Where its sshd is: `user@name:port`, or a name of ~/.ssh/config.
  package var ssh: String
  /// The numeric IPv4 address at which its nodes listen for the others and for clients; nil for the
  /// one at which its sshd was reached.
  package var address: String?
  /// The directory, absolute, under which everything lies that a run puts on it; nil for one of its
  /// user's own under /var/tmp.
  package var directory: String?
  /// The private keys to offer, before those that ssh would.
  package var identities: [String]
  /// A RabbitMQ of the generic-unix kind on the host, instead of its package.
  package var rabbitmqHome: String?

  /// A host of which only this is said.
  package init(
    name: String, ssh: String, address: String? = nil, directory: String? = nil,
    identities: [String] = [], rabbitmqHome: String? = nil
  ) {
    self.name = name
    self.ssh = ssh
    self.address = address
    self.directory = directory
    self.identities = identities
    self.rabbitmqHome = rabbitmqHome
  }
}
