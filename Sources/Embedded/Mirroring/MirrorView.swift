/// The replicas of a queue, as decided by its master. Each side of a partition has its own view.
package struct MirrorView: Hashable, Sendable {
  /// Counts masters; 0 until the queue is first mirrored.
  package var epoch: UInt64 = 0
  /// Counts changes, across epochs.
  package var version: UInt64 = 0
  /// The master's node.
  package var master: UInt32 = 0
  /// Oldest first, which is the order of promotion.
  package var mirrors: [UInt32] = []
  /// The mirrors that hold all of the master's messages.
  package var synchronised: [UInt32] = []

  /// The view of a queue that has never been mirrored.
  package init() {}

  package var members: [UInt32] { epoch == 0 ? [] : [master] + mirrors }

  func supersedes(_ other: MirrorView) -> Bool {
    epoch > other.epoch || epoch == other.epoch && master == other.master && version > other.version
  }
}

/// What a node is to a queue.
package enum MirrorRole: UInt8, Sendable {
  case master, mirror
  /// It has no replica.
  case idle
  /// It has the data of a former replica, and waits to recover it or to rejoin.
  case stopped
}

/// What a node announces about a queue to its peers, and stores for its next start.
package struct MirrorStatus: Hashable, Sendable {
  /// The node's role.
  package var role: MirrorRole
  /// The view of the master that it follows, or followed last.
  package var view: MirrorView
  /// Whether the node serves queues, and so can take a mirror.
  package var isRunning: Bool

  /// A status.
  package init(role: MirrorRole = .idle, view: MirrorView = MirrorView(), isRunning: Bool = false) {
    self.role = role
    self.view = view
    self.isRunning = isRunning
  }
}

/// The replicas to which the channels of a node send their publishes.
package struct MirrorRoute: Hashable, Sendable {
  /// Nil during a promotion, and while the queue is down.
  package var master: UInt32?
  /// The reachable mirrors.
  package var mirrors: [UInt32]
  /// The mirrors that have not started yet. Confirms wait for them, and their copies follow.
  package var joining: [UInt32] = []

  /// A route.
  package init(master: UInt32?, mirrors: [UInt32] = []) {
    self.master = master
    self.mirrors = mirrors
  }

  /// Whether no replica can be reached.
  package var isDown: Bool { master == nil && mirrors.isEmpty }

  /// The master, then the mirrors.
  package var nodes: [UInt32] { (master.map { [$0] } ?? []) + mirrors }
}
