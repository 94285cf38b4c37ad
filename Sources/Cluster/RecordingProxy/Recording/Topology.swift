import AMQP
import Environment
import Harness
import Operations

/// The queues, exchanges and bindings that the programs have declared.
struct Topology {
  /// A queue whose messages are followed.
  struct Queue {
    var plan: QueuePlan
    let declaration: QueueDeclaration
    var exists = true
    var published = 0
    var confirmed = 0
  }

  /// Where a publish goes.
  struct Route {
    var queues: [QueueID] = []
    var passesTransientExchange = false
    /// Whether it goes to a temporary queue, or would if one were bound.
    var isTemporary = false
    /// Whether an exchange on its way has ever led to a followed queue.
    var isExpected = false
    /// Whether it passes a fanout or topic exchange, whose subscribers may come and go.
    var isBroadcast = false
    /// Why it may go to other queues too.
    var doubt: String?
  }

  private struct Exchange: RoutingExchange {
    let declaration: ExchangeDeclaration
    var bindings: [RoutingBinding] = []
    var servesFollowedQueue = false
    var servesTemporaryQueue = false

    var alternateExchange: String? { declaration.arguments["alternate-exchange"]?.text }
  }

  /// In bindings, these stand for any temporary queue, and any other that is not followed.
  private static let (temporary, unfollowed) = (UInt32.max, UInt32.max - 1)
  private static let types = ["direct", "fanout", "topic", "headers"]
  /// Bounds what a program that declares without end can make the proxy remember.
  private static let mostNames = 10_000

  let template: QueuePlan
  /// The most queues that are followed.
  let capacity: Int
  private let defaultDeliveryLimit: Int
  var queues: [Queue] = []
  /// Declarations and bindings that the broker may have applied, but has not answered.
  var pendingChanges = 0
  private var numbers: [String: UInt32] = [:]
  private var exchanges: [String: Exchange] = [:]

  init(template: QueuePlan, capacity: Int, defaultDeliveryLimit: Int) {
    (self.template, self.capacity, self.defaultDeliveryLimit) = (
      template, capacity, defaultDeliveryLimit
    )
    for name in Self.types + ["match"] {
      declare(
        ExchangeDeclaration(
          exchange: "amq." + name, type: name == "match" ? "headers" : name, durable: true))
    }
  }

  func id(of name: String) -> QueueID? {
    numbers[name].flatMap { $0 < Self.unfollowed ? QueueID($0) : nil }
  }

  /// The declaration as a quorum queue; nil if it passes unchanged.
  func rewritten(_ declaration: QueueDeclaration) -> QueueDeclaration? {
    guard template.kind == .quorum, declaration.durable, !declaration.passive,
      !declaration.isTemporary, declaration.type == "classic"
    else { return nil }
    var quorum = declaration
    quorum.arguments["x-queue-type"] = "quorum"
    if template.groupSize > 0 {
      quorum.arguments["x-quorum-initial-group-size"] = .int32(Int32(template.groupSize))
    }
    return quorum
  }

  mutating func declare(_ declaration: QueueDeclaration) {
    let name = declaration.queue
    if let id = id(of: name) { return queues[Int(id.rawValue)].exists = true }
    guard !declaration.isTemporary, declaration.type != "stream", queues.count < capacity else {
      if !name.isEmpty, numbers.count < Self.mostNames {
        let isLasting = declaration.durable && !declaration.exclusive
        numbers[name] = declaration.isTemporary && !isLasting ? Self.temporary : Self.unfollowed
      }
      return
    }
    var plan = template
    (plan.id, plan.name) = (QueueID(UInt32(queues.count)), name)
    plan.kind =
      declaration.type == "quorum" ? .quorum : template.kind == .quorum ? .plain : template.kind
    if plan.kind == .quorum, template.policy["delivery-limit"] == nil {
      plan.options.deliveryLimit = defaultDeliveryLimit
    }
    for key in [
      "x-message-ttl", "x-max-length", "x-max-length-bytes", "x-overflow", "x-delivery-limit",
      "x-expires",
    ] {
      let value = declaration.arguments[key]
      plan.options.arguments[key] =
        value?.integer.map { .integer($0) } ?? value?.text.map { .string($0) }
    }
    numbers[name] = plan.id.rawValue
    queues.append(Queue(plan: plan, declaration: declaration))
  }

