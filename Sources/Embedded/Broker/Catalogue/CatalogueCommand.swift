import AMQP
import AMQPServer
import Raft

/// A change of the catalogue. A node that gets no answer submits it again; `AppliedChanges` filters
/// the duplicates.
enum CatalogueCommand: Hashable, Sendable {
  /// The cluster begins.
  case found([Catalogue.Node], [Catalogue.User])
  /// A node is there with another disk than before.
  case admit(name: String, replica: UInt64)
  /// Removes the non-durable queues of a node. Only in logs of the first format.
  case ended(node: UInt32)
  /// A client wants a queue, on these nodes if it is not there yet.
  case declareQueue(QueueDeclaration, nodes: [UInt32], owner: SessionID?)
  /// The client that wanted a queue by this change was told that there is none.
  case withdrawQueue(change: UInt64)
  /// Only in logs of the first format.
  case deleteQueue(String)
  /// Removes queues by id, so that a late command cannot hit a newer queue of the same name.
  case removeQueues([UInt32])
  /// A connection has ended, and its exclusive queues with it.
  case leave(SessionID)
  case declareExchange(ExchangeDeclaration)
  case deleteExchange(String, ifUnused: Bool)
  case bindQueue(QueueBinding)
  case unbindQueue(QueueBinding)
  case bindExchange(ExchangeBinding)
  case unbindExchange(ExchangeBinding)
  case setPolicy(Policy)
  case clearPolicy(String)
  /// Adds or removes a node's member of these quorum queues.
  case setMember(node: UInt32, queues: [UInt32], isMember: Bool)
  /// Removes a node from all groups. `admit` brings it back into the cluster.
  case forgetNode(UInt32)

  /// Whether a duplicate is harmless in a log that holds only such commands.
  var isRepeatable: Bool {
    switch self {
    case .found, .admit, .declareQueue: true
    default: false
    }
  }
}

/// What a change came to.
enum CatalogueAnswer: Hashable, Sendable {
  case done
  case queue(UInt32)
  case refused(Refusal)
}

extension Catalogue {
  /// Applies an entry of the log. A duplicate changes nothing and has the result of the original.
  mutating func apply(_ entry: CatalogueEntry) -> CatalogueAnswer {
    if let earlier = appliedChanges.result(of: entry.id) { return earlier }
    var answer = CatalogueAnswer.done
    do throws(Refusal) {
      answer = try perform(entry.command, entry.id)
    } catch {
      answer = .refused(error)
    }
    appliedChanges.record(entry, answer)
    return answer
  }

  private mutating func perform(
    _ command: CatalogueCommand, _ change: UInt64
  ) throws(Refusal) -> CatalogueAnswer {
    switch command {
    case .found(let nodes, let users):
      guard self.nodes.isEmpty else { break }
      (self.nodes, self.users) = (nodes, users)
      exchanges = Self.standardExchanges
      reassignPolicies()
    case .admit(let name, let replica):
      if let place = nodes.firstIndex(where: { $0.name == name }) {
        nodes[place].replica = replica
      } else {
        nodes.append(Node(name: name, replica: replica))
      }
    case .ended(let node):
      for queue in queues where !queue.declaration.durable && queue.nodes == [node] {
        remove(queue)
      }
    case .declareQueue(let declaration, let nodes, let owner):
      return .queue(try declare(declaration, nodes, owner, change))
    case .withdrawQueue(let change):
      for queue in queues where queue.maker == change { remove(queue) }
    case .deleteQueue(let name): if let queue = queue(named: name) { remove(queue) }
    case .removeQueues(let ids): for id in ids { if let queue = queue(id) { remove(queue) } }
    case .leave(let owner): for queue in queues where queue.owner == owner { remove(queue) }
    case .declareExchange(let declaration):
      if let exchange = exchange(declaration.exchange) {
        try exchange.check(declaration)
      } else {
        let policy = policies.policy(forExchange: declaration.exchange)
        put(Exchange(declaration: declaration, policy: policy))
      }
    case .deleteExchange(let name, let ifUnused):
      if ifUnused, exchange(name)?.bindings.isEmpty == false {
        throw .inUse(.exchange(name, in: "/"))
      }
      exchanges.removeAll { $0.name == name }
      removeBindings(to: .exchange(name))
    case .bindQueue(let binding): try put(try self.binding(binding), to: binding.exchange)
    case .unbindQueue(let binding):
      // What is not there has been taken away.
      guard let old = try? self.binding(binding) else { break }
      remove(old, from: binding.exchange)
    case .bindExchange(let binding):
      guard exchange(binding.destination) != nil else {
        throw .missing(.exchange(binding.destination, in: "/"))
      }
      try put(Binding(binding), to: binding.source)
    case .unbindExchange(let binding): remove(Binding(binding), from: binding.source)
    case .setPolicy(let policy):
      policies.set(policy)
      reassignPolicies()
    case .clearPolicy(let name):
      policies.clear(name)
      reassignPolicies()
    case .setMember(let node, let ids, let isMember): setMember(node, of: ids, isMember: isMember)
    case .forgetNode(let node): forget(node)
    }
    return .done
  }

  private mutating func declare(
    _ declaration: QueueDeclaration, _ nodes: [UInt32], _ owner: SessionID?, _ change: UInt64
  ) throws(Refusal) -> UInt32 {
    if let queue = queue(named: declaration.queue) {
      try queue.check(declaration, by: owner)
      if queue.maker != change { keep(queue.id) }
      return queue.id
    }
    var queue = Queue(
      id: lastQueue + 1, declaration: declaration, nodes: nodes, founders: [], owner: owner,
      maker: change)
    if queue.type == .quorum { queue.founders = members(on: nodes).map(\.number) }
    add(queue)
    return queue.id
  }

  private func binding(_ binding: QueueBinding) throws(Refusal) -> Binding {
    guard let queue = queue(named: binding.queue) else {
      throw .missing(.queue(binding.queue, in: "/"))
    }
    return Binding(
      key: binding.routingKey, arguments: binding.arguments, target: .queue(queue.id))
  }

  private mutating func put(_ binding: Binding, to name: String) throws(Refusal) {
    guard var exchange = exchange(name) else { throw .missing(.exchange(name, in: "/")) }
    guard !exchange.bindings.contains(binding) else { return }
    exchange.bindings.append(binding)
    put(exchange)
  }

  private static var standardExchanges: [Exchange] {
    let types = [
      ("amq.direct", "direct"), ("amq.fanout", "fanout"), ("amq.headers", "headers"),
      ("amq.match", "headers"), ("amq.topic", "topic"),
    ]
    return types.map { name, type in
      Exchange(declaration: ExchangeDeclaration(exchange: name, type: type, durable: true))
    }
  }
}

extension Catalogue.Binding {
  fileprivate init(_ binding: ExchangeBinding) {
    self.init(
      key: binding.routingKey, arguments: binding.arguments,
      target: .exchange(binding.destination))
  }
}
