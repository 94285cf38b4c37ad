/// What a node knows of one node of the cluster; the place in the list is the node's number.
struct Peer: Sendable {
  let name: String
  var isConnected = false
  /// What it said when it connected last.
  var hello: PeerHello?
  /// What its disk held at least, as far as it said so; and what of that is written down.
  var known: KnownDisk?
  var noted: KnownDisk?
  /// Whether it has said that this node may go on with what it has.
  var isTrusting = false
  /// Up to where it has applied the catalogue's log.
  var catalogueApplied: UInt64 = 0
  /// What it is short of, as long as it can be reached.
  var shortage: Shortage?
  /// Whether it is in maintenance mode, as long as it can be reached.
  var isDrained = false
  /// The incarnation that the planted bug `no-rejoin` ignores.
  var ignoredLife: UInt64?
  /// What it will be told at the end of the turn.
  var outgoing: [PeerMessage] = []

  /// Whether both sides know each other.
  var isUp: Bool { isConnected && hello != nil }
}