  mutating func declare(_ declaration: ExchangeDeclaration) {
    if exchanges[declaration.exchange] == nil, exchanges.count < Self.mostNames {
      exchanges[declaration.exchange] = Exchange(declaration: declaration)
    }
  }

  func target(_ queue: String) -> BindingTarget { .queue(numbers[queue] ?? Self.temporary) }

  mutating func bind(_ binding: RoutingBinding, to source: String) {
    guard var exchange = exchanges.removeValue(forKey: source) else { return }
    let isTemporary = binding.target == .queue(Self.temporary)
    if isTemporary {
      exchange.servesTemporaryQueue = true
    } else {
      exchange.servesFollowedQueue = true
    }
    if !isTemporary || exchange.bindings.count < Self.mostNames,
      !exchange.bindings.contains(binding)
    {
      exchange.bindings.append(binding)
    }
    exchanges[source] = exchange
  }

  /// Temporary queues share their bindings, so those stay.
  mutating func unbind(_ binding: RoutingBinding, from source: String) {
    if binding.target != .queue(Self.temporary) {
      exchanges[source]?.bindings.removeAll { $0 == binding }
    }
  }

  mutating func delete(_ target: BindingTarget) {
    switch target {
    case .queue(let number) where number < Self.unfollowed: queues[Int(number)].exists = false
    case .queue: return
    case .exchange(let name): exchanges[name] = nil
    }
    for name in Array(exchanges.keys) {
      exchanges[name]?.bindings.removeAll { $0.target == target }
    }
  }

  func route(key: String, headers: FieldTable?, through name: String) -> Route {
    var route = Route(isExpected: name.isEmpty)
    var servesTemporaryQueue = false
    let found = Exchange.route(key: key, headers: headers, through: name) { name in
      guard let exchange = exchanges[name] else { return nil }
      guard Self.types.contains(exchange.declaration.type) else {
        route.doubt = "Stoat cannot route through the exchange type \(exchange.declaration.type)"
        return nil
      }
      if !exchange.declaration.durable { route.passesTransientExchange = true }
      if ["fanout", "topic"].contains(exchange.declaration.type) { route.isBroadcast = true }
      if exchange.servesFollowedQueue { route.isExpected = true }
      if exchange.servesTemporaryQueue { servesTemporaryQueue = true }
      return exchange
    } queue: {
      numbers[$0] ?? ($0.hasBytePrefix("amq.") ? Self.temporary : nil)
    }
    if found == nil { route.isExpected = true }
    route.isTemporary = servesTemporaryQueue && !route.isExpected
    for number in found ?? [] {
      if number == Self.unfollowed {
        route.doubt =
          "Stoat follows no streams or auto-delete queues, and at most \(capacity) queues"
      } else if number == Self.temporary {
        route.isTemporary = true
      } else if queues[Int(number)].exists {
        route.queues.append(QueueID(number))
      }
    }
    guard route.queues.isEmpty, !route.isTemporary, route.isExpected, route.doubt == nil else {
      return route
    }
    if pendingChanges > 0 { route.doubt = "a declaration or binding was in flight" }
    if max(numbers.count, exchanges.count) >= Self.mostNames {
      route.doubt = "there are too many names to follow"
    }
    return route
  }
}

extension QueueDeclaration {
  fileprivate var isTemporary: Bool {
    exclusive || autoDelete || queue.isEmpty || (!durable && arguments["x-expires"] != nil)
  }

  fileprivate var type: String { arguments["x-queue-type"]?.text ?? "classic" }
}
