import AMQP
import AMQPServer
import Environment
import Harness
import Operations

@testable import Broker

/// Decides what became of each confirmed message, from a `RunRecord` and the topology of the plan.
/// It uses no checker, and none of their rules about what clients can know.
struct Oracle {
  enum Fate: Hashable {
    case taken
    case held
    case removed(Removal)
    /// A true loss.
    case lost
  }

  /// A legal way for a message to go without a consumer taking it.
  enum Removal: String, Hashable, CaseIterable {
    case expired
    case lengthLimit = "length limit"
    case deliveryLimit = "delivery limit"
    case automaticAck = "automatic ack"
    case transientMessage = "transient message"
    case transientQueue = "transient queue"
    case deleted = "deleted queue"
    case atMostOnce = "at-most-once dead-lettering"
  }

  let record: RunRecord
  private let plan: TestPlan
  private let planned: [String: QueuePlan]

  init(_ record: RunRecord, of plan: TestPlan) {
    self.record = record
    self.plan = plan
    planned = Dictionary(uniqueKeysWithValues: plan.queues.map { ($0.name, $0) })
  }

  /// The messages whose `basic.ack` a client received, and that were not returned.
  var confirmed: [(id: MessageID, publish: RunRecord.Publish)] {
    record.publishes.filter { $0.value.confirmed != nil && !$0.value.isReturned }
      .map { ($0.key, $0.value) }.sorted { $0.id < $1.id }
  }

  /// The queues that owed a message. Only the routing workload leaves that to the broker.
  func queues(owing publish: RunRecord.Publish) -> [String] {
    let key = publish.message.routingKey
    switch publish.message.exchange {
    case "": return [key]
    case FanOutExchange.name:
      return plan.queues.filter { $0.options.fanOut == planned[key]?.id }.map(\.name)
    default: return publish.routes.map(\.queue)
    }
  }

  func trace(of id: MessageID, in queue: String) -> RunRecord.Trace {
    record.queues[queue]?.traces[id] ?? RunRecord.Trace()
  }

  func deadLetterQueue(of queue: String) -> String? {
    planned[queue]?.options.deadLetters.map { plan.queues[Int($0.rawValue)].name }
  }

  func fate(of id: MessageID, _ publish: RunRecord.Publish, in queue: String) -> Fate {
    let trace = trace(of: id, in: queue)
    if trace.isTaken { return .taken }
    if let target = deadLetterQueue(of: queue) {
      let next = fate(of: id, publish, in: target)
      if next != .lost { return next }
      let isAtLeastOnce =
        planned[queue]?.kind == .quorum && planned[queue]?.options.deadLettersSurely == true
      // A dead letter that a consumer has received was not lost on the way.
      if !isAtLeastOnce, trace.isDiscarded || trace.drop != nil,
        self.trace(of: id, in: target).receipts == 0
      {
        return .removed(.atMostOnce)
      }
    } else if trace.isDiscarded {
      return .taken
    } else if let drop = trace.drop {
      return Removal(drop).map { .removed($0) } ?? .lost
    }
    if trace.isHeld { return .held }
    return removalByClientOption(publish, trace, in: queue).map { .removed($0) } ?? .lost
  }

  private func removalByClientOption(
    _ publish: RunRecord.Publish, _ trace: RunRecord.Trace, in name: String
  ) -> Removal? {
    guard let queue = record.queues[name] else { return nil }
    if trace.isSettled { return .automaticAck }
    if trace.wasHeldAtDelete { return .deleted }
    if let deletion = queue.deletion, publish.confirmed ?? .zero >= deletion.at { return .deleted }
    if queue.isTransient {
      // Its queue ended with a node or a connection, and not by the client's delete.
      let group = publish.routes.first { $0.queue == name }?.group
      if let group, group != queue.deletion?.group, group != queue.finalGroup {
        return .transientQueue
      }
      // A mirrored one outlives its node, and may then answer gets again.
      if trace.wasOnStoppedNode, queue.foundEmpty == nil { return .transientQueue }
    }
    // Quorum queues store every message.
    let mayVanish = !publish.message.properties.isPersistent && template(of: name)?.kind != .quorum
    return mayVanish && trace.wasOnStoppedNode ? .transientMessage : nil
  }

  /// The planned queue of this name, or the one after which it was churned or bound.
  func template(of name: String) -> QueuePlan? {
    planned[name] ?? planned[name.split(separator: ".").dropLast(2).joined(separator: ".")]
  }

  /// How a lost message would have gone legally if the broker had kept it; nil if a consumer would
  /// have had to get it.
  func dueRemoval(of id: MessageID, _ publish: RunRecord.Publish, in name: String) -> Removal? {
    guard let queue = record.queues[name] else { return nil }
    let later = queue.traces.filter { record.publishes[$0.key]?.sent ?? .zero >= publish.sent }
    if let deletion = queue.deletion {
      let wasRead =
        queue.foundEmpty ?? .zero > publish.sent
        || later.contains { $0.value.receipts > 0 && !queue.isTransient }
      if !wasRead { return deletion.group == nil && queue.isTransient ? .transientQueue : .deleted }
    }
    // A queue drops from its head, so it would have dropped this message before a later one.
    for reason in [DropReason.expired, .maxLength]
    where later.contains(where: { $0.value.drop == reason }) { return Removal(reason) }
    guard let policy = template(of: name)?.dropPolicy else { return nil }
    if trace(of: id, in: name).receipts > policy.deliveryLimit ?? .max { return .deliveryLimit }
    // It would have waited until a consumer got a message behind it.
    guard let passed = later.values.compactMap(\.firstReceived).min() ?? queue.deletion?.at else {
      return nil
    }
    if let ttl = policy.messageTTL, publish.sent + ttl < passed { return .expired }
    guard policy.dropsHead, let limit = policy.maxLength else { return nil }
    let behind = record.publishes.values.count { other in
      other.sent > publish.sent && other.sent < passed && other.routes.contains { $0.queue == name }
    }
    return behind >= limit ? .lengthLimit : nil
  }

  /// Whether the broker would have routed a message to a queue without the bindings that a client
  /// changed between `start` and the confirm.
  func isRouted(_ publish: RunRecord.Publish, to queue: String, byBindingsBefore start: Instant)
    -> Bool
  {
    guard var catalogue = publish.catalogue else { return true }
    for change in record.bindingChanges
    where change.at >= start && change.at <= publish.confirmed ?? change.at {
      let target: BindingTarget =
        catalogue.queue(named: change.destination).map { .queue($0.id) }
        ?? .exchange(change.destination)
      catalogue.remove(
        RoutingBinding(key: change.key, arguments: change.arguments, target: target),
        from: change.source)
    }
    let groups = catalogue.route(publish.message, through: publish.message.exchange) ?? []
    return groups.contains { catalogue.queue($0)?.name == queue }
  }
}

extension Oracle.Removal {
  /// Nil for a discard, which is legal only if a client asked for it.
  fileprivate init?(_ reason: DropReason) {
    switch reason {
    case .expired: self = .expired
    case .maxLength: self = .lengthLimit
    case .deliveryLimit: self = .deliveryLimit
    case .rejected: return nil
    }
  }
}
