import CanonicalJSON
import Configurations
import Environment
import Harness

/// The parts of an export that a script overwrites or relies on, without secrets. The script
/// compares the cluster with them.
struct ExpectedDefinitions {
  static let fileName = "expected.json"
  private static let shovelEnds = ["src-queue", "src-exchange", "dest-queue", "dest-exchange"]

  private var sections = [JSONMember("version", 2)]
  /// The keys whose values were left out.
  private var hiddenKeys: Set<String> = []
  /// The names of the queues with a length limit, by their labels.
  private var limited: [String: String] = [:]

  init(_ topology: MigrationTopology, route: Procedure.Route) {
    for queue in topology.queues where queue.hasLengthLimit { limited[queue.label] = queue.name }
    let queues = topology.queues.filter(route.covers).map { queue($0, in: topology) }
    let policies = topology.policies(ofOperator: false).map { policy($0) }
    let operatorPolicies = topology.policies(ofOperator: true).map { operatorPolicy($0) }
    sections.append(JSONMember("route", .string(route.rawValue)))
    add("queues", queues)
    add("policies", policies)
    add("parameters", operatorPolicies + topology.exported("parameters").compactMap(Self.link))
    // In place, the script moves the bindings that it finds.
    if route == .blueGreen { add("bindings", topology.proposed("bindings")) }
    add("converted", topology.proposal.queues.map { Self.conversion(of: $0, in: topology) })
    add("ignored_queues", topology.ignoredPatterns.map(JSONValue.string))
    add("hidden_keys", hiddenKeys.sorted().map(JSONValue.string))
  }

  var bytes: [UInt8] { DecimalNumbers.unmarking(JSONValue.object(sections).bytes(pretty: true)) }

  private mutating func add(_ name: String, _ entries: [JSONValue]) {
    sections.append(JSONMember(name, .array(entries)))
  }

  private mutating func withoutSecrets(_ settings: JSONValue?) -> JSONValue {
    guard case .object(let members)? = settings else { return [:] }
    hiddenKeys.formUnion(members.filter(\.isSecret).map(\.name))
    return .object(members.filter { !$0.isSecret })
  }

  private mutating func queue(_ queue: MigrationTopology.Queue, in topology: MigrationTopology)
    -> JSONValue
  {
    [
      "vhost": .string(queue.vhost), "name": .string(queue.name),
      "durable": .bool(queue.entry["durable"] != false),
      "arguments": withoutSecrets(queue.entry["arguments"])
        .replacing("x-queue-type", with: .string(queue.declaredType)),
      "limited_targets": .texts(queue.deadLetterTargets.compactMap { limited[$0] }),
      "shovels": .texts(queue.dropsAtLimit ? Self.shovels(into: queue, in: topology) : []),
    ]
  }

  /// The shovels that publish to the queue, or to an exchange to which it is bound.
  private static func shovels(into queue: MigrationTopology.Queue, in topology: MigrationTopology)
    -> [String]
  {
    topology.links.filter { link in
      guard let end = link.destination, end.vhost == queue.vhost else { return false }
      if let name = end.queue { return name == queue.name }
      return topology.bindings.contains {
        $0.vhost == queue.vhost && $0.source == end.exchange && $0.destination == queue.name
      }
    }.map(\.name)
  }

  private mutating func policy(_ policy: JSONValue) -> JSONValue {
    policy.replacing("definition", with: withoutSecrets(policy["definition"]))
  }

  private mutating func operatorPolicy(_ entry: JSONValue) -> JSONValue {
    let keys = ["pattern", "apply-to", "priority", "definition"]
    return Self.parameter("operator_policy", entry, keeping: keys, of: policy(entry))
  }

  private static func link(_ entry: JSONValue) -> JSONValue? {
    guard let kind = entry.text("component").flatMap(MigrationLink.Kind.init) else { return nil }
    return parameter(kind.rawValue, entry, keeping: shovelEnds, of: entry["value"])
  }

  private static func parameter(
    _ component: String, _ entry: JSONValue, keeping keys: [String], of value: JSONValue?
  ) -> JSONValue {
    [
      "component": .string(component), "vhost": entry["vhost"] ?? "/", "name": entry["name"] ?? "",
      "value": .object(keys.compactMap { key in value?[key].map { JSONMember(key, $0) } }),
    ]
  }

  /// The effective policy of a queue once it is a quorum queue; null if that is not certain.
  private static func conversion(of queue: MigrationProposal.Queue, in topology: MigrationTopology)
    -> JSONValue
  {
    let policy = topology.proposal.effectivePolicy(of: queue)?.entries.map {
      JSONMember($0.key, $0.value.json)
    }
    return [
      "vhost": .string(queue.vhost), "name": .string(queue.name),
      "policy": policy.map { .object($0.filter { !$0.isSecret }) } ?? .null,
    ]
  }
}
