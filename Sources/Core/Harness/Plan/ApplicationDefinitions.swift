package import CanonicalJSON

/// The part of a user's definitions that Stoat creates for an application.
///
/// It holds no password and no parameter, so no shovel or federation link can come of it.
package struct ApplicationDefinitions: Hashable, Sendable, JSONRecord {
  /// A virtual host with its contents.
  package struct VirtualHost: Hashable, Sendable {
    package var name: String
    package var defaultsToQuorum = false
    /// Permissions and topic permissions, as an export has them.
    package var permissions: [JSONValue] = []
    package var topicPermissions: [JSONValue] = []
    /// The highest priority first.
    package var policies: [Policy] = []
    package var exchanges: [Exchange] = []
    package var queues: [Queue] = []
    package var bindings: [Binding] = []

    package init(name: String) { self.name = name }
  }

  /// A policy or operator policy.
  package struct Policy: Hashable, Sendable {
    package var name: String
    package var pattern: String
    package var applyTo: String
    package var isOperatorPolicy: Bool
    package var definition: QueueSettings

    package init(
      name: String, pattern: String, applyTo: String, isOperatorPolicy: Bool,
      definition: QueueSettings
    ) {
      self.name = name
      self.pattern = pattern
      self.applyTo = applyTo
      self.isOperatorPolicy = isOperatorPolicy
      self.definition = definition
    }
  }

  /// An exchange that is not built in.
  package struct Exchange: Hashable, Sendable {
    package var name: String
    package var type: String
    package var isDurable = true
    package var autoDeletes = false
    package var isInternal = false
    package var arguments = JSONValue.object([])

    package init(name: String, type: String) {
      self.name = name
      self.type = type
    }
  }

  /// A durable queue. Without `x-queue-type`, it gets the tested type.
  package struct Queue: Hashable, Sendable {
    package var name: String
    package var arguments: QueueSettings

    package init(name: String, arguments: QueueSettings) {
      self.name = name
      self.arguments = arguments
    }
  }

  /// A binding to a queue or an exchange.
  package struct Binding: Hashable, Sendable {
    package var source: String
    package var destination: String
    package var leadsToExchange = false
    package var key = ""
    package var arguments = JSONValue.object([])

    package init(source: String, destination: String) {
      self.source = source
      self.destination = destination
    }
  }

  /// The first is the one of `$AMQP_URL`.
  package var virtualHosts = [VirtualHost(name: "/")]
  package var users: [String] = []

  package init() {}

  package static let codec = JSONCodec<Self>.object(isStrict: true) { field in
    let hosts = JSONCodec.list(virtualHost).requiring("a virtual host") { !$0.isEmpty }
    var definitions = Self()
    definitions.virtualHosts = try field("vhosts", \.virtualHosts, hosts)
    definitions.users = try field("users", \.users, .list(.string))
    return definitions
  }

  private static let anyValue = JSONCodec<JSONValue>(write: { $0 }, read: { $0.value })

  private static let virtualHost = JSONCodec<VirtualHost>.object(isStrict: true) { field in
    var host = try VirtualHost(name: field("name", \.name, .string))
    host.defaultsToQuorum = try field("defaults_to_quorum", \.defaultsToQuorum, .bool)
    host.permissions = try field("permissions", \.permissions, .list(anyValue))
    host.topicPermissions = try field("topic_permissions", \.topicPermissions, .list(anyValue))
    host.policies = try field("policies", \.policies, .list(policy))
    host.exchanges = try field("exchanges", \.exchanges, .list(exchange))
    host.queues = try field("queues", \.queues, .list(queue))
    host.bindings = try field("bindings", \.bindings, .list(binding))
    return host
  }

  private static let policy = JSONCodec<Policy>.object(isStrict: true) { field in
    try Policy(
      name: field("name", \.name, .string), pattern: field("pattern", \.pattern, .string),
      applyTo: field("apply_to", \.applyTo, .string),
      isOperatorPolicy: field("operator", \.isOperatorPolicy, .bool),
      definition: field("definition", \.definition, .record))
  }

  private static let exchange = JSONCodec<Exchange>.object(isStrict: true) { field in
    var exchange = try Exchange(
      name: field("name", \.name, .string), type: field("type", \.type, .string))
    exchange.isDurable = try field("durable", \.isDurable, .bool)
    exchange.autoDeletes = try field("auto_delete", \.autoDeletes, .bool)
    exchange.isInternal = try field("internal", \.isInternal, .bool)
    exchange.arguments = try field("arguments", \.arguments, anyValue)
    return exchange
  }

  private static let queue = JSONCodec<Queue>.object(isStrict: true) { field in
    try Queue(
      name: field("name", \.name, .string), arguments: field("arguments", \.arguments, .record))
  }

  private static let binding = JSONCodec<Binding>.object(isStrict: true) { field in
    var binding = try Binding(
      source: field("source", \.source, .string),
      destination: field("destination", \.destination, .string))
    binding.leadsToExchange = try field("to_exchange", \.leadsToExchange, .bool)
    binding.key = try field("routing_key", \.key, .string)
    binding.arguments = try field("arguments", \.arguments, anyValue)
    return binding
  }
}

/// The names of plans and histories for what lies outside the virtual host `/`.
package enum QualifiedName {
  /// No virtual host of a run has it in its name.
  package static let separator = " in vhost "

  /// Such as `orders in vhost shop`.
  package static func of(_ name: String, in virtualHost: String) -> String {
    virtualHost == "/" && !name.contains(separator) ? name : name + separator + virtualHost
  }
}
