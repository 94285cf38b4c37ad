package import Hosts

/// Where the controller's own machine enters the program; `HostsSpec` brings the others.
package enum HostsAtHand {
  /// The machine of the controller itself, whose figures each run records, and where systems are
  /// started unless other hosts are named.
  package static let controller = LocalHost()
}
