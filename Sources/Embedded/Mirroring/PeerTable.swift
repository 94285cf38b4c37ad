/// What a node knows about the other nodes' parts in one queue.
struct PeerTable: Sendable {
  struct Peer: Sendable {
    var isUp = false
    /// Its last status on the current connection.
    var status: MirrorStatus?
    /// Its flush, while it is a mirror without a master.
    var flush: MirrorFlush?
  }

  private var peers: [Peer]

  init(count: Int) {
    peers = Array(repeating: Peer(), count: count)
  }

  /// Nodes outside the cluster are down.
  subscript(node: UInt32) -> Peer {
    get { node < peers.count ? peers[Int(node)] : Peer() }
    set { if node < peers.count { peers[Int(node)] = newValue } }
  }

  /// The connected peers.
  var up: [UInt32] { peers.indices.filter { peers[$0].isUp }.map { UInt32($0) } }

  /// Whether a peer has known a master from which no announcement can be expected.
  var knowsLostMaster: Bool {
    peers.contains { peer in
      guard let status = peer.status, status.view.epoch > 0 else { return false }
      return status.role == .stopped || !self[status.view.master].isUp
    }
  }

  /// The view of the master to follow. In a split brain, a member of the previous view is
  /// preferred, then the larger side, then the later master.
  func bestMaster(after previous: MirrorView) -> MirrorView? {
    let views = peers.compactMap { $0.status?.role == .master ? $0.status?.view : nil }
    func rank(_ view: MirrorView) -> (Int, Int, UInt64) {
      let closeness =
        view.master == previous.master ? 2 : previous.mirrors.contains(view.master) ? 1 : 0
      return (previous.epoch == 0 ? 0 : closeness, view.mirrors.count, view.epoch)
    }
    return views.max { rank($0) < rank($1) }
  }

  /// The epoch in which `node` may restart a queue that has no running replica; nil if it must
  /// wait, or if another node has the better claim.
  ///
  /// Like a RabbitMQ node at boot, it waits for every node that may have outlived it. The last
  /// master wins. A mirror does only if no master has kept its data.
  func recoveryEpoch(of node: UInt32, with own: MirrorStatus, waits: Bool) -> UInt64? {
    var known = [(node: node, status: own)]
    for peer in up {
      guard let status = self[peer].status, status.role == .idle || status.role == .stopped else {
        return nil
      }
      known.append((peer, status))
    }
    let views = known.map(\.status.view).filter { $0.epoch > 0 }
    let awaited = views.flatMap { $0.epoch >= own.view.epoch ? $0.members : [$0.master] }
    guard !waits || awaited.allSatisfy({ $0 == node || self[$0].isUp }),
      let latest = views.max(by: { $0.epoch < $1.epoch })
    else { return nil }
    func rank(_ node: UInt32, _ view: MirrorView) -> (Int, UInt64, Int, Int) {
      (
        view.master == node ? 1 : 0, view.epoch, view.synchronised.contains(node) ? 1 : 0,
        -Int(node)
      )
    }
    let best = known.filter { $0.status.role == .stopped }.max {
      rank($0.node, $0.status.view) < rank($1.node, $1.status.view)
    }
    // If all data is gone, the last master's node starts the queue empty.
    return (best?.node ?? latest.master) == node ? latest.epoch + 1 : nil
  }
}
