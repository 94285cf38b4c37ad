import AMQP
import AMQPServer
import Environment
import Harness
import Operations

@testable import Broker
@testable import Simulator

/// What happened to each message of a simulated run, taken from the bytes on the clients'
/// connections and from the state of the nodes. It never sees the history.
final class RunRecord {
  struct Publish {
    var message: BrokerMessage
    var sent: Instant
    var confirmed: Instant?
    var isReturned = false
    /// The queues to which its node routed it, and their Raft or journal groups.
    var routes: [(queue: String, group: UInt32)] = []
    /// The bindings by which it was routed; nil for the default exchange.
    var catalogue: Catalogue?
  }

  /// One message in one queue.
  struct Trace {
    var receipts = 0
    var firstReceived: Instant?
    var isTaken = false
    var isDiscarded = false
    /// Whether a client received it after one had acked it.
    var hasReturned = false
    /// Whether a replica removed it as acked.
    var isSettled = false
    var drop: DropReason?
    var wasOnStoppedNode = false
    var wasHeldAtDelete = false
    var isHeld = false
  }

  struct Queue {
    var traces: [MessageID: Trace] = [:]
    var isTransient = false
    var hasAutomaticAcks = false
    /// A client's last delete, and the group that had the name then.
    var deletion: (at: Instant, group: UInt32?)?
    /// When a get last found it empty.
    var foundEmpty: Instant?
    /// The group that has the name at the end.
    var finalGroup: UInt32?
  }

  struct BindingChange {
    var at: Instant
    var source: String
    var destination: String
    var key: String
    var arguments: FieldTable
  }

  private(set) var publishes: [MessageID: Publish] = [:]
  private(set) var queues: [String: Queue] = [:]
  private(set) var bindingChanges: [BindingChange] = []
  private let body: MessageBody
  /// Holding the connection keeps its identifier from being reused.
  private var taps: [ObjectIdentifier: (connection: SimulatedConnection, tap: WireTap)] = [:]
  private var removals = ReplicaRemovals()
  private var names: [UInt32: String] = [:]
  /// What each node held when its process last ended.
  private var stopped: [NodeID: [ReplicaContents]] = [:]

  init(seed: UInt64) {
    body = MessageBody(nonce: seed)
  }

  func observe(_ event: ProbeEvent, in cluster: SimulatedCluster) {
    switch event {
    case .clientWrote(let bytes, let connection):
      for event in withTap(connection, { $0.write(bytes) }) { observe(event, in: cluster) }
    case .clientRead(let bytes, let connection):
      for event in withTap(connection, { $0.read(Array(bytes)) }) { observe(event, in: cluster) }
    case .step(.routed(let group, let name, let bytes), let host):
      names[group] = name
      route(body.decode(bytes).message, to: name, group: group, on: host)
    case .step(let step, let host):
      for removal in removals.observe(step, on: host.id) { observe(removal) }
    case .stopping(let host):
      guard let replicas = host.process?.node.replicaContents(where: { _ in true }) else { break }
      stopped[host.id] = replicas
      mark(replicas, \.wasOnStoppedNode)
    case .finished:
      mark(contents(of: cluster) { _ in true }, \.isHeld)
      for name in Array(queues.keys) { queues[name]?.finalGroup = group(of: name, in: cluster) }
    }
  }

  private func withTap(
    _ connection: SimulatedConnection, _ body: (inout WireTap) -> [WireTap.Event]
  ) -> [WireTap.Event] {
    let nonce = self.body
    return body(
      &taps[ObjectIdentifier(connection), default: (connection, WireTap(body: nonce))].tap)
  }

