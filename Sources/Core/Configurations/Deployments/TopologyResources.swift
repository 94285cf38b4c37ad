import CanonicalJSON
import Environment
import YAMLDocuments

/// The resources of the Messaging Topology Operator, as a definitions export.
///
/// The defaults are those of its custom resource definitions; a queue or exchange is not durable
/// unless it says so.
struct TopologyResources {
  /// Each kind of resource, and the section of an export that it belongs to.
  private static let sections: KeyValuePairs = [
    "Vhost": "vhosts", "Queue": "queues", "Exchange": "exchanges", "Binding": "bindings",
    "Policy": "policies", "OperatorPolicy": "operator_policies", "User": "users",
    "Permission": "permissions", "TopicPermission": "topic_permissions", "Shovel": "parameters",
    "Federation": "parameters", "SuperStream": "queues", "SchemaReplication": "global_parameters",
  ]
  static let kinds = sections.map(\.key)

  private let resources: [YAMLNode]

  /// Nil without such resources. Other operators have a kind `Policy` or `Queue` too.
  init?(in documents: [YAMLNode]) {
    resources = documents.filter { $0.isOfRabbitMQOperator && Self.section(of: $0) != nil }
    if resources.isEmpty { return nil }
  }

  private static func section(of resource: YAMLNode) -> String? {
    sections.first { $0.key == resource.kind }?.value
  }

  func definitions(in file: DeploymentFile) throws(DocumentError) -> NamedText {
    let clusters = resources.compactMap { resource -> String? in
      let reference = resource["spec"]?["rabbitmqClusterReference"]
      return (reference?["name"] ?? reference?["connectionSecret"]?["name"])?.scalar
    }.uniqued()
    guard clusters.count <= 1 else { throw file.failure(ofSeveralClusters: clusters) }
    let namespaces = resources.compactMap {
      ($0["spec"]?["rabbitmqClusterReference"]?["namespace"] ?? $0["metadata"]?["namespace"])?
        .scalar
    }.uniqued()
    guard namespaces.count <= 1 else {
      throw file.failure(ofSeveralClusters: namespaces.map { "in the namespace " + $0 })
    }
    var sections: [JSONMember] = []
    for alike in resources.grouped(by: Self.section) {
      let entries = try alike.map { (node) throws(DocumentError) in
        try Resource(node: node, file: file).entry()
      }
      sections.append(JSONMember(Self.section(of: alike[0]) ?? "", .array(entries)))
    }
    var text = NamedText(name: file.source.name, text: JSONValue.object(sections).text())
    text.firstLine = nil
    return text
  }
}

/// One of the operator's resources.
private struct Resource {
  let node: YAMLNode
  let file: DeploymentFile
  private var spec: YAMLNode? { node["spec"] }
  private var kind: String { node.kind ?? "" }

  /// Its entry in an export.
  func entry() throws(DocumentError) -> JSONValue {
    try checkSpelling()
    let vhost = try text("vhost", or: "/")
    switch kind {
    case "Vhost":
      let type = try text("defaultQueueType", or: "undefined")
      let tags = spec?["tags"]?.flatJSON ?? []
      return ["name": try text("name"), "metadata": ["tags": tags, "default_queue_type": type]]
    case "Queue":
      return [
        "vhost": vhost, "name": try text("name"), "durable": flag("durable"),
        "auto_delete": flag("autoDelete"), "arguments": .object(queueArguments),
      ]
    case "Exchange":
      return [
        "vhost": vhost, "name": try text("name"), "type": try text("type", or: "direct"),
        "durable": flag("durable"), "auto_delete": flag("autoDelete"),
        "arguments": .object(table("arguments")),
      ]
    case "Binding":
      return [
        "vhost": vhost, "source": try text("source"), "destination": try text("destination"),
        "destination_type": try text("destinationType", or: "queue"),
        "routing_key": try text("routingKey", or: ""), "arguments": .object(table("arguments")),
      ]
    case "Policy", "OperatorPolicy":
      return [
        "vhost": vhost, "name": try text("name"), "pattern": try text("pattern"),
        "apply-to": try text("applyTo", or: kind == "Policy" ? "all" : "queues"),
        "priority": spec?["priority"]?.flatJSON ?? 0, "definition": .object(table("definition")),
      ]
    case "Shovel", "Federation":
      return [
        "vhost": vhost, "name": try text("name"), "value": .object(shovelEnds),
        "component": kind == "Shovel" ? "shovel" : "federation-upstream",
      ]
    case "SuperStream":
      throw file.failure(
        at: node.line,
        "SuperStream \(node.name): Stoat does not expand super streams; remove it, or pass the "
          + "output of rabbitmqctl export_definitions")
    case "SchemaReplication": return ["name": "schema_definition_sync_upstream"]
    // Users and permissions are only counted.
    default: return [:]
    }
  }

  /// A misspelt key would silently get its default.
  private func checkSpelling() throws(DocumentError) {
    let known = [
      "vhost", "durable", "autoDelete", "arguments", "destinationType", "routingKey", "applyTo",
      "priority", "definition", "defaultQueueType",
    ]
    guard ["Vhost", "Queue", "Exchange", "Binding", "Policy", "OperatorPolicy"].contains(kind)
    else { return }
    for (name, value) in spec?.members ?? [] where name != "destination" {
      guard let meant = KeySpelling.nearest(to: name, among: known), meant != name else { continue }
      throw file.failure(at: value.line, "\(name): unknown key; did you mean \"\(meant)\"?")
    }
  }

  private var queueArguments: [JSONMember] {
    guard let type = spec?["type"]?.scalar, !type.isEmpty else { return table("arguments") }
    return table("arguments").filter { $0.name != "x-queue-type" }
      + [JSONMember("x-queue-type", .string(type.lowercased()))]
  }

  private var shovelEnds: [JSONMember] {
    [
      ("src-queue", "srcQueue"), ("dest-queue", "destQueue"), ("dest-exchange", "destExchange"),
      ("dest-exchange-key", "destExchangeKey"), ("src-address", "srcAddress"),
      ("dest-address", "destAddress"),
    ].compactMap { key, field in spec?[field]?.scalar.map { JSONMember(key, .string($0)) } }
  }

  private func text(_ key: String, or fallback: String? = nil) throws(DocumentError) -> JSONValue {
    if let given = spec?[key]?.scalar ?? fallback { return .string(given) }
    throw file.failure(at: (spec?[key] ?? node).line, "\(kind) \(node.name): expected spec.\(key)")
  }

  private func flag(_ key: String) -> JSONValue { .bool(spec?[key]?.flatJSON == true) }

  private func table(_ key: String) -> [JSONMember] {
    (spec?[key]?.members ?? []).grouped(by: \.name).compactMap(\.last).map {
      JSONMember($0.name, $0.value.flatJSON)
    }
  }
}
