import Environment
import Harness
import Operations

@testable import Planning

/// A plan and a history that may or may not fit each other: the traffic of a small queue or two
/// with some wrong put in, faults that were proved, failed, never began or met nobody, and a plan
/// that requires anything.
struct RandomRun {
  var plan: TestPlan
  var history: History

  private var draws: SeededGenerator
  private var events: [TimedEvent] = []
  private var now = Instant.zero
  private var operations: UInt32 = 0
  private let isIdle: Bool

  /// The run of a seed; a control run has no faults.
  init(seed: UInt64, isControl: Bool = false) {
    var draws = SeededGenerator(seed: seed, stream: isControl ? 0xC0 : 0xFA)
    isIdle = draws.chance(Ratio(1, in: 12))
    let kinds = QueueKind.defaults.shuffled(using: &draws).prefix(1 + draws.index(of: 2))
    let name = isControl ? "control" : "random"
    let queues = kinds.enumerated().map { place, kind in
      QueueDescription(id: QueueID(UInt32(place)), name: "q.\(kind.rawValue)", kind: kind)
    }
    let nodes = (1...3).map { NodeID($0) }
    let clients = queues.flatMap { queue in
      [ClientRole.publisher, .consumer].enumerated().map { place, role in
        ClientDescription(
          id: ClientID(2 * queue.id.rawValue + UInt32(place)), role: role,
          node: NodeID(UInt32(1 + draws.index(of: 3))), queue: queue.id)
      }
    }
    self.draws = draws
    let header = HistoryHeader(
      name: name, seed: seed, system: "rabbitmq 3.10.8",
      originUnixNanoseconds: Int64(seed) + 1, nodes: nodes, queues: queues, clients: clients)
    plan = PlanOptions().plan(describing: header, isFaulted: !isControl)
    history = History(header: header, events: [])
    plan.criteria.minimumConfirmed = draws.index(of: 6)
    plan.schedule = FaultSchedule(
      name: isControl ? "none" : "random", steps: isControl ? [] : steps())
    requireAnything()
    record(clients)
    history.events = events
    let length = history.events.last?.at ?? .zero
    plan.load = draws.chance(Ratio(1, in: 10)) ? length - .zero + .seconds(60) : .zero
  }

  private mutating func steps() -> [FaultStep] {
    let faults: [Fault] = [
      .kill(.node(NodeID(1))), .start(.node(NodeID(1))), .partition(.isolate(.node(NodeID(2)))),
      .heal(nil), .resetClients(.all), .resetClients(.node(NodeID(3))),
    ]
    return (0..<draws.index(of: 4)).map { place in
      FaultStep(
        id: FaultID(UInt32(place)), at: .zero, fault: faults[draws.index(of: faults.count)])
    }
  }

  private mutating func requireAnything() {
    for place in plan.queues.indices where draws.chance(Ratio(1, in: 2)) {
      // These runs have no storage.json.
      let all = Guarantee.allCases.filter { $0 != .diskReclaimed }.shuffled(using: &draws)
      let required = Array(all.prefix(draws.index(of: 5)))
      let claimed = Array(all.dropFirst(required.count).prefix(draws.index(of: 5)))
      plan.queues[place].requirements = Requirements(required: required, claimed: claimed)
    }
  }
}

extension RandomRun {
  private mutating func add(_ event: Event) {
    now = now + .milliseconds(draws.index(of: 3))
    events.append(TimedEvent(at: now, event))
  }

  private mutating func record(_ clients: [ClientDescription]) {
    add(.phase(.setup))
    for client in clients {
      add(
        .sessionOpened(
          SessionOpening(
            session: SessionID(client.id.rawValue), client: client.id, node: client.node)))
    }
    add(.phase(.load))
    for client in clients where client.role == .consumer {
      let operation = begin(.consume(prefetch: 5), client)
      add(.written(Written(operation: operation, session: session(client), sequence: 0)))
      add(.completed(operation, .ok(.accepted)))
    }
    let isLate = draws.chance(Ratio(1, in: 4))
    if !isLate { recordFaults() }
    for client in clients where client.role == .publisher && !isIdle {
      publish(client, to: clients[Int(client.id.rawValue) + 1])
    }
    add(.phase(.recovery))
    if isLate { recordFaults() }
    now = now + .seconds(2)
    add(.phase(.drain))
    for queue in history.header.queues where !draws.chance(Ratio(1, in: 8)) {
      let isDrained = !draws.chance(Ratio(1, in: 8))
      add(.broker(BrokerEvent(kind: isDrained ? .drained : .undrained, queue: queue.id)))
    }
    if !draws.chance(Ratio(1, in: 12)) { add(.phase(.done)) }
  }

  private func session(_ client: ClientDescription) -> SessionID { SessionID(client.id.rawValue) }

  private mutating func begin(_ action: Action, _ client: ClientDescription) -> OperationID {
    let operation = OperationID(operations)
    operations += 1
    add(
      .invoked(
        Invocation(operation: operation, client: client.id, queue: client.queue, action: action)))
    return operation
  }

  private mutating func publish(_ client: ClientDescription, to consumer: ClientDescription) {
    let wrong = draws.index(of: 8)
    var tag: UInt64 = 0
    for number in 0..<UInt32(3 + draws.index(of: 8)) {
      let message = MessageID(client: client.id, sequence: number)
      let operation = begin(.publish(message), client)
      add(
        .written(
          Written(
            operation: operation, session: session(client), sequence: UInt64(number) + 1)))
      add(
        .answered(
          ConfirmAnswer(
            session: session(client), sequence: UInt64(number) + 1, multiple: false,
            positive: true)))
      add(.completed(operation, .ok(.confirmed)))
      let isWronged = draws.chance(Ratio(1, in: 4))
      if isWronged, wrong == 0 { continue }
      deliver(message, to: consumer, &tag, isSettled: !(isWronged && wrong == 1))
      if isWronged, wrong == 2 { deliver(message, to: consumer, &tag, isSettled: true) }
    }
    if wrong == 3 {
      deliver(
        MessageID(client: client.id, sequence: 900), to: consumer, &tag, isSettled: true)
    }
  }

  private mutating func deliver(
    _ message: MessageID, to consumer: ClientDescription, _ tag: inout UInt64, isSettled: Bool
  ) {
    tag += 1
    let receipt = Receipt(
      session: session(consumer), tag: tag, message: message, redelivered: false)
    add(.delivered(Delivery(queue: consumer.queue, receipt: receipt)))
    add(
      .settled(
        Settlement(
          session: session(consumer), tag: tag, multiple: false,
          kind: isSettled ? .ack : .requeue)))
  }

  private mutating func recordFaults() {
    for step in plan.schedule.steps where !draws.chance(Ratio(1, in: 10)) {
      let stages: [FaultStage] = [.proved, .proved, .proved, .proved, .unproved, .failed, .began]
      let last = stages[draws.index(of: stages.count)]
      for stage in last == .began ? [.began] : [.began, last] {
        add(
          .fault(
            FaultEvent(
              fault: step.id, name: step.fault.name, stage: stage, nodes: [NodeID(1)],
              detail: "d")))
      }
    }
  }
}
