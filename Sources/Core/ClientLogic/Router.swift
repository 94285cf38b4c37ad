import Environment
import Harness
import Operations

/// Runs a `RouterPlan`.
///
/// On every new channel it declares its queue again, as client libraries do, and binds it again if
/// it is transient. It consumes a transient queue all the time, and a durable one only after the
/// drain, so that no requeue can hide a message.
struct Router: SideClient, Sendable {
  typealias Action = QueueChurner.Action

  private enum Request: Equatable, Sendable {
    case exchange(String), deleteRelay, deleteQueue, declare, subscribe
    case set(Int, isBound: Bool)
    case publish(route: Int), fence
  }

  private enum Stage: Sendable {
    /// It removes what an earlier run left on a reused cluster.
    case clearing
    case working, auditing, deleting, done
  }

  private static let fenceInterval = Duration.seconds(2)
  private static let retryPause = Duration.milliseconds(50)

  var description: ClientDescription
  private let plan: RouterPlan
  private let number: Int
  private let queue: String
  private var stage = Stage.clearing
  private var phase = Phase.setup
  private var isOpen = false
  /// False until the exchanges are declared, and after the broker has refused anything else.
  private var hasExchanges = false
  private var wanted: [Bool] = []
  /// A binding that is never removed, so that one always lasts through the faults.
  private let kept: Int
  /// The bindings whose last change the broker has not acknowledged.
  private var unsettled: [Int] = []
  /// Requests that run one at a time. The first stays until it is answered.
  private var script: [Request] = []
  private var isWaiting = false
  private var outstanding: [OperationID: Request] = [:]
  private var operations: UInt32 = 0
  /// The fences of the audit, any of which ends it.
  private var lastFences: [UInt32] = []
  private var due = (
    script: Instant.zero, change: Instant?.none, publish: Instant.zero, fence: Instant.zero
  )
  /// When it publishes on every route after the faults.
  private var sweep: Instant?
  private var changes: SeededGenerator
  private var routes: SeededGenerator

  init(_ plan: RouterPlan, index: Int) {
    self.plan = plan
    number = index
    queue = plan.template.description.churnedName(node: plan.node, number: index)
    description = ClientDescription(
      id: ClientID(QueueChurner.firstClient + UInt32(index)), role: .publisher, node: plan.node,
      queue: plan.template.id)
    changes = SeededGenerator(seed: plan.seed, stream: 0x726F_7574, index: 0)
    routes = SeededGenerator(seed: plan.seed, stream: 0x726F_7574, index: 1)
    kept = 3 + routes.index(of: 9)
    wanted = RoutingTable.bindings.indices.map {
      $0 == RoutingTable.relay || $0 == kept || changes.draw(below: 3) == 0
    }
    unsettled = wanted.indices.filter { wanted[$0] }
  }

  var failoverNodes: [NodeID] { plan.failoverNodes }
  var isPreparing: Bool { phase == .setup && (!isOpen || !script.isEmpty) }
  var unaudited: Int { stage == .done ? 0 : 1 }
  private var isDurable: Bool { plan.lifetime == .durable }
  private var sendsFences: Bool { stage == .auditing || (!isDurable && phase == .load) }

  var nextWake: Instant? {
    guard isOpen, !isWaiting, stage != .done, phase != .done else { return nil }
    guard script.isEmpty else { return due.script }
    var next = sendsFences ? due.fence : sweep
    if phase == .load {
      let change = due.change ?? .zero
      next = min(next ?? change, change, plan.publishInterval == nil ? change : due.publish)
    }
    return next
  }

  mutating func observe(_ event: Event, at now: Instant) {
    if case .phase(let next) = event { phase = next }
    if event == .phase(.drain), plan.publishInterval != nil {
      sweep = plan.settlingTime.map { now + $0 }
    }
    guard case .broker(let broker) = event, broker.queue == plan.template.id, stage == .working,
      broker.kind == .drained || broker.kind == .undrained
    else { return }
    (stage, due.fence, sweep) = (.auditing, .zero, nil)
    if isDurable { script.append(.subscribe) }
  }

  mutating func advance(at now: Instant) -> [Action] {
    guard let wake = nextWake, wake <= now else { return [] }
    var actions: [Action] = []
    if script.isEmpty, sendsFences, due.fence <= now {
      due.fence = now + Self.fenceInterval
      if stage == .auditing { lastFences.append(operations) }
      actions += invoke(.fence)
    }
    if script.isEmpty, sweep != nil {
      sweep = nil
      for route in RoutingTable.routes.indices { actions += invoke(.publish(route: route)) }
    }
    if script.isEmpty, phase == .load {
      if let interval = plan.publishInterval, due.publish <= now {
        due.publish = now + interval
        actions += invoke(.publish(route: routes.index(of: RoutingTable.routes.count)))
      }
      if due.change ?? now <= now {
        if due.change != nil { toggle(changes.index(of: wanted.count)) }
        due.change = now + plan.bindInterval
      }
    }
    guard let request = script.first else { return actions }
    isWaiting = true
    return actions + invoke(request)
  }

  private mutating func toggle(_ binding: Int) {
    if binding == kept { return }
    wanted[binding].toggle()
    unsettled.append(binding)
    script.append(.set(binding, isBound: wanted[binding]))
  }

