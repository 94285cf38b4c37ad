import AMQP
import Applications
import Configurations
import Environment
import Features
import Harness
import Operations

/// The queues, exchanges and bindings of a run. It keeps them by their `QualifiedName`.
struct Topology {
  /// A queue whose messages are followed.
  struct Queue {
    var plan: QueuePlan
    let declaration: QueueDeclaration
    let virtualHost: String
    /// From its arguments or its policies.
    let deadLetterExchange: String?
    let deadLetterKey: String?
    let declaredAt: Instant
    var boundAt = Instant.zero
    var exists = true
    var published = 0
    var confirmed = 0
    /// The messages that were acked or discarded, and when the last one was.
    var settled = 0
    var settledAt = Instant.zero
    var hasConsumer = false
    /// Those that empty it; only a rehearsal has any.
    var shovels: [MigrationSetup.Shovel] = []

    /// Whether its messages can move on to another queue.
    var forwards: Bool { deadLetterExchange != nil || !shovels.isEmpty }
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
    var passesHeadersExchange = false
    var lacksExchange = false
    /// Why it may go to other queues too.
    var doubt: String?
  }

  private struct Exchange: RoutingExchange {
    let declaration: ExchangeDeclaration
    let alternateExchange: String?
    var bindings: [RoutingBinding] = []
    var servesFollowedQueue = false
    var servesTemporaryQueue = false
  }

  /// A lasting queue. It is followed from its first use on, so that definitions can be large.
  private struct Declared {
    var queue: Queue
    var id: QueueID?
  }

  /// In bindings, these stand for any temporary queue, and any other that is not followed.
  private static let (temporary, unfollowed) = (UInt32.max, UInt32.max - 1)
  private static let types = ["direct", "fanout", "topic", "headers"]
  /// Bounds what a program that declares without end can make the proxy remember.
  private static let mostNames = 100_000

  let template: QueuePlan
  /// The most queues that are followed.
  let capacity: Int
  /// By their IDs.
  var queues: [Queue] = []
  /// Declarations and bindings that the broker may have applied, but has not answered.
  var pendingChanges = 0
  /// Grows with every change that can affect a route.
  private(set) var version = 0
  /// The headers that some binding matches.
  private(set) var matchedHeaders: Set<String> = []
  /// The durable queues that count as temporary.
  var isIgnored: @Sendable (String) -> Bool = { _ in false }
  var shovels: [QueueName: [MigrationSetup.Shovel]] = [:]
  var publishCount: Int { queues.reduce(0) { $0 + $1.published } }
  private let release: BrokerRelease?
  private let hosts: [ApplicationDefinitions.VirtualHost]
  private var policies: [String: PolicyTable] = [:]
  private var declared: [Declared] = []
  /// An index of `declared`, `temporary` or `unfollowed`.
  private var numbers: [String: UInt32] = [:]
  private var exchanges: [String: Exchange] = [:]

  /// `release` is nil for the embedded broker.
  init(
    template: QueuePlan, capacity: Int, release: BrokerRelease?,
    hosts: [ApplicationDefinitions.VirtualHost] = ApplicationDefinitions().virtualHosts
  ) {
    self.template = template
    self.capacity = capacity
    self.release = release
    self.hosts = hosts
    for host in hosts {
      policies[host.name] = PolicyTable(
        host.policies(with: template, \.description), release: release)
      for name in Self.types + ["match"] {
        let type = name == "match" ? "headers" : name
        declare(
          ExchangeDeclaration(exchange: "amq." + name, type: type, durable: true), in: host.name)
      }
    }
  }

  static func isBuiltIn(exchangeType: String) -> Bool { types.contains(exchangeType) }

  /// Nil unless the queue is already followed.
  func id(of name: String, in host: String) -> QueueID? {
    numbers[QualifiedName.of(name, in: host)].flatMap {
      $0 < Self.unfollowed ? declared[Int($0)].id : nil
    }
  }

  /// Nil if the queue cannot be followed.
  mutating func follow(_ name: String, in host: String) -> QueueID? {
    numbers[QualifiedName.of(name, in: host)].flatMap { follow(number: $0) }
  }

  private mutating func follow(number: UInt32) -> QueueID? {
    guard number < Self.unfollowed else { return nil }
    let index = Int(number)
    if declared[index].id == nil, queues.count < capacity {
      declared[index].id = QueueID(UInt32(queues.count))
      declared[index].queue.plan.id = QueueID(UInt32(queues.count))
      queues.append(declared[index].queue)
    }
    return declared[index].id
  }

