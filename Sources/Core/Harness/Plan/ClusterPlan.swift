public import Operations

/// What a plan fixes about the cluster, in terms that every system understands.
public struct ClusterPlan: Hashable, Sendable {
  /// The number of nodes.
  public var nodes: Int
  /// What nodes do when they have lost sight of others.
  public var partitionHandling: PartitionHandling
  /// After how long without a sign of life a peer counts as down.
  public var netTick: Duration
  /// The longest a node may take to boot before it is killed and started once more.
  public var bootDeadline: Duration
  /// The user's own configuration of the nodes.
  package var configuration = BrokerConfiguration()
  /// Nil for RabbitMQ's default.
  package var distributionBuffer: DistributionBuffer?

  /// A cluster.
  public init(
    nodes: Int, partitionHandling: PartitionHandling, netTick: Duration, bootDeadline: Duration
  ) {
    self.nodes = nodes
    self.partitionHandling = partitionHandling
    self.netTick = netTick
    self.bootDeadline = bootDeadline
  }
}

/// RabbitMQ's `cluster_partition_handling`.
public enum PartitionHandling: String, Hashable, Sendable, CaseIterable {
  /// Every side goes on; an operator has to repair.
  case ignore
  /// A minority pauses.
  case pauseMinority = "pause_minority"
  /// After the heal the losing side restarts.
  case autoheal
  /// A node pauses when it reaches none of the listed nodes; the configuration lists them.
  case pauseIfAllDown = "pause_if_all_down"
}

/// A queue of the plan.
public struct QueuePlan: Hashable, Sendable {
  /// Its number and, with it, its place in the plan.
  public var id: QueueID
  /// Its name in the broker.
  public var name: String
  /// How it is replicated.
  package var kind: QueueKind
  /// For mirrored queues: which nodes mirror it, and how.
  public var mirroring: Mirroring
  /// For quorum queues: the initial number of members; 0 for all nodes.
  public var groupSize: Int
  /// What else it is declared with.
  public var options: QueueOptions
  /// What the run's verdict requires of it.
  public var required: [Guarantee]
  /// What it claims besides: a violation counts, a run that did not test it is none the worse.
  public var claimed: [Guarantee]
  /// What the user waived of the claims that plans do not list; see `impliedClaims`.
  package var waived: [Guarantee] = []
  /// The keys of its policy, except those that `mirroring` holds.
  package var policy = QueueSettings()
  /// The keys of its operator policy.
  package var operatorPolicy = QueueSettings()
  /// Nil unless its workload is a combination of behaviours.
  package var usage: QueueUsage?

  /// For StoatKit, whose own `kind` hides that name.
  package var type: QueueKind {
    get { kind }
    set { kind = newValue }
  }

  /// A queue.
  package init(
    id: QueueID, name: String, kind: QueueKind, mirroring: Mirroring, groupSize: Int,
    options: QueueOptions = QueueOptions(), required: [Guarantee], claimed: [Guarantee] = []
  ) {
    self.id = id
    self.name = name
    self.kind = kind
    self.mirroring = mirroring
    self.groupSize = groupSize
    self.options = options
    self.required = required
    self.claimed = claimed
  }

  /// What the verdict asks of it.
  public var requirements: Requirements {
    get { Requirements(required: required, claimed: claimed) }
    set {
      required = newValue.required
      claimed = newValue.claimed
    }
  }

  /// The queue as a history names it.
  public var description: QueueDescription {
    QueueDescription(id: id, name: name, kind: kind, deadLetters: options.deadLetters)
  }
}

/// What a queue is declared with besides its kind.
public struct QueueOptions: Hashable, Sendable {
  /// How long a message may wait in it; zero for ever.
  public var messageTTL: Duration
  /// Where messages go that expire or are discarded; nil if they are dropped.
  public var deadLetters: QueueID?
  /// Whether a quorum queue keeps a dead letter until its new queue has confirmed it
  /// (`x-dead-letter-strategy: at-least-once`); other kinds cannot.
  public var deadLettersSurely: Bool
  /// Whether only one of its consumers gets messages at a time (`x-single-active-consumer`).
  public var singleActiveConsumer: Bool
  /// After how long without consumers the broker may delete it; zero for never.
  public var expiry: Duration
  /// How often a quorum queue takes a message back before it drops it (`x-delivery-limit`); zero
  /// for as often as the broker does by itself. Other kinds have no such limit.
  public var deliveryLimit: Int
  /// The user's own arguments, with their `x-` prefix. They override Stoat's defaults.
  package var arguments = QueueSettings()
  /// The queue whose name is the routing key that binds this one to `FanOutExchange`; nil if it is
  /// not bound.
  package var fanOut: QueueID?

  /// Options.
  public init(
    messageTTL: Duration = .zero, deadLetters: QueueID? = nil, deadLettersSurely: Bool = false,
    singleActiveConsumer: Bool = false, expiry: Duration = .zero, deliveryLimit: Int = 0
  ) {
    self.messageTTL = messageTTL
    self.deadLetters = deadLetters
    self.deadLettersSurely = deadLettersSurely
    self.singleActiveConsumer = singleActiveConsumer
    self.expiry = expiry
    self.deliveryLimit = deliveryLimit
  }
}

/// The mirroring policy of a queue.
public struct Mirroring: Hashable, Sendable {
  /// `ha-mode`: how many replicas; 0 for all nodes, otherwise exactly so many; 1 for no mirror.
  public var replicas: Int
  /// `ha-sync-mode`.
  public var syncMode: SyncMode
  /// `ha-promote-on-failure`.
  public var promoteOnFailure: Promotion
  /// `ha-mode` `nodes`: the nodes that are to have a replica, whether or not there are such; empty
  /// if `replicas` says how many.
  public var named: [NodeID]
  /// `ha-promote-on-shutdown`; nil for RabbitMQ's default, `when-synced`.
  package var promoteOnShutdown: Promotion?

  /// A policy.
  public init(
    replicas: Int, syncMode: SyncMode, promoteOnFailure: Promotion, named: [NodeID] = []
  ) {
    self.replicas = replicas
    self.syncMode = syncMode
    self.promoteOnFailure = promoteOnFailure
    self.named = named
  }

  /// How many replicas there are in a whole cluster of `nodes`.
  package func replicas(among nodes: Int) -> Int {
    if !named.isEmpty { return named.count { $0.rawValue <= nodes } }
    return replicas == 0 ? nodes : min(nodes, replicas)
  }
}

/// RabbitMQ's `ha-sync-mode`.
public enum SyncMode: String, Hashable, Sendable, CaseIterable {
  /// A new mirror gets what is new; the rest only on request.
  case manual
  /// A new mirror is brought up to date at once, the queue stands still meanwhile.
  case automatic
}

/// RabbitMQ's `ha-promote-on-failure`.
public enum Promotion: String, Hashable, Sendable, CaseIterable {
  /// An unsynchronised mirror may become master.
  case always
  /// Only a synchronised one may.
  case whenSynced = "when-synced"
}
