package import Operations

/// The dead-letter queues that witness what the queues of a run drop by policy.
///
/// Dead-lettering is at most once, so each node has its own classic queue, and all get every dead
/// letter. A message's ID tells its queue, except after a fan-out: the queues that share messages
/// have different routing keys, which are numbered by `lane`.
///
/// At-least-once dead-lettering waits for every target, so the queue of a node that never returns
/// would block it. In such a run, its witnesses share one quorum queue.
package struct DropWitnessPlan: Sendable {
  /// The lanes from this one on have a quorum queue.
  private static let firstReplicatedLane = 1_000_000

  private let plan: TestPlan
  private var lanes: [QueueID: Int] = [:]

  /// Nil if no queue needs a witness.
  package init?(_ plan: TestPlan) {
    self.plan = plan
    let dropping = Set(plan.queueAllowances.filter(\.policy.canDrop).map(\.queue))
    let targets = Set(plan.queues.compactMap(\.options.deadLetters))
    for queue in plan.queues where queue.options.deadLetters == nil {
      let keepsMessages = queue.requirements.concern(.atLeastOnce) || targets.contains(queue.id)
      // With at-least-once dead-lettering, a queue holds dead letters until a target takes them.
      guard (keepsMessages && dropping.contains(queue.id)) || queue.options.deadLettersSurely else {
        continue
      }
      let group = queue.options.fanOut
      let lane =
        group == nil ? 0 : plan.queues.count { $0.options.fanOut == group && $0.id < queue.id }
      let isReplicated =
        queue.kind == .quorum && queue.options.deadLettersSurely && plan.schedule.losesNode
      lanes[queue.id] = isReplicated ? Self.firstReplicatedLane + lane : lane
    }
    if lanes.isEmpty { return nil }
  }

  /// RabbitMQ replicates a drop at the length limit differently when it dead-letters, which hides a
  /// crash of the mirrors. A queue whose user dead-letters anyway keeps its witness, and so does
  /// one with behaviours, whose drops `queue-limits` judges.
  package mutating func omitMirroredLengthLimits() {
    for queue in plan.queues where queue.kind == .mirrored && queue.dropPolicy.dropsHead {
      let exchange =
        queue.options.arguments["x-dead-letter-exchange"] ?? queue.policy["dead-letter-exchange"]
      if exchange == nil, queue.usage == nil { lanes[queue.id] = nil }
    }
  }

  /// What the witnesses change about the queues; nil if no queue has one.
  package var change: String? {
    if lanes.isEmpty { return nil }
    return Self.change(of: lanes.count == 1 ? "1 queue" : "\(lanes.count) queues")
  }

  package static func change(of queues: String) -> String {
    "set the dead-letter exchange of \(queues) to \(FanOutExchange.name), to witness drops"
  }

  private static func routingKey(lane: Int) -> String { "stoat.witness.\(lane)" }

  /// The queue as it is declared. The user's own dead-letter exchange does not exist in a test.
  package func deadLettering(_ queue: QueuePlan) -> QueuePlan {
    guard let lane = lanes[queue.id] else { return queue }
    var queue = queue
    queue.options.arguments["x-dead-letter-exchange"] = .string(FanOutExchange.name)
    queue.options.arguments["x-dead-letter-routing-key"] = .string(Self.routingKey(lane: lane))
    return queue
  }

  /// Gives the witnesses to the first client, with which they reach the pool.
  package func join(_ clients: inout [ClientPlan]) {
    guard !clients.isEmpty else { return }
    // A session takes its ack mode from a queue, and automatic acks could lose dead letters.
    let manual = plan.queues.first { !plan.traffic(of: $0.id).acknowledgesAutomatically }
    let model = manual ?? plan.queues[0]
    for lane in Set(plan.queues.compactMap { lanes[$0.id] }).sorted() {
      var publishers: [ClientID: ClientDescription] = [:]
      for client in clients
      where lanes[client.description.queue] ?? (client.original == nil ? 0 : -1) == lane {
        publishers[client.original ?? client.description.id] = client.description
      }
      for node in plan.nodes {
        let key = Self.routingKey(lane: lane)
        let isReplicated = lane >= Self.firstReplicatedLane
        let queue = QueuePlan(
          id: model.id, name: isReplicated ? key : "\(key).\(node)",
          kind: isReplicated ? .quorum : .plain, mirroring: model.mirroring,
          groupSize: isReplicated ? plan.cluster.nodes : 0, required: [])
        clients[0].witnesses.append(
          Consumer(
            queue: queue, routingKey: key, node: node,
            sources: plan.queues.map(\.id).filter { lanes[$0] == lane }, publishers: publishers,
            sendsAcks: manual != nil))
      }
    }
  }
}

extension DropWitnessPlan {
  /// The consumer of one witness queue. It is not a client of the history's header.
  package struct Consumer: Sendable {
    package let queue: QueuePlan
    package let routingKey: String
    package let node: NodeID
    /// The queues whose dead letters it gets.
    package let sources: [QueueID]
    /// By the client in a message's body: its publisher in the history.
    package let publishers: [ClientID: ClientDescription]
    package let sendsAcks: Bool
  }
}