  private mutating func update(_ number: UInt32, _ change: (inout Queue) -> Void) {
    guard number < Self.unfollowed else { return }
    if let id = declared[Int(number)].id {
      change(&queues[Int(id.rawValue)])
    } else {
      change(&declared[Int(number)].queue)
    }
  }

  /// The declaration as a quorum queue; nil if it passes unchanged.
  func rewritten(_ declaration: QueueDeclaration, in host: String) -> QueueDeclaration? {
    let isDefault =
      declaration.arguments["x-queue-type"] == nil
      && hosts.contains { $0.name == host && $0.defaultsToQuorum }
    guard template.kind == .quorum || isDefault, declaration.durable, !declaration.passive,
      !declaration.isTemporary, declaration.type == "classic"
    else { return nil }
    var quorum = declaration
    quorum.arguments["x-queue-type"] = "quorum"
    if template.groupSize > 0 {
      quorum.arguments["x-quorum-initial-group-size"] = .int32(Int32(template.groupSize))
    }
    return quorum
  }

  mutating func declare(_ declaration: QueueDeclaration, in host: String, at now: Instant) {
    version += 1
    let name = QualifiedName.of(declaration.queue, in: host)
    if let number = numbers[name], number < Self.unfollowed {
      return update(number) { $0.exists = true }
    }
    guard !declaration.queue.isEmpty, numbers.count < Self.mostNames else { return }
    if isIgnored(declaration.queue) { return numbers[name] = Self.temporary }
    guard !declaration.isTemporary, declaration.type != "stream" else {
      let isLasting = declaration.durable && !declaration.exclusive
      numbers[name] = declaration.isTemporary && !isLasting ? Self.temporary : Self.unfollowed
      return
    }
    var plan = template
    plan.name = name
    plan.kind =
      declaration.type == "quorum" ? .quorum : template.kind == .quorum ? .plain : template.kind
    var arguments = QueueSettings()
    for entry in declaration.arguments.entries {
      arguments[entry.name] =
        entry.value.integer.map { .integer($0) } ?? entry.value.text.map { .string($0) }
    }
    let settings =
      policies[host]?.settings(
        ofQueue: declaration.queue, isQuorum: plan.kind == .quorum, arguments: arguments) ?? [:]
    for key in [
      "message-ttl", "max-length", "max-length-bytes", "overflow", "delivery-limit", "expires",
    ] {
      plan.options.arguments["x-" + key] = settings[key]
    }
    if plan.kind == .quorum {
      if settings["delivery-limit"] == nil {
        plan.options.deliveryLimit = release?.defaultDeliveryLimit ?? 0
      }
      plan.options.deadLettersSurely =
        settings["dead-letter-strategy"] == .string("at-least-once")
        && settings["overflow"] == .string("reject-publish")
        && settings["dead-letter-exchange"] != nil
    }
    numbers[name] = UInt32(declared.count)
    declared.append(
      Declared(
        queue: Queue(
          plan: plan, declaration: declaration, virtualHost: host,
          deadLetterExchange: settings["dead-letter-exchange"]?.string,
          deadLetterKey: settings["dead-letter-routing-key"]?.string, declaredAt: now,
          shovels: shovels[QueueName(vhost: host, name: declaration.queue)] ?? [])))
  }

  func knows(exchange: String, in host: String) -> Bool {
    exchanges[QualifiedName.of(exchange, in: host)] != nil
  }

  mutating func declare(_ declaration: ExchangeDeclaration, in host: String) {
    version += 1
    let name = QualifiedName.of(declaration.exchange, in: host)
    guard exchanges[name] == nil, exchanges.count < Self.mostNames else { return }
    exchanges[name] = Exchange(
      declaration: declaration,
      alternateExchange: declaration.arguments["alternate-exchange"]?.text
        ?? policies[host]?.alternateExchange(of: declaration.exchange))
  }

  func target(_ queue: String, in host: String) -> BindingTarget {
    .queue(numbers[QualifiedName.of(queue, in: host)] ?? Self.temporary)
  }

