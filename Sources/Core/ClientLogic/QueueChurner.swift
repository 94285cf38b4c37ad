import Environment
import Harness
import Operations

/// A client that declares, fills and deletes queues through a session of its own.
///
/// It is not a client of the history's header: its operations are `queueOperation` events, so that
/// they do not count as traffic of the plan's queues.
struct QueueChurner: SideClient, Sendable {
  enum Action: Sendable {
    case record(Event)
    case submit(SessionCommand)
  }

  private struct Outstanding: Sendable {
    var operation: OperationID
    var request: ChurnSchedule.Request
    var message: Int?
  }

  /// Message ids use client numbers from here on, which no client of a plan has.
  static let firstClient: UInt32 = 1 << 31

  var description: ClientDescription
  /// Its queues and events keep the name of its first node.
  var failoverNodes: [NodeID] { plan.failoverNodes }
  let isPreparing = false
  private let plan: ChurnPlan
  private var schedule: ChurnSchedule
  private var phase = Phase.setup
  private var isOpen = false
  private var isDrained = false
  private var outstanding: Outstanding?
  private var operations: UInt32 = 0
  private var messages: UInt32 = 0

  /// The churner at `index` among those of a run.
  init(_ plan: ChurnPlan, index: Int) {
    self.plan = plan
    schedule = ChurnSchedule(plan)
    description = ClientDescription(
      id: ClientID(Self.firstClient + UInt32(index)), role: .publisher, node: plan.node,
      queue: plan.template.id)
  }

  var unaudited: Int { schedule.unaudited }

  /// When `advance` has something to do; nil while it waits for its session or for a phase.
  var nextWake: Instant? {
    guard isOpen, outstanding == nil else { return nil }
    let isActive = phase == .load || (phase == .drain && isDrained && unaudited > 0)
    return isActive ? schedule.due : nil
  }

  /// Follows the run. The audit begins when the drain of the template has ended.
  mutating func observe(_ event: Event, at _: Instant = .zero) {
    switch event {
    case .phase(let next): phase = next
    case .broker(let broker) where broker.queue == plan.template.id:
      if [.drained, .undrained, .emptied].contains(broker.kind) { isDrained = true }
    default: break
    }
  }

  mutating func receive(_ event: SessionEvent, at now: Instant) -> [Action] {
    switch event {
    case .opened: isOpen = true
    case .lost:
      isOpen = false
      schedule.loseSession()
    case .completed(let operation, let outcome): return complete(operation, outcome, at: now)
    default: break
    }
    return []
  }

  /// Invokes the next operation if it is due.
  mutating func advance(at now: Instant) -> [Action] {
    if isDrained, outstanding == nil, !schedule.isAuditing { schedule.beginAudit() }
    guard let due = nextWake, due <= now, let request = schedule.next(at: now) else { return [] }
    let operation = OperationID(operations)
    operations += 1
    var queue = plan.template
    queue.name = plan.template.description.churnedName(node: plan.node, number: request.number)
    var published: Int?
    let command: SessionCommand
    switch request.function {
    case .declare: command = .declare(operation, queue: queue, deadLetters: nil)
    case .declareTransient:
      let isExclusive = plan.durability == .exclusive
      command = .declareTransient(operation, queue: queue, isExclusive: isExclusive)
    case .publish, .probe:
      let message = MessageID(client: description.id, sequence: messages)
      published = Int(messages)
      messages += 1
      command = .publish(
        operation, queue: queue.name, message: message, bytes: ChurnPlan.messageBytes)
    case .delete: command = .delete(operation, queue: queue.name)
    case .get: command = .get(operation, queue: queue.name)
    }
    outstanding = Outstanding(operation: operation, request: request, message: published)
    return [record(request, .invoke, message: published), .submit(command)]
  }

  private mutating func complete(
    _ operation: OperationID, _ outcome: SessionOutcome, at now: Instant
  ) -> [Action] {
    guard let ended = outstanding, ended.operation == operation else { return [] }
    outstanding = nil
    let stage = ChurnOperation.Stage(outcome)
    schedule.complete(ended.request, outcome, at: now)
    guard case .message(let incarnation, let receipt) = outcome else {
      return [record(ended.request, stage, message: ended.message)]
    }
    let isIntact = receipt.message.client == description.id && receipt.defects.isEmpty
    let received: Int? = isIntact ? Int(receipt.message.sequence) : nil
    var actions = [record(ended.request, stage, message: received)]
    if !plan.acknowledgesAutomatically {
      actions.append(
        .submit(.settle(incarnation: incarnation, tag: receipt.tag, multiple: false, kind: .ack)))
    }
    return actions
  }

  private func record(
    _ request: ChurnSchedule.Request, _ stage: ChurnOperation.Stage, message: Int?
  ) -> Action {
    let operation = ChurnOperation(
      number: request.number, function: request.function, stage: stage, message: message)
    let event = BrokerEvent(
      kind: .queueOperation, node: plan.node, queue: plan.template.id, evidence: .churn(operation))
    return .record(.broker(event))
  }
}

extension ChurnOperation.Stage {
  init(_ outcome: SessionOutcome) {
    switch outcome {
    case .confirmed, .message, .accepted, .counted: self = .ok
    case .empty: self = .empty
    case .failed(.returned): self = .returned
    case .failed(.notWritten): self = .fail
    case .indefinite: self = .info
    }
  }
}
