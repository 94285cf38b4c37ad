package import AMQP
package import Applications
import Environment
package import Features
package import Harness
import Operations

/// A queue of an application.
package struct QueueName: Hashable, Sendable {
  package let vhost: String
  package let name: String

  package init(vhost: String, name: String) {
    self.vhost = vhost
    self.name = name
  }
}

/// What the proxy must know about a cluster that a rehearsal migrates.
package struct MigrationSetup: Sendable {
  /// A shovel that empties a queue.
  package struct Shovel: Sendable {
    package let source: QueueName
    package let vhost: String
    package let exchange: String
    /// Nil if a message keeps its own.
    package let key: String?

    package init(from source: QueueName, vhost: String, exchange: String, key: String?) {
      self.source = source
      self.vhost = vhost
      self.exchange = exchange
      self.key = key
    }
  }

  /// The cluster already has its definitions.
  package let application: ApplicationPlan
  package let record: MigrationRecord
  /// That of the exchanges which a script may create.
  package let scriptPrefix: String
  package var shovels: [Shovel] = []
  /// Whether the user accepts the loss of a queue's messages.
  package var isIgnored: @Sendable (String) -> Bool = { _ in false }

  package init(_ application: ApplicationPlan, record: MigrationRecord, scriptPrefix: String) {
    self.application = application
    self.record = record
    self.scriptPrefix = scriptPrefix
  }
}

/// Says where a message will go, by the routes with which its history is then checked.
package struct RouteMap {
  private var topology: Topology

  package init(_ setup: MigrationSetup, template: QueuePlan, release: BrokerRelease) {
    topology = Topology(setup, template: template, capacity: .max, release: release)
  }

  /// The queues that a publish reaches; empty if they are not known.
  package mutating func queues(
    forKey key: String, headers: FieldTable?, through exchange: String, in vhost: String
  ) -> [QueueName] {
    let route = topology.route(key: key, headers: headers, through: exchange, in: vhost)
    return names(in: route)
  }

  /// The queues to which a shovel or dead-lettering moves a message, and its key there.
  package mutating func next(after queue: QueueName, key: String, headers: FieldTable?)
    -> (queues: [QueueName], key: String)?
  {
    guard let id = topology.follow(queue.name, in: queue.vhost),
      let (route, next) = topology.forward(from: id, key: key, headers: headers)
    else { return nil }
    return (names(in: route), next)
  }

  private func names(in route: Topology.Route) -> [QueueName] {
    route.doubt == nil ? route.queues.map(topology.name) : []
  }
}

extension Topology {
  /// Learns what the broker has from an import.
  init(_ setup: MigrationSetup, template: QueuePlan, capacity: Int, release: BrokerRelease?) {
    let hosts = setup.application.definitions.virtualHosts
    self.init(template: template, capacity: capacity, release: release, hosts: hosts)
    isIgnored = setup.isIgnored
    shovels = Dictionary(grouping: setup.shovels, by: \.source)
    for host in hosts {
      for (_, method) in host.declarations { apply(method, in: host.name) }
    }
  }

  func name(of id: QueueID) -> QueueName {
    QueueName(vhost: self[id].virtualHost, name: self[id].declaration.queue)
  }

  /// A script may move messages through an exchange of its own. A consumer that publishes to it
  /// then reaches the same queue.
  mutating func learn(exchange: String, leadingTo queue: QueueID) {
    let (vhost, own) = (self[queue].virtualHost, self[queue].declaration.queue)
    if knows(exchange: exchange, in: vhost) { return }
    declare(ExchangeDeclaration(exchange: exchange, type: "fanout", durable: true), in: vhost)
    apply(.queue(.bind(QueueBinding(queue: own, exchange: exchange, routingKey: ""))), in: vhost)
  }

  private mutating func apply(_ method: Method, in host: String) {
    switch method {
    case .exchange(.declare(let exchange)): declare(exchange, in: host)
    case .queue(.declare(let queue)): declare(queue, in: host, at: .zero)
    case .exchange(.bind(let link)):
      let binding = RoutingBinding(
        key: link.routingKey, arguments: link.arguments, target: .exchange(link.destination))
      bind(binding, to: link.source, in: host, at: .zero)
    case .queue(.bind(let link)):
      let binding = RoutingBinding(
        key: link.routingKey, arguments: link.arguments, target: target(link.queue, in: host))
      bind(binding, to: link.exchange, in: host, at: .zero)
    default: break
    }
  }
}