  mutating func bind(_ binding: RoutingBinding, to source: String, in host: String, at now: Instant)
  {
    version += 1
    let name = QualifiedName.of(source, in: host)
    guard var exchange = exchanges.removeValue(forKey: name) else { return }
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
      if exchange.declaration.type == "headers" { matchedHeaders.formUnion(binding.matchedHeaders) }
      if case .queue(let number) = binding.target { update(number) { $0.boundAt = now } }
    }
    exchanges[name] = exchange
  }

  /// Temporary queues share their bindings, so those stay.
  mutating func unbind(_ binding: RoutingBinding, from source: String, in host: String) {
    version += 1
    if binding.target != .queue(Self.temporary) {
      exchanges[QualifiedName.of(source, in: host)]?.bindings.removeAll { $0 == binding }
    }
  }

  mutating func delete(_ target: BindingTarget, in host: String) {
    version += 1
    switch target {
    case .queue(let number) where number < Self.unfollowed: update(number) { $0.exists = false }
    case .queue: return
    case .exchange(let name): exchanges[QualifiedName.of(name, in: host)] = nil
    }
    for (name, exchange) in exchanges
    where name == QualifiedName.of(exchange.declaration.exchange, in: host) {
      exchanges[name]?.bindings.removeAll { $0.target == target }
    }
  }

  /// The queues that it finds are followed from then on.
  mutating func route(key: String, headers: FieldTable?, through name: String, in host: String)
    -> Route
  {
    var route = Route(isExpected: name.isEmpty)
    var servesTemporaryQueue = false
    let found = Exchange.route(key: key, headers: headers, through: name) { name in
      guard let exchange = exchanges[QualifiedName.of(name, in: host)] else { return nil }
      let type = exchange.declaration.type
      guard Self.types.contains(type) else {
        route.doubt = "Stoat cannot route through the exchange type \(type)"
        return nil
      }
      if !exchange.declaration.durable { route.passesTransientExchange = true }
      if type == "fanout" || type == "topic" { route.isBroadcast = true }
      if type == "headers" { route.passesHeadersExchange = true }
      if exchange.servesFollowedQueue { route.isExpected = true }
      if exchange.servesTemporaryQueue { servesTemporaryQueue = true }
      return exchange
    } queue: {
      numbers[QualifiedName.of($0, in: host)] ?? ($0.hasBytePrefix("amq.") ? Self.temporary : nil)
    }
    if found == nil { (route.isExpected, route.lacksExchange) = (true, true) }
    route.isTemporary = servesTemporaryQueue && !route.isExpected
    for number in found ?? [] {
      if number == Self.temporary {
        route.isTemporary = true
      } else if let id = follow(number: number) {
        if queues[Int(id.rawValue)].exists { route.queues.append(id) }
      } else {
        route.doubt =
          "Stoat follows no streams or auto-delete queues, and at most \(capacity) queues"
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

  /// Where a shovel or dead-lettering moves a message, and its key there; nil if nowhere.
  mutating func forward(from id: QueueID, key own: String, headers: FieldTable?)
    -> (route: Route, key: String)?
  {
    let (queue, shovel) = (self[id], self[id].shovels.first)
    guard let exchange = shovel?.exchange ?? queue.deadLetterExchange else { return nil }
    let key = queue.forwardedKey(own)
    var route = route(
      key: key, headers: headers, through: exchange, in: shovel?.vhost ?? queue.virtualHost)
    if queue.shovels.count > 1 { route.doubt = "several shovels compete for it" }
    if route.passesHeadersExchange, matchedHeaders.contains(where: { $0.hasBytePrefix("x-") }) {
      route.doubt = "a binding matches headers that the broker may add"
    }
    return (route, key)
  }
}

extension Topology.Queue {
  func forwardedKey(_ own: String) -> String { (shovels.first.map(\.key) ?? deadLetterKey) ?? own }
}

extension RoutingBinding {
  fileprivate var matchedHeaders: [String] {
    let includesX = arguments["x-match"]?.text?.hasSuffix("-with-x") == true
    return arguments.entries.map(\.name).filter {
      $0 != "x-match" && (includesX || !$0.hasBytePrefix("x-"))
    }
  }
}

extension QueueDeclaration {
  fileprivate var isTemporary: Bool {
    exclusive || autoDelete || queue.isEmpty || (!durable && arguments["x-expires"] != nil)
  }

  var type: String { arguments["x-queue-type"]?.text ?? "classic" }
}
