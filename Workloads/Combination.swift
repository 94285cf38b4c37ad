import Environment
import Harness
import Operations

/// Publishers and consumers on every node, as a set of behaviours has changed them.
///
/// Behaviours write to it, and it then makes the queues and the clients.
struct Combination {
  /// Where the limits of a queue are set.
  enum LimitLayer { case arguments, policy, operatorPolicy }

  let seed: UInt64
  let settings: WorkloadSettings

  // Publishers
  /// Each gets a seed of its client's own.
  var publisherEdits: [(inout ClientPlan, UInt64) -> Void] = []
  /// One further publisher per node for each.
  var furtherPublishers: [(mode: SessionStyle.Mode, rounds: (UInt64) -> PublishRounds)] = []
  var boundQueues = 1

  // Consumers
  var subscribersPerNode: Int64
  var pollersPerNode: Int64 = 0
  var prefetch: Int
  var channelsPerConnection = 1
  var answers: AnswerMix
  var habits = SettlingHabits(seed: 0)
  var consumerStyle = SessionStyle()
  var joinDelay = Duration.zero
  /// The ways in which subscriptions end.
  var departures: [(departure: ConsumerChurn.Departure, weight: Int)] = []
  var consumerEdits: [(inout ClientPlan) -> Void] = []

  // Queues
  var messageTTL = Duration.zero
  /// By policy key.
  var limits = QueueSettings()
  var limitLayer = LimitLayer.arguments
  var queueEdits: [(inout QueuePlan) -> Void] = []
  var hasDeadLetterQueue = false
  var deadLetterQueueEdits: [(inout QueuePlan) -> Void] = []
  var deadLetterJoinDelay = Duration.zero

  var traffic = Traffic()
  var usage = QueueUsage()

  /// The clients that `settings` describe, with these behaviours and values.
  init(seed: UInt64 = 0, settings: WorkloadSettings, _ behaviours: [(Behaviour, Int64)] = []) {
    (self.seed, self.settings, answers) = (seed, settings, AnswerMix(seed: seed))
    func value(_ name: String) -> Int64 { settings.entries.first { $0.name == name }?.value ?? 0 }
    subscribersPerNode = value("consumers-per-node")
    prefetch = Int(value("prefetch"))
    usage.largestBody = Int(max(32, value("payload-min-bytes"), value("payload-max-bytes")))
    for (behaviour, value) in behaviours { behaviour.apply(value, to: &self) }
  }

  /// Changes what and when every publisher with confirms publishes.
  mutating func wrapPublishers(_ wrap: @escaping (any Generator, UInt64) -> any Generator) {
    publisherEdits.append { client, seed in
      guard case .publish(let base) = client.behaviour else { return }
      client.behaviour = .publish(wrap(base, seed))
    }
  }

  mutating func addPublishers(
    _ mode: SessionStyle.Mode, rounds: @escaping (UInt64) -> PublishRounds
  ) {
    furtherPublishers.append((mode, rounds))
    usage.needsOwnClient = true
  }

  // MARK: - Queues

  /// The given queues, followed by their dead-letter queues or the others that are bound with them.
  func queues(_ given: [QueuePlan]) -> [QueuePlan] {
    var all = given.map(configured)
    for (index, queue) in given.enumerated() where hasDeadLetterQueue {
      var target = queue
      target.id = QueueID(UInt32(all.count))
      target.name += ".dead"
      for edit in deadLetterQueueEdits { edit(&target) }
      all[index].options.deadLetters = target.id
      all.append(target)
    }
    for index in given.indices where boundQueues > 1 {
      all[index].options.fanOut = all[index].id
      for number in 2...boundQueues {
        var bound = all[index]
        bound.id = QueueID(UInt32(all.count))
        bound.name += ".bound-\(number)"
        all.append(bound)
      }
    }
    return all
  }

  private func configured(_ given: QueuePlan) -> QueuePlan {
    var (queue, limits) = (given, limits)
    if limitLayer == .arguments {
      if messageTTL > .zero { queue.options.messageTTL = messageTTL }
    } else if messageTTL > .zero {
      limits["message-ttl"] = .integer(max(1, messageTTL.nanoseconds / 1_000_000))
    }
    for entry in limits.entries where queue.kind == .quorum || entry.key != "delivery-limit" {
      // The overflow mode stays when a policy goes.
      switch QueuePlan.limitKeys.contains(entry.key) ? limitLayer : .arguments {
      case .arguments: queue.options.arguments["x-" + entry.key] = entry.value
      case .policy: queue.policy[entry.key] = entry.value
      case .operatorPolicy: queue.operatorPolicy[entry.key] = entry.value
      }
    }
    for edit in queueEdits { edit(&queue) }
    return queue
  }

  // MARK: - Clients

  /// The consumers of a queue on each node.
  var consumers: [ConsumerGroup] {
    func group(_ count: Int64, _ supply: @autoclosure () -> Consumption.Supply) -> [ConsumerGroup] {
      guard count > 0 else { return [] }
      let hold = Duration.nanoseconds(settings["hold-ns"])
      return [
        ConsumerGroup(
          perNode: count, consumption: Consumption(supply: supply(), hold: hold, answers: answers))
      ]
    }
    return group(subscribersPerNode, .push(prefetch: prefetch))
      + group(pollersPerNode, .get(pause: .nanoseconds(settings["get-pause-ns"])))
  }

  /// Publishers with confirms, and `consumers`, on every node. Only the first of several bound
  /// queues has publishers; a dead-letter queue has none, and consumers that ack everything.
  func clients(nodes: [NodeID], queues: [QueueDescription]) -> [ClientPlan] {
    let published = queues.count / (hasDeadLetterQueue ? 2 : max(1, boundQueues))
    var clients = Publishing(seed: seed, settings: settings).clients(
      nodes: nodes, queues: queues, hasPublishers: { $0 < published },
      consumers: { hasDeadLetterQueue && $0 >= published ? [settings.subscribers()] : consumers })
    for index in clients.indices where clients[index].description.role == .publisher {
      for edit in publisherEdits { edit(&clients[index], seed(of: index)) }
    }
    clients.shareConnections(among: channelsPerConnection, on: nodes)
    return clients
  }

  /// A seed for the client at an index, which does not depend on other queue groups.
  func seed(of index: Int) -> UInt64 {
    var draws = SeededGenerator(seed: seed, stream: 0x636F_6D62, index: UInt64(index))
    return draws.next()
  }
}

extension [ClientPlan] {
  /// Puts the consumers of each node on connections with so many channels: those of one queue, or
  /// of all.
  mutating func shareConnections(among channels: Int, on nodes: [NodeID], of queue: QueueID? = nil)
  {
    for node in nodes where channels > 1 {
      let consumers = map(\.description).filter {
        $0.node == node && $0.role == .consumer && $0.queue == queue ?? $0.queue
      }
      for (place, consumer) in consumers.enumerated() where place % channels > 0 {
        self[Int(consumer.id.rawValue)].connectionOwner = consumers[place - place % channels].id
      }
    }
  }
}
