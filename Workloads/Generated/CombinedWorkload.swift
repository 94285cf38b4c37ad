import Environment
package import Harness
package import Operations

/// Any combination of behaviours, each of which is a parameter. The workload `generated` draws such
/// combinations, and plans and shrunk scenarios record them in this form.
///
/// Unlike the named workloads, it varies the methods and flags of settlements, lets consumers stall
/// where a behaviour needs a backlog, and has its queues checked against their limits.
package struct CombinedWorkload: Workload {
  package static let name = "combined"
  package static let summary = "exactly the behaviours that are set, as generated draws them"
  package static let parameters = baseParameters + Behaviour.all.map(\.parameter)
  /// The lowest length limit. Until a late consumer starts, further publishes may be rejected.
  package static let minimumConfirmed = 2

  static let lifetime = WorkloadParameter(
    "lifetime-ns", 1_000_000_000, in: 1_000_000...3_600_000_000_000,
    "mean duration of a subscription, if a behaviour ends it")

  private static let baseParameters: [WorkloadParameter] =
    Publishing.parameters.map { parameter in
      var slower = parameter
      if parameter.name == "publish-interval-ns" { slower.defaultValue = 200_000_000 }
      return slower
    } + [
      WorkloadParameter("consumers-per-node", 1, in: 1...32, "subscribers per node and queue"),
      .prefetch(5), .hold(nanoseconds: 20_000_000), lifetime,
      WorkloadParameter(
        "get-pause-ns", 200_000_000, in: WorkloadParameter.getPause.range,
        WorkloadParameter.getPause.help),
    ]

  /// With these, consumers leave about thirty messages waiting in every second period.
  private static let backlog = (stall: Duration.milliseconds(2_600), prefetch: 3)
  private static let absence = Duration.milliseconds(400)

  private let seed: UInt64
  private let settings: WorkloadSettings

  package init(seed: UInt64, parameters: WorkloadSettings) {
    self.seed = seed
    settings = parameters
  }

  /// The behaviours that are on, with their values.
  package static func behaviours(in settings: WorkloadSettings) -> [(Behaviour, Int64)] {
    Behaviour.all.map { ($0, settings.value(of: $0.parameter)) }.filter { $0.1 != 0 }
  }

  /// The delivery choices of the behaviours.
  package static func traffic(with settings: WorkloadSettings) -> Traffic {
    combination(settings).traffic
  }

  /// Late consumers must overlap with the publishers, or all messages may have expired before.
  /// Operators act near the end of the first or second stall, and the effects take seconds.
  package static func shortestLoad(with settings: WorkloadSettings) -> Duration {
    let operators: [Behaviour] = [.policyChanges, .purges, .redeclares]
    let isOperated = operators.contains { settings.value(of: $0.parameter) != 0 }
    let lateness = Duration.nanoseconds(settings.value(of: Behaviour.lateConsumers.parameter))
    return max(lateness, isOperated ? backlog.stall * 4 : .zero) + .seconds(4)
  }

  private static func combination(_ settings: WorkloadSettings, seed: UInt64 = 0) -> Combination {
    let behaviours = behaviours(in: settings)
    var combination = Combination(seed: seed, settings: settings, behaviours)
    if behaviours.contains(where: { $0.0.traits.contains(.backlog) }) {
      combination.habits.stall = max(combination.habits.stall, backlog.stall)
      combination.prefetch = min(combination.prefetch, backlog.prefetch)
    }
    combination.usage.stall = combination.habits.stall
    if combination.consumerStyle != SessionStyle() { combination.usage.needsOwnClient = true }
    combination.usage.behaviours = behaviours.map { behaviour, value in
      QueueUsage.Entry(
        name: behaviour.name, words: behaviour.words(for: value), sign: behaviour.sign)
    }
    return combination
  }

  package static func queues(_ queues: [QueuePlan], parameters: WorkloadSettings) -> [QueuePlan] {
    let combination = combination(parameters)
    var all = combination.queues(queues)
    let targets = all.compactMap(\.options.deadLetters)
    for index in all.indices where !targets.contains(all[index].id) {
      all[index].usage = combination.usage
    }
    return all
  }

  /// Whatever the behaviours, a queue accounts for every message, makes progress and causes no
  /// internal error.
  package static func requirements(of queue: QueuePlan, isFaulted: Bool) -> Requirements {
    guard let usage = queue.usage else {
      return DeadLetterWorkload.requirements(of: queue, isFaulted: isFaulted)
    }
    var requirements = Requirements.usual(of: queue.kind, isFaulted: isFaulted)
    let hasLetters = queue.options.deadLetters != nil
    let claims: [(Guarantee, Bool)] = [
      (.progress, true), (.queueLimits, true), (.deadLetterOrder, hasLetters),
      (.deadLetters, hasLetters && !queue.deadLettersAtMostOnce),
      (.priorityOrder, usage.marks.priorities > 1), (.finalRemoval, usage.isEmptied),
      (.singleActive, queue.options.singleActiveConsumer),
    ]
    requirements.claimed += claims.filter(\.1).map(\.0)
    return requirements
  }

  package func clients(nodes: [NodeID], queues: [QueueDescription]) -> [ClientPlan] {
    let combination = Self.combination(settings, seed: seed)
    let targets = queues.compactMap(\.deadLetters)
    let sources = queues.filter { !targets.contains($0.id) }
    var own = combination
    (own.hasDeadLetterQueue, own.channelsPerConnection) = (false, 1)
    var clients = own.clients(nodes: nodes, queues: sources)
    if combination.consumerStyle.consumesExclusively { clients.keepOneSubscriber(on: nodes) }
    for index in clients.indices { equip(&clients[index], number: index, as: combination) }
    for queue in sources {
      clients.shareConnections(among: combination.channelsPerConnection, on: nodes, of: queue.id)
    }
    for queue in sources.prefix(sources.count / combination.boundQueues) {
      for further in combination.furtherPublishers {
        for node in nodes {
          clients.append(
            publisher(
              further.mode, further.rounds, number: clients.count, on: node, of: queue.id,
              combination))
        }
      }
    }
    for target in targets {
      clients.append(
        deadLetterConsumer(number: clients.count, of: target, among: nodes, combination))
    }
    return clients
  }

  private func equip(_ client: inout ClientPlan, number: Int, as combination: Combination) {
    var style = SessionStyle()
    defer { client.style = style == SessionStyle() ? nil : style }
    guard case .consume(let consumption) = client.behaviour else {
      return style.marks = combination.usage.marks
    }
    style = combination.consumerStyle
    client.habits = combination.habits
    client.habits?.seed = combination.seed(of: number)
    for edit in combination.consumerEdits { edit(&client) }
    guard case .push = consumption.supply else { return }
    let priority = combination.usage.ranksConsumers ? Int32(client.description.node.rawValue) : nil
    client.lifecycle = ConsumerLifecycle(
      priority: priority, joinDelay: combination.joinDelay, churn: churn(of: combination))
  }

  private func churn(of combination: Combination) -> ConsumerChurn? {
    let total = combination.departures.reduce(0) { $0 + $1.weight }
    guard total > 0 else { return nil }
    func share(_ departure: ConsumerChurn.Departure) -> Int {
      let weight = combination.departures.first { $0.departure == departure }?.weight ?? 0
      return (weight * 1_000 + total - 1) / total
    }
    var churn = ConsumerChurn(
      seed: seed, lifetime: .nanoseconds(settings[Self.lifetime.name]), absence: Self.absence)
    (churn.cancelled, churn.closedChannel) = (share(.cancel), share(.closeChannel))
    churn.closedConnection = share(.closeConnection)
    (churn.sameTag, churn.pipelined) = (churn.cancelled > 0 ? 600 : 1_000, 500)
    return churn
  }

  /// It has half the rate of the others, and sends each round at once.
  private func publisher(
    _ mode: SessionStyle.Mode, _ rounds: (UInt64) -> PublishRounds, number: Int, on node: NodeID,
    of queue: QueueID, _ combination: Combination
  ) -> ClientPlan {
    let plan = rounds(combination.seed(of: number))
    let smallest = settings["payload-min-bytes"]
    let publishes = Publishes(
      seed: seed, client: UInt32(number),
      bytes: smallest...max(smallest, settings["payload-max-bytes"]))
    let interval = Duration.nanoseconds(2 * max(10_000_000, settings["publish-interval-ns"]))
    var client = ClientPlan(
      ClientDescription(id: ClientID(UInt32(number)), role: .publisher, node: node, queue: queue),
      .publish(InRounds(publishes, plan: plan, interval: interval)))
    var style = SessionStyle()
    (style.mode, style.marks) = (mode, combination.usage.marks)
    (client.style, client.rounds) = (style, plan)
    return client
  }

  /// A single consumer sees the order of all dead letters. It fails over, so that it outlives its
  /// node. Its prefetch takes a whole backlog, so a queue with a limit is full only until it joins.
  private func deadLetterConsumer(
    number: Int, of queue: QueueID, among nodes: [NodeID], _ combination: Combination
  ) -> ClientPlan {
    let node = nodes[Int(combination.seed(of: number) % UInt64(nodes.count))]
    var client = ClientPlan(
      ClientDescription(id: ClientID(UInt32(number)), role: .consumer, node: node, queue: queue),
      .consume(Consumption(prefetch: 1_000, hold: .zero)))
    client.failoverNodes = Set(nodes).sorted()
    client.lifecycle = ConsumerLifecycle(joinDelay: combination.deadLetterJoinDelay)
    return client
  }
}

/// Offers all messages of a round together, and then waits an `interval` for each of them.
private struct InRounds: Generator {
  private var base: Publishes
  private let plan: PublishRounds
  private let interval: Duration
  private var rounds: UInt64 = 0
  private var left = 0
  private var nextRound: Instant?

  init(_ base: Publishes, plan: PublishRounds, interval: Duration) {
    (self.base, self.plan, self.interval) = (base, plan, interval)
  }

  mutating func next(in situation: Situation) -> Step {
    if left == 0 {
      if let nextRound, situation.now < nextRound { return .wait(until: nextRound) }
      left = plan.round(rounds).messages
      rounds += 1
      nextRound = situation.now + interval * left
    }
    left -= 1
    return base.next(in: situation)
  }
}

extension [ClientPlan] {
  /// Leaves each queue one subscriber, on the last node, and renumbers the clients.
  fileprivate mutating func keepOneSubscriber(on nodes: [NodeID]) {
    var served: Set<QueueID> = []
    self = filter { client in
      guard case .consume(let consumption) = client.behaviour, case .push = consumption.supply
      else { return true }
      return client.description.node == nodes.last
        && served.insert(client.description.queue).inserted
    }
    for index in indices { self[index].description.id = ClientID(UInt32(index)) }
  }
}