  mutating func receive(_ event: SessionEvent, at now: Instant) -> [Action] {
    switch event {
    case .opened: (isOpen, isWaiting, script) = (true, false, recovery)
    case .lost:
      isOpen = false
      return [record(RoutingOperation(.close), .ok)]
    case .consumerCancelled where stage == .working || stage == .auditing:
      return [record(RoutingOperation(.close), .ok), .submit(.closeChannel)]
    case .delivered(let incarnation, let receipt):
      if receipt.message.client == description.id { endAudit(byFence: receipt.message.sequence) }
      return [
        record(RoutingOperation(.receive), .ok, receipt.defects.isEmpty ? receipt.message : nil),
        .submit(.settle(incarnation: incarnation, tag: receipt.tag, multiple: false, kind: .ack)),
      ]
    case .completed(let operation, let outcome):
      guard let request = outstanding.removeValue(forKey: operation) else { break }
      if outcome == .failed(.returned) { endAudit(byFence: operation.rawValue) }
      if request == .declare {
        hasExchanges = true
      } else if case .indefinite(.channelClosed, _) = outcome {
        hasExchanges = false
      }
      if request == script.first { finish(request, isAccepted: outcome == .accepted, at: now) }
      return record(request, operation, ChurnOperation.Stage(outcome))
    default: break
    }
    return []
  }

  /// The requests with which a channel begins.
  private var recovery: [Request] {
    var requests: [Request] =
      stage == .working || stage == .auditing ? [] : [.deleteQueue, .deleteRelay]
    if stage == .deleting { return requests }
    if !hasExchanges { requests += (RoutingTable.exchanges + ["relay"]).map(Request.exchange) }
    requests.append(.declare)
    if !isDurable || stage == .auditing { requests.append(.subscribe) }
    let repeated = wanted.indices.filter { unsettled.contains($0) || (!isDurable && wanted[$0]) }
    return requests + repeated.map { .set($0, isBound: wanted[$0]) }
  }

  private mutating func endAudit(byFence sequence: UInt32) {
    guard stage == .auditing, lastFences.contains(sequence) else { return }
    stage = .deleting
    script += recovery
  }

  private mutating func finish(_ request: Request, isAccepted: Bool, at now: Instant) {
    isWaiting = false
    guard isAccepted else { return due.script = now + Self.retryPause }
    script.removeFirst()
    if case .set(let binding, _) = request { unsettled.removeAll { $0 == binding } }
    if request == .deleteRelay { stage = stage == .clearing ? .working : .done }
  }

  private mutating func invoke(_ request: Request) -> [Action] {
    let operation = OperationID(operations)
    operations += 1
    outstanding[operation] = request
    return record(request, operation, .invoke) + [.submit(command(request, operation))]
  }

  private func exchange(_ type: String) -> String {
    "\(type == "relay" ? queue : plan.template.name).\(type)"
  }

  private func command(_ request: Request, _ id: OperationID) -> SessionCommand {
    let message = MessageID(client: description.id, sequence: id.rawValue)
    switch request {
    case .exchange(let type):
      return .route(id, .declareExchange(exchange(type), type: type == "relay" ? "fanout" : type))
    case .deleteRelay: return .route(id, .deleteExchange(exchange("relay")))
    case .deleteQueue: return .delete(id, queue: queue)
    case .declare:
      guard isDurable else { return .route(id, .declareTransient(queue, plan.lifetime)) }
      var declared = plan.template
      declared.name = queue
      return .declare(id, queue: declared, deadLetters: nil)
    case .subscribe:
      var subscription = Subscription(queue: queue, tag: "stoat", prefetch: 1_000)
      if isDurable, plan.template.kind.isLog { subscription.offset = 0 }
      return .subscribe(id, subscription)
    case .set(let index, let isBound):
      let binding = RoutingTable.bindings[index]
      let (source, destination) = (
        exchange(binding.pattern.exchange), binding.isToRelay ? exchange("relay") : queue
      )
      return .route(id, .set(binding, isBound: isBound, source: source, destination: destination))
    case .publish(let index):
      let route = RoutingTable.routes[index]
      return .route(id, .publish(message, route, exchange: exchange(route.exchange)))
    case .fence:
      return .publish(id, queue: queue, message: message, bytes: MessageBody.minimumBytes)
    }
  }

  private func record(_ request: Request, _ id: OperationID, _ stage: ChurnOperation.Stage)
    -> [Action]
  {
    let message = MessageID(client: description.id, sequence: id.rawValue)
    return switch request {
    case .declare where isDurable: [record(RoutingOperation(.declare), stage)]
    case .exchange, .declare, .deleteRelay, .deleteQueue: []
    case .subscribe: [record(RoutingOperation(.subscribe), stage)]
    case .set(let index, let isBound):
      [record(RoutingOperation(isBound ? .bind : .unbind, subject: index), stage)]
    case .publish(let route): [record(RoutingOperation(.publish, subject: route), stage, message)]
    case .fence: [record(RoutingOperation(.fence), stage, message)]
    }
  }

  private func record(
    _ routing: RoutingOperation, _ stage: ChurnOperation.Stage, _ message: MessageID? = nil
  ) -> Action {
    var operation = ChurnOperation(
      number: number, function: .probe, stage: stage, message: message.map { Int($0.sequence) })
    operation.publisher = message.map { $0.client.rawValue &- QueueChurner.firstClient }
    operation.routing = routing
    return .record(
      .broker(
        BrokerEvent(
          kind: .queueOperation, node: description.node, queue: plan.template.id, detail: "",
          evidence: .churn(operation))))
  }
}
