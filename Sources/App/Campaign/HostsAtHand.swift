import Hosts

/// Where the controller's own machine enters the program; `HostArguments` brings the others.
enum HostsAtHand {
  /// The machine of the controller itself, whose figures each run records, and where systems are
  /// started unless other hosts are named.
  static let controller = LocalHost()
}
