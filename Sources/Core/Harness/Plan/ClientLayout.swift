import Operations

/// The clients of a plan: those of its workload, changed as the plan's `traffic` says.
///
/// It uses only `Workload.clients`, so it works for any workload. To get more clients than the
/// workload has, it passes a list in which the nodes repeat; each publisher then has a generator
/// with its own random stream.
package struct ClientLayout: Sendable {
  /// The least prefetch of the consumers that only drain a queue.
  private static let drainPrefetch = 100

  /// The clients, with ids dense from zero.
  package private(set) var clients: [ClientPlan] = []
  /// Why the workload does not support the traffic; nil if it does.
  package private(set) var problem: String?

  package init(of plan: TestPlan, workload type: any Workload.Type) {
    let workload = type.init(seed: plan.seed, parameters: plan.workload.settings)
    arrange(workload, for: plan)
    clients.addFanOutCopies(for: plan.queues)
    if let churning = workload as? any ChurningWorkload {
      clients.addChurners(of: churning, in: plan)
    }
    if let routing = workload as? any BindingWorkload {
      problem = clients.addRouters(of: routing, in: plan) ?? problem
    }
    for stream in plan.queues where stream.kind.isLog {
      problem = clients.adapt(toStream: stream, in: plan) ?? problem
    }
  }

  private mutating func arrange(_ workload: any Workload, for plan: TestPlan) {
    let (nodes, queues) = (plan.nodes, plan.queueDescriptions)
    let traffic = plan.traffic
    let own = workload.clients(nodes: nodes, queues: queues)
    if traffic == Traffic() {
      clients = own
      return
    }
    keep(own.filter { traffic.total(of: $0.description.role) == nil })
    for role in ClientRole.allCases {
      guard let total = traffic.total(of: role) else { continue }
      let rounds = max(1, (total + nodes.count - 1) / nodes.count)
      let repeated = (0..<rounds).flatMap { _ in nodes }
      let models = workload.clients(nodes: repeated, queues: queues)
      spread(total, role, like: models.filter { $0.description.role == role }, in: plan)
    }
    for index in clients.indices {
      clients[index].resendsUnconfirmed = traffic.resendsUnconfirmed
      clients[index].staysCancelled = traffic.staysCancelled
      if traffic.failsOver, !clients[index].consumesOnlyInDrain {
        clients[index].failoverNodes = nodes
      }
      clients[index].acknowledgesAutomatically = traffic.acknowledgesAutomatically
    }
    if traffic.acknowledgesAutomatically, clients.contains(where: \.needsManualAcks) {
      problem =
        "--auto-ack (traffic.auto-ack) does not apply to the workload \(plan.workload.name), whose "
        + "consumers requeue, reject or discard messages; leave it out or use another workload"
    }
  }

  /// Adds clients unchanged, except for their ids.
  private mutating func keep(_ kept: [ClientPlan]) {
    var newIDs: [ClientID: ClientID] = [:]
    for var client in kept {
      let id = ClientID(UInt32(clients.count))
      newIDs[client.description.id] = id
      client.description.id = id
      client.connectionOwner = client.connectionOwner.flatMap { newIDs[$0] }
      clients.append(client)
    }
  }

  /// Adds `total` clients, on the nodes in turn, to each queue that has one of `models`.
  private mutating func spread(
    _ total: Int, _ role: ClientRole, like models: [ClientPlan], in plan: TestPlan
  ) {
    let key = role == .publisher ? "producers" : "consumers"
    let refusal =
      "--\(key) \(total) (traffic.\(key)) does not apply to the workload \(plan.workload.name), "
      + "which has a fixed number of \(role.rawValue)s; leave it out or use another workload"
    if models.isEmpty, total > 0 { problem = refusal }
    let (nodes, first) = (plan.nodes, clients.count)
    let drainsOnly = total == 0 && role == .consumer
    for queue in plan.queues {
      let ofQueue = models.filter { $0.description.queue == queue.id }
      if ofQueue.isEmpty { continue }
      let byNode = nodes.map { node in ofQueue.filter { $0.description.node == node } }
      for slot in 0..<(drainsOnly ? nodes.count : total) {
        let (round, place) = slot.quotientAndRemainder(dividingBy: nodes.count)
        // A copy of a publisher would repeat its messages, such as the one message of a lock.
        if role == .publisher, round >= byNode[place].count {
          problem = refusal
          continue
        }
        let candidates = byNode[place].isEmpty ? ofQueue : byNode[place]
        var client = candidates[round % candidates.count]
        client.description.id = ClientID(UInt32(clients.count))
        client.description.node = nodes[place]
        client.connectionOwner = nil
        if drainsOnly { client.restrictToDrain(prefetch: Self.drainPrefetch) }
        clients.append(client)
      }
    }
    shareConnections(from: first, channels: Self.mostChannels(of: models), on: nodes)
  }

  /// The most clients that share one connection.
  private static func mostChannels(of models: [ClientPlan]) -> Int {
    var channels: [ClientID: Int] = [:]
    var most = 1
    for owner in models.compactMap(\.connectionOwner) {
      let count = channels[owner, default: 1] + 1
      channels[owner] = count
      most = max(most, count)
    }
    return most
  }

  private mutating func shareConnections(from first: Int, channels: Int, on nodes: [NodeID]) {
    for node in nodes {
      let members = (first..<clients.count).filter { clients[$0].description.node == node }
      for (place, index) in members.enumerated() where place % channels > 0 {
        clients[index].connectionOwner = ClientID(UInt32(members[place - place % channels]))
      }
    }
  }
}

extension Traffic {
  fileprivate func total(of role: ClientRole) -> Int? {
    role == .publisher ? producers : consumers
  }
}

extension ClientPlan {
  var needsManualAcks: Bool {
    guard case .consume(let consumption) = behaviour, !consumesOnlyInDrain else { return false }
    let answers = consumption.answers
    return answers.requeued > 0 || answers.rejected > 0 || answers.discarded > 0
  }

  fileprivate mutating func restrictToDrain(prefetch least: Int) {
    consumesOnlyInDrain = true
    guard case .consume(var consumption) = behaviour,
      case .push(let prefetch) = consumption.supply, prefetch > 0
    else { return }
    consumption.supply = .push(prefetch: max(prefetch, least))
    behaviour = .consume(consumption)
  }
}
