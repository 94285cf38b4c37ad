import AMQP
import AMQPServer

/// The version of the snapshots that end with active policies. Others are written as version 2.
private let activePoliciesVersion: UInt8 = 3

/// Declarations and bindings are written as the methods of AMQP that ask for them.
extension WireWriter {
  private mutating func method(_ method: Method) {
    let start = count
    do throws(WireError) {
      short(method.classID)
      short(method.methodID)
      try method.encodeArguments(into: &self)
    } catch {
      // They came in over the wire and can be put there again; a reader sees that this one is none.
      truncate(to: start)
      longLong(0)
    }
  }

  mutating func catalogueNode(_ node: Catalogue.Node) {
    text(node.name)
    longLong(node.replica)
  }

  mutating func user(_ user: Catalogue.User) {
    text(user.name)
    longString(user.password)
  }

  /// An inactive policy has the layout of the versions that did not apply policies.
  private mutating func policy(_ policy: Policy) {
    text(policy.name)
    text(policy.pattern)
    long(UInt32(bitPattern: policy.priority))
    text(policy.definition)
    if policy.isActive { text(policy.applyTo.rawValue) }
  }

  private mutating func owner(_ owner: SessionID?) {
    session(owner ?? .none)
  }

  mutating func catalogueCommand(_ command: CatalogueCommand) {
    switch command {
    case .found(let nodes, let users):
      octet(0)
      list(nodes) { $0.catalogueNode($1) }
      list(users) { $0.user($1) }
    case .admit(let name, let replica):
      octet(1)
      text(name)
      longLong(replica)
    case .ended(let node):
      octet(2)
      long(node)
    case .declareQueue(let declaration, let nodes, let owner):
      octet(3)
      list(nodes) { $0.long($1) }
      self.owner(owner)
      method(.queue(.declare(declaration)))
    case .leave(let connection):
      octet(4)
      session(connection)
    case .withdrawQueue(let change):
      octet(6)
      longLong(change)
    case .setPolicy(let policy):
      octet(policy.isActive ? 11 : 7)
      self.policy(policy)
    case .clearPolicy(let name):
      octet(8)
      text(name)
    case .removeQueues(let ids):
      octet(10)
      list(ids) { $0.long($1) }
    case .setMember(let node, let ids, let isMember):
      octet(12)
      long(node)
      list(ids) { $0.long($1) }
      flag(isMember)
    case .forgetNode(let node):
      octet(13)
      long(node)
    case .deleteQueue(let name): change(.queue(.delete(queue: name)))
    case .declareExchange(let declaration): change(.exchange(.declare(declaration)))
    case .deleteExchange(let name, let ifUnused):
      change(.exchange(.delete(exchange: name, ifUnused: ifUnused)))
    case .bindQueue(let binding): change(.queue(.bind(binding)))
    case .unbindQueue(let binding): change(.queue(.unbind(binding)))
    case .bindExchange(let binding): change(.exchange(.bind(binding)))
    case .unbindExchange(let binding): change(.exchange(.unbind(binding)))
    }
  }

  /// Writes a command as the AMQP method that requests it.
  private mutating func change(_ request: Method) {
    octet(5)
    method(request)
  }

  /// All of a catalogue.
  mutating func catalogue(_ catalogue: Catalogue) {
    list(catalogue.nodes) { $0.catalogueNode($1) }
    list(catalogue.users) { $0.user($1) }
    long(catalogue.lastQueue)
    list(catalogue.queues) { writer, queue in
      writer.long(queue.id)
      writer.list(queue.nodes) { $0.long($1) }
      writer.list(queue.founders) { $0.longLong($1) }
      writer.owner(queue.owner)
      writer.longLong(queue.maker)
      writer.method(.queue(.declare(queue.declaration)))
    }
    list(catalogue.exchanges) { writer, exchange in
      writer.method(.exchange(.declare(exchange.declaration)))
      writer.list(exchange.bindings) { writer, binding in
        let (queue, name) =
          switch binding.target {
          case .queue(let id): (id, "")
          case .exchange(let name): (0, name)
          }
        writer.long(queue)
        let method = QueueBinding(
          queue: "", exchange: name, routingKey: binding.key, arguments: binding.arguments)
        writer.method(.queue(.bind(method)))
      }
    }
    let inactive = catalogue.policies.all.filter { !$0.isActive }
    list(inactive) { $0.policy($1) }
    appliedChanges(catalogue.appliedChanges)
    let active = catalogue.policies.all.filter { $0.isActive }
    if active.isEmpty { return }
    octet(activePoliciesVersion)
    list(active) { $0.policy($1) }
  }
}

extension CatalogueCommand {
  fileprivate init?(_ method: Method) {
    switch method {
    case .queue(.delete(let name, _, _, _)): self = .deleteQueue(name)
    case .exchange(.declare(let declaration)): self = .declareExchange(declaration)
    case .exchange(.delete(let name, let ifUnused, _)):
      self = .deleteExchange(name, ifUnused: ifUnused)
    case .queue(.bind(let binding)): self = .bindQueue(binding)
    case .queue(.unbind(let binding)): self = .unbindQueue(binding)
    case .exchange(.bind(let binding)): self = .bindExchange(binding)
    case .exchange(.unbind(let binding)): self = .unbindExchange(binding)
    default: return nil
    }
  }
}

