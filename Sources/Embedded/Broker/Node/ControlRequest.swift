/// What can be asked of a node beside AMQP: by the harness, by people, by the simulator.
package enum ControlRequest: Hashable, Sendable {
  /// The queues of these names, or all, as this node sees them: answered by `queues`. Digests take
  /// time that grows with the queues.
  case queues([String]?, withDigests: Bool = false)
  /// Which nodes it sees: answered by `cluster`.
  case cluster
  /// The nodes, partitions and pause state: answered by `clusterStatus`.
  case clusterStatus
  /// Start to synchronise the mirrors of a queue: answered by `done` once the master was asked, or
  /// by `refused`. The result shows in `queues`.
  case syncQueue(String)
  /// Stop a synchronisation that is in progress: answered like `syncQueue`.
  case cancelSyncQueue(String)
  /// Make this node lead a quorum queue: answered by `done` once it was asked for, or by `refused`.
  case transferLeader(queue: String, to: String)
  /// The policies that this node knows: answered by `policies`.
  case policies
  /// Add or replace a policy: answered by `done` once the reachable nodes know it, or by `refused`
  /// if it is invalid or no majority answers. In the latter case it may still take effect.
  case setPolicy(Policy)
  /// Forget the policy of this name, if there is one: answered like `setPolicy`.
  case clearPolicy(String)
  /// An operator's command or query.
  case operate(OperatorRequest)
  /// End in order: hand over what is led, seal the journal; answered by `done`, after which the
  /// node wants nothing more.
  case shutDown
}

/// The answer to a control request.
package enum ControlAnswer: Hashable, Sendable {
  /// The queues that the node knows.
  case queues([QueueReport])
  /// The nodes of the cluster that it sees, itself included.
  case cluster(running: [String])
  /// The cluster as the node sees it.
  case clusterStatus(ClusterStatus)
  /// The policies, by name.
  case policies([Policy])
  /// The voting members of a quorum queue.
  case voters([String])
  /// What operators have changed on the node.
  case operatorStatus(OperatorStatus)
  /// It was done.
  case done
  /// It cannot be done, and why.
  case refused(String)
}

/// The cluster as one node sees it.
package struct ClusterStatus: Hashable, Sendable {
  /// The node that reports.
  package var node: String
  /// All nodes of the cluster.
  package var nodes: [String]
  /// The nodes that it is connected to, and itself.
  package var running: [String]
  /// The nodes that it has detected a partition with.
  package var partitions: [String]
  /// Whether `pause_minority` has paused it.
  package var isPaused: Bool

  package init(
    node: String, nodes: [String], running: [String], partitions: [String], isPaused: Bool
  ) {
    self.node = node
    self.nodes = nodes
    self.running = running
    self.partitions = partitions
    self.isPaused = isPaused
  }
}

/// The mirrors of a mirrored queue.
package struct MirrorList: Hashable, Sendable {
  /// Their nodes, oldest first, without the master.
  package var mirrors: [String]
  /// Those that hold all of the master's messages.
  package var synchronised: [String]

  package init(mirrors: [String], synchronised: [String]) {
    self.mirrors = mirrors
    self.synchronised = synchronised
  }
}

/// A queue as one node sees it.
package struct QueueReport: Hashable, Sendable {
  /// The queue's name.
  package var name: String
  /// The type that it was declared with.
  package var type: QueueType
  /// The node that leads it, if it is known and can be reached.
  package var leader: String?
  /// The nodes that have a replica, in the order in which they came.
  package var members: [String]
  /// What this node's own replica holds; nil if it has none.
  package var replica: ReplicaReport?
  /// The name of the policy that applies to it.
  package var policy: String?
  /// Nil unless the queue is mirrored; `leader` is then its master.
  package var mirroring: MirrorList?
  package var isDurable: Bool
  package var isAutoDelete: Bool
  package var isExclusive: Bool

  /// A report.
  package init(
    name: String, type: QueueType, leader: String?, members: [String], replica: ReplicaReport?,
    policy: String? = nil, mirroring: MirrorList? = nil, isDurable: Bool = true,
    isAutoDelete: Bool = false, isExclusive: Bool = false
  ) {
    self.name = name
    self.type = type
    self.leader = leader
    self.members = members
    self.replica = replica
    self.policy = policy
    self.mirroring = mirroring
    self.isDurable = isDurable
    self.isAutoDelete = isAutoDelete
    self.isExclusive = isExclusive
  }
}

/// What a replica holds.
package struct ReplicaReport: Hashable, Sendable {
  /// Its term, 0 for a plain queue.
  package var term: UInt64
  /// The index up to which its log is applied, 0 for a plain queue.
  package var applied: UInt64
  /// How many messages can be delivered.
  package var ready: Int
  /// How many are in the hands of consumers.
  package var held: Int
  /// Equal for replicas with equal contents at the same index; nil if nobody asked for it.
  package var digest: UInt64?
  /// How many consumers it has.
  package var consumers: Int

  /// A report.
  package init(
    term: UInt64, applied: UInt64, ready: Int, held: Int, digest: UInt64?, consumers: Int = 0
  ) {
    self.term = term
    self.applied = applied
    self.ready = ready
    self.held = held
    self.digest = digest
    self.consumers = consumers
  }

  /// Whether the two are known to have applied the same entries and to hold something else.
  package func contradicts(_ other: ReplicaReport?) -> Bool {
    guard let digest, let other, let theirs = other.digest else { return false }
    return applied == other.applied && digest != theirs
  }
}