  private func observe(_ event: WireTap.Event, in cluster: SimulatedCluster) {
    let now = cluster.executor.now
    switch event {
    case .published(let id, let exchange, let key, let properties):
      guard id != .foreign else { break }
      let message = BrokerMessage(
        exchange: exchange, routingKey: key, properties: properties, body: [])
      publishes[id] = Publish(message: message, sent: now)
    case .confirmed(let id): publishes[id]?.confirmed = now
    case .returned(let id): publishes[id]?.isReturned = true
    case .received(let id, let queue):
      update(id, in: queue) {
        $0.receipts += 1
        if $0.isTaken { $0.hasReturned = true }
        $0.firstReceived = $0.firstReceived ?? now
      }
    case .taken(let id, let queue): update(id, in: queue) { $0.isTaken = true }
    case .discarded(let id, let queue): update(id, in: queue) { $0.isDiscarded = true }
    case .usesAutomaticAcks(let queue): queues[queue, default: Queue()].hasAutomaticAcks = true
    case .foundEmpty(let queue): queues[queue, default: Queue()].foundEmpty = now
    case .declaring(let queue):
      queues[queue.queue, default: Queue()].isTransient = !queue.durable || queue.exclusive
      queues[queue.queue]?.deletion = nil
    case .deleting(let queue): delete(queue, in: cluster)
    case .rebinding(let source, let destination, let key, let arguments):
      bindingChanges.append(
        BindingChange(
          at: now, source: source, destination: destination, key: key, arguments: arguments))
    }
  }

  private func route(_ id: MessageID, to queue: String, group: UInt32, on host: SimulatedNode) {
    guard let publish = publishes[id] else { return }
    if publish.routes.isEmpty, !publish.message.exchange.isEmpty {
      publishes[id]?.catalogue = host.process?.node.metadata.catalogue
    }
    publishes[id]?.routes.append((queue, group))
  }

  private func observe(_ removal: ReplicaRemovals.Removal) {
    guard let name = names[removal.group] else { return }
    if let reason = removal.reason {
      update(id(of: removal.payload), in: name) { $0.drop = reason }
    } else if queues[name]?.hasAutomaticAcks == true {
      update(id(of: removal.payload), in: name) { $0.isSettled = true }
    }
  }

  /// A repeated delete replaces the earlier one only if the queue has survived that.
  private func delete(_ name: String, in cluster: SimulatedCluster) {
    let group = group(of: name, in: cluster)
    var queue = queues[name] ?? Queue()
    guard group != nil || queue.deletion == nil else { return }
    queue.deletion = (cluster.executor.now, group)
    for id in Array(queue.traces.keys) { queue.traces[id]?.wasHeldAtDelete = false }
    queues[name] = queue
    mark(contents(of: cluster) { $0 == name }, \.wasHeldAtDelete)
  }

  /// The group that has this name in the most recent metadata of any running node.
  private func group(of name: String, in cluster: SimulatedCluster) -> UInt32? {
    let known = cluster.ids.compactMap { cluster.host($0).process?.node.metadata }
    return known.max { $0.applied < $1.applied }?.catalogue.queue(named: name)?.id
  }

  /// What the broker holds. A stopped node counts, unless it can never return.
  private func contents(
    of cluster: SimulatedCluster, where matches: (String) -> Bool
  ) -> [ReplicaContents] {
    var replicas: [ReplicaContents] = []
    for node in cluster.ids {
      if let process = cluster.host(node).process {
        replicas += process.node.replicaContents(where: matches)
      } else if !cluster.permanentTargets.contains(node) {
        for var replica in stopped[node] ?? [] where matches(replica.name) {
          replica.rank = [0]
          replicas.append(replica)
        }
      }
    }
    return replicas.authoritative
  }

  private func mark(_ replicas: [ReplicaContents], _ flag: WritableKeyPath<Trace, Bool>) {
    for replica in replicas {
      for payload in replica.payloads {
        update(id(of: payload), in: replica.name) { $0[keyPath: flag] = true }
      }
    }
  }

  private func id(of payload: [UInt8]) -> MessageID {
    body.decode(BrokerNode.body(of: payload)).message
  }

  private func update(_ id: MessageID, in queue: String, _ change: (inout Trace) -> Void) {
    change(&queues[queue, default: Queue()].traces[id, default: Trace()])
  }
}