extension WireReader {
  mutating func catalogueNode() throws(WireError) -> Catalogue.Node {
    try Catalogue.Node(name: text(), replica: longLong())
  }

  mutating func user() throws(WireError) -> Catalogue.User {
    try Catalogue.User(name: text(), password: longString())
  }

  private mutating func inactivePolicy() throws(WireError) -> Policy {
    try Policy(
      name: text(), pattern: text(), priority: Int32(bitPattern: long()), definition: text(),
      isActive: false)
  }

  private mutating func activePolicy() throws(WireError) -> Policy {
    var policy = try inactivePolicy()
    guard let target = Policy.Target(rawValue: try text()) else { throw .truncated }
    policy.applyTo = target
    policy.isActive = true
    return policy
  }

  private mutating func owner() throws(WireError) -> SessionID? {
    let owner = try session()
    return owner == .none ? nil : owner
  }

  private mutating func queueDeclaration() throws(WireError) -> QueueDeclaration {
    guard case .queue(.declare(let declaration)) = try Method(from: &self) else {
      throw .truncated
    }
    return declaration
  }

  mutating func catalogueCommand() throws(WireError) -> CatalogueCommand {
    switch try octet() {
    case 0:
      let nodes = try list { (reader) throws(WireError) in try reader.catalogueNode() }
      return .found(nodes, try list { (reader) throws(WireError) in try reader.user() })
    case 1: return try .admit(name: text(), replica: longLong())
    case 2: return .ended(node: try long())
    case 3:
      let nodes = try longs()
      let owner = try owner()
      return .declareQueue(try queueDeclaration(), nodes: nodes, owner: owner)
    case 4: return .leave(try session())
    case 6: return .withdrawQueue(change: try longLong())
    case 7: return .setPolicy(try inactivePolicy())
    case 11: return .setPolicy(try activePolicy())
    case 8: return .clearPolicy(try text())
    case 10: return .removeQueues(try longs())
    case 12: return try .setMember(node: long(), queues: longs(), isMember: flag())
    case 13: return .forgetNode(try long())
    case 5:
      guard let command = CatalogueCommand(try Method(from: &self)) else { throw .truncated }
      return command
    case let kind: throw .unknownFieldType(kind)
    }
  }

  /// All of a catalogue.
  mutating func catalogue() throws(WireError) -> Catalogue {
    var catalogue = Catalogue()
    catalogue.nodes = try list { (reader) throws(WireError) in try reader.catalogueNode() }
    catalogue.users = try list { (reader) throws(WireError) in try reader.user() }
    let lastQueue = try long()
    for queue in try list({ (reader) throws(WireError) in try reader.catalogueQueue() }) {
      catalogue.add(queue)
    }
    catalogue.lastQueue = lastQueue
    catalogue.exchanges = try list { (reader) throws(WireError) in try reader.exchange() }
    var policies: [Policy] = []
    // Snapshots from before policies end here.
    if remaining > 0 {
      policies = try list { (reader) throws(WireError) in try reader.inactivePolicy() }
    }
    // Snapshots of version 1 end here.
    if remaining > 0 { catalogue.appliedChanges = try appliedChanges() }
    // Snapshots of version 2 end here.
    if remaining > 0 {
      let version = try octet()
      guard version == activePoliciesVersion else { throw .unknownFieldType(version) }
      let active = try list { (reader) throws(WireError) in try reader.activePolicy() }
      policies.append(contentsOf: active)
    }
    try finish()
    for policy in policies { catalogue.policies.set(policy) }
    catalogue.reassignPolicies()
    return catalogue
  }

  private mutating func catalogueQueue() throws(WireError) -> Catalogue.Queue {
    let id = try long()
    let nodes = try longs()
    let founders = try list { (reader) throws(WireError) in try reader.longLong() }
    let owner = try owner()
    let maker = try longLong()
    return Catalogue.Queue(
      id: id, declaration: try queueDeclaration(), nodes: nodes, founders: founders, owner: owner,
      maker: maker)
  }

  private mutating func exchange() throws(WireError) -> Catalogue.Exchange {
    guard case .exchange(.declare(let declaration)) = try Method(from: &self) else {
      throw .truncated
    }
    let bindings = try list { (reader) throws(WireError) in try reader.binding() }
    return Catalogue.Exchange(declaration: declaration, bindings: bindings)
  }

  private mutating func binding() throws(WireError) -> Catalogue.Binding {
    let queue = try long()
    guard case .queue(.bind(let binding)) = try Method(from: &self) else { throw .truncated }
    return Catalogue.Binding(
      key: binding.routingKey, arguments: binding.arguments,
      target: binding.exchange.isEmpty ? .queue(queue) : .exchange(binding.exchange))
  }
}
