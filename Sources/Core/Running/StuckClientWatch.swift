import Environment
import Harness
import Locks
import Operations
import Record

/// Watches a history as it is recorded, for clients that have not recovered from the faults.
///
/// It only suspects. The load goes on for such a client until the `progress` checker can decide.
final class StuckClientWatch: Sendable {
  private struct Client {
    var node: NodeID
    /// The last answer that a publisher got, or the last thing that a consumer did or received.
    var servedAt: Instant?
    /// A publisher's first publish since then.
    var waitingSince: Instant?
    /// How many confirms a consumer's queue had sent by then.
    var confirmsThen = 0
  }

  private struct State {
    /// In the order of `descriptions`.
    var clients: [Client]
    var sessions: [SessionID: Int] = [:]
    var confirms: [QueueID: Int] = [:]
    var lastDeliveries: [QueueID: Instant] = [:]
  }

  /// A shorter wait is ordinary.
  private static let patience = Duration.seconds(3)
  /// A consumer is passed over only if its queue has got this many messages for each consumer.
  private static let minOffers = 3

  private let plan: LivenessPlan
  private let descriptions: [ClientDescription]
  private let places: [ClientID: Int]
  private let queues: [QueueID: QueuePlan]
  private let state: Lock<State>

  /// Nil for a run without faults or with an application. Plans of earlier generators and the seeds
  /// of `stoat simulate` replay unchanged; the simulator finds their stalls itself.
  init?(_ plan: TestPlan, clients: [ClientDescription]) {
    guard !plan.schedule.steps.isEmpty, plan.application == nil, plan.generatorVersion >= 3,
      plan.schedule.name != TestPlan.drawnScheduleName
    else { return nil }
    self.plan = LivenessPlan(plan)
    descriptions = clients
    places = Dictionary(clients.enumerated().map { ($1.id, $0) }) { first, _ in first }
    queues = Dictionary(plan.queues.map { ($0.id, $0) }) { first, _ in first }
    state = Lock(State(clients: clients.map { Client(node: $0.node) }))
  }

  func observe(_ event: TimedEvent) {
    switch event.event {
    case .sessionOpened(let opening):
      guard let place = places[opening.client] else { return }
      state.withLock { state in
        state.sessions[opening.session] = place
        state.clients[place].node = opening.node
      }
    case .sessionLost(let session, _): state.withLock { $0.sessions[session] = nil }
    case .invoked(let invocation): invoke(invocation, at: event.at)
    case .answered(let answer): serve(answer.session, isNack: !answer.positive, at: event.at)
    case .delivered(let delivery): serve(delivery.receipt.session, at: event.at)
    case .settled(let settlement): serve(settlement.session, at: event.at)
    default: break
    }
  }

  /// Why the load should go on; nil if every client that is owed progress has it, or has waited for
  /// the whole deadline.
  func pendingReason(in condition: ClusterCondition, at now: Instant) -> String? {
    let current = state.withLock { $0 }
    let observation = condition.progressDeadline + LivenessPlan.margin
    for (description, client) in zip(descriptions, current.clients) {
      // Behaviours make clients wait on purpose. Their queues claim `progress`, which extends the
      // load anyway.
      guard let queue = queues[description.queue], queue.usage == nil else { continue }
      let since =
        description.role == .publisher
        ? stall(ofPublisher: client, lastFault: condition.faults.lastEvent, at: now)
        : stall(ofConsumer: client, of: queue, in: current, at: now)
      guard let since, now - max(since, condition.lastChange) < observation,
        condition.healthyNodes(for: queue, by: .certain).contains(client.node)
      else { continue }
      return "\(description.role.rawValue) \(description.id) on \(client.node) has not recovered"
    }
    return nil
  }

  private func stall(ofPublisher client: Client, lastFault: Instant?, at now: Instant) -> Instant? {
    guard let since = client.waitingSince else { return nil }
    return now - since >= Self.patience || since < lastFault ?? .zero ? since : nil
  }

  /// A consumer that never got a message may be a standby.
  private func stall(
    ofConsumer client: Client, of queue: QueuePlan, in state: State, at now: Instant
  ) -> Instant? {
    guard
      let since = queue.deliversToOneConsumer ? state.lastDeliveries[queue.id] : client.servedAt,
      now - since >= Self.patience + plan.processingTime
    else { return nil }
    let consumers = descriptions.count { $0.role == .consumer && $0.queue == queue.id }
    let offers = state.confirms[queue.id, default: 0] - client.confirmsThen
    return offers >= Self.minOffers * consumers ? since : nil
  }

  private func invoke(_ invocation: Invocation, at now: Instant) {
    guard let place = places[invocation.client] else { return }
    state.withLock { state in
      if case .publish = invocation.action {
        if state.clients[place].waitingSince == nil { state.clients[place].waitingSince = now }
      } else if state.clients[place].servedAt != nil {
        serve(place, at: now, in: &state)
      }
    }
  }

  private func serve(_ session: SessionID, isNack: Bool = false, at now: Instant) {
    state.withLock { state in
      guard let place = state.sessions[session] else { return }
      let queue = descriptions[place].queue
      if isNack, queues[queue]?.dropPolicy.rejectsPublishes != true { return }
      if descriptions[place].role == .consumer {
        state.lastDeliveries[queue] = now
      } else if !isNack {
        state.confirms[queue, default: 0] += 1
      }
      serve(place, at: now, in: &state)
    }
  }

  private func serve(_ place: Int, at now: Instant, in state: inout State) {
    state.clients[place].servedAt = now
    state.clients[place].waitingSince = nil
    state.clients[place].confirmsThen = state.confirms[descriptions[place].queue, default: 0]
  }
}
