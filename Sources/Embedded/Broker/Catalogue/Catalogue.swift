import AMQP
import AMQPServer
import Environment

/// What all nodes agree on beside the contents of queues: nodes, users, policies, exchanges,
/// bindings and queues.
///
/// Every node has the same one, made by the same commands in the same order. All lists are in an
/// order that is the same everywhere.
struct Catalogue: Sendable {
  /// A node of the cluster; its place in the list is its number in `SessionID`.
  struct Node: Hashable, Sendable {
    var name: String
    /// The member that the node's present disk stands for, in all groups.
    var replica: UInt64
  }

  struct User: Hashable, Sendable {
    var name: String
    var password: [UInt8]
  }

  struct Queue: Hashable, Sendable {
    /// Also the number of its group in journals.
    var id: UInt32
    var declaration: QueueDeclaration
    /// Nodes by number; the first is the home of a plain queue, and the first leader of others.
    var nodes: [UInt32]
    /// The members with which the group of a quorum queue began.
    var founders: [UInt64]
    /// The connection that an exclusive queue belongs to.
    var owner: SessionID?
    /// The number of the change that made it, which may still be taken back; 0 once somebody else
    /// has declared the queue too.
    var maker: UInt64 = 0
    /// Derived from `policies`, and not stored.
    var policy: AppliedPolicy?

    var name: String { declaration.queue }
    var type: QueueType { declaration.queueType }
    /// Whether it ends with the process of its node. An exclusive queue does, even if durable.
    var isTransient: Bool { !declaration.durable || owner != nil }
  }

  typealias Binding = RoutingBinding

  typealias Target = BindingTarget

  struct Exchange: Hashable, Sendable {
    var declaration: ExchangeDeclaration
    var bindings: [Binding] = []
    /// Derived from `policies`, and not stored.
    var policy: AppliedPolicy?

    var name: String { declaration.exchange }
  }

  /// Numbers below this one are no queues' in journals.
  static let firstQueue: UInt32 = 16

  var nodes: [Node] = []
  var users: [User] = []
  var policies = PolicySet()
  /// By name.
  var exchanges: [Exchange] = []
  /// By id.
  var queues: [Queue] = []
  private var places: [String: UInt32] = [:]
  var lastQueue = Catalogue.firstQueue
  var appliedChanges = AppliedChanges()

  func node(named name: String) -> UInt32? {
    nodes.firstIndex { $0.name == name }.map { UInt32($0) }
  }

  func name(of node: UInt32) -> String {
    node < nodes.count ? nodes[Int(node)].name : "?"
  }

  func queue(named name: String) -> Queue? {
    places[name].flatMap { queue($0) }
  }

  func queue(_ id: UInt32) -> Queue? {
    let place = queues.firstPlace { $0.id < id }
    return place < queues.count && queues[place].id == id ? queues[place] : nil
  }

  func exchange(_ name: String) -> Exchange? {
    let place = exchanges.firstPlace { $0.name < name }
    return place < exchanges.count && exchanges[place].name == name ? exchanges[place] : nil
  }

  mutating func put(_ exchange: Exchange) {
    let place = exchanges.firstPlace { $0.name < exchange.name }
    if place < exchanges.count, exchanges[place].name == exchange.name {
      exchanges[place] = exchange
    } else {
      exchanges.insert(exchange, at: place)
    }
  }

  mutating func add(_ queue: Queue) {
    var added = queue
    added.policy = policies.policy(forQueue: queue.name, type: queue.type)
    queues.insert(added, at: queues.firstPlace { $0.id < queue.id })
    places[queue.name] = queue.id
    lastQueue = max(lastQueue, queue.id)
  }

  /// Notes that more than one client relies on a queue.
  mutating func keep(_ id: UInt32) {
    queues[queues.firstPlace { $0.id < id }].maker = 0
  }

  mutating func remove(_ queue: Queue) {
    queues.removeAll { $0.id == queue.id }
    places[queue.name] = nil
    removeBindings(to: .queue(queue.id))
  }
}
