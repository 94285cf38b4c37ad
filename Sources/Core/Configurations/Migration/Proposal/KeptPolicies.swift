package import CanonicalJSON
import Environment
import Features
import Harness

/// The policies of an export, in a form that the target version accepts.
///
/// RabbitMQ 4 refuses a whole import because of one `ha-mode`. Such a policy gets replacements
/// under other names that do not outrank it, so that an import into the running cluster removes no
/// mirror. Even an empty one needs them, because it hides the policies below it.
struct KeptPolicies {
  private struct Policy {
    let vhost: String
    var name: String
    let pattern: String
    var applyTo: String
    var priority: Int64
    var definition: [JSONMember]

    var members: [JSONMember] {
      [
        JSONMember("pattern", .string(pattern)), JSONMember("apply-to", .string(applyTo)),
        JSONMember("priority", .integer(priority)), JSONMember("definition", .object(definition)),
      ]
    }

    func has(_ key: String) -> Bool { definition.contains { $0.name == key } }
  }

  private static let locator = "queue-leader-locator"

  private(set) var policies: [JSONValue] = []
  /// The operator policies.
  private(set) var parameters: [JSONValue] = []
  /// What differs from the export.
  private(set) var changes: [InstallationItem] = []
  private let inventory: QueueInventory
  private var names: Set<RouteGraph.Name>
  /// The queues that have a policy today, by its label.
  private var queues: [RouteGraph.Name: [String]] = [:]

  /// `added` are the policies whose names are taken too.
  init(of file: DefinitionsFile, _ inventory: QueueInventory, added: [ProposedPolicy]) {
    self.inventory = inventory
    let (own, operators) = (Self.read(file, ofOperator: false), Self.read(file, ofOperator: true))
    names = Set(
      (own + operators).map { RouteGraph.Name(vhost: $0.vhost, name: $0.name) }
        + added.map { RouteGraph.Name(vhost: $0.vhost, name: $0.name) })
    for members in inventory.survey.groups.flatMap(\.members) {
      let labels = [
        members.policy.map { "policy " + $0 },
        members.operatorPolicy.map { "operator-policy " + $0 },
      ]
      for case let label? in labels {
        queues[RouteGraph.Name(vhost: members.vhost, name: label), default: []] += members.queues
          .map {
            InstallationItem.name(of: $0, in: members.vhost)
          }
      }
    }
    for local in own.grouped(by: \.vhost) {
      let hasExchangeKeys = local.flatMap(\.definition).map(\.name).contains {
        $0 == "alternate-exchange" || QueueKey.named($0, in: .policy)?.needsPlugin != false
      }
      for policy in local { add(policy, vhostHasExchangeKeys: hasExchangeKeys) }
    }
    for local in operators.grouped(by: \.vhost) {
      let priorities = yieldingPriorities(of: local)
      for (index, policy) in local.enumerated() { add(ofOperator: policy, at: priorities?[index]) }
    }
  }

  private static func read(_ file: DefinitionsFile, ofOperator: Bool) -> [Policy] {
    ((try? file.policyItems(ofOperator: ofOperator)) ?? []).map { item in
      let body = item["value"] ?? item
      return Policy(
        vhost: item.vhost, name: item.id.name, pattern: body["pattern"]?.string ?? "",
        applyTo: body.applyTo,
        priority: body.priority,
        definition: body["definition"]?.members ?? [])
    }
  }

  private func isRefused(_ key: String) -> Bool {
    MigrationProposal.isRefused(policyKey: key, on: inventory.target)
  }

  /// Returns the policy without secrets and without what the target refuses, and the refused keys.
  /// Nil if only secrets differ: under its own name, the rest would replace the running policy.
  private mutating func clean(_ original: Policy, as kind: String) -> (Policy, [String])? {
    let refused = original.definition.map(\.name).filter(isRefused)
    let secrets = original.definition.filter(\.isSecret).map(\.name).joined(separator: ", ")
    if !secrets.isEmpty {
      let subject =
        refused.isEmpty ? "It is left out, because \(secrets)" : "Left out: \(secrets), which"
      note(kind, original, "\(subject) may hold a secret.")
      if refused.isEmpty { return nil }
    }
    var policy = original
    policy.definition.removeAll { $0.isSecret || isRefused($0.name) }
    return (policy, refused)
  }

  private mutating func add(_ original: Policy, vhostHasExchangeKeys: Bool) {
    guard case (var policy, let refused)? = clean(original, as: "policy") else { return }
    if refused.isEmpty { return append(policy) }
    // Before 4.0 this key makes classic queues ignore the policy, so the original stays in force.
    if !policy.has(Self.locator) {
      let old = original.definition.first { $0.name == "queue-master-locator" }?.value
      let isLocal = old == nil || old == "client-local"
      policy.definition.append(JSONMember(Self.locator, isLocal ? "client-local" : "balanced"))
    }
    var scopes = [(suffix: "kept", applyTo: original.applyTo)]
    if refused.contains(where: { QueueKey.named($0, in: .policy)?.disqualifiesPolicy == true }) {
      // Quorum queues and streams ignore the original, so they must ignore its replacement too.
      let isIgnored = original.has(Self.locator) && !inventory.release.has(.classicLeaderLocator)
      let covered = NamedPolicy.Target.covered(by: original.applyTo) ?? []
      scopes = covered.contains(.classic) && !isIgnored ? [("classic", "classic_queues")] : []
      if vhostHasExchangeKeys, ["all", "exchanges"].contains(original.applyTo) {
        scopes.append(("exchanges", "exchanges"))
      }
    }
    var replacements: [String] = []
    for (suffix, applyTo) in scopes {
      (policy.name, policy.applyTo) = (freeName(for: original, suffix), applyTo)
      append(policy)
      replacements.append(policy.name)
    }
    noteReplacement("policy", of: original, by: replacements, without: refused)
  }

  /// No key of an operator policy makes 3.x ignore it, so a replacement has to rank below its
  /// original, and push down what ranks below that. Nil if a policy would then sink to another
  /// original that it outranks today.
  private func yieldingPriorities(of policies: [Policy]) -> [Int64]? {
    let isReplaced = policies.map { $0.definition.contains { isRefused($0.name) } }
    var priorities = policies.map(\.priority)
    var (ceiling, nextOriginal) = (Int64.max, Int64.min)
    let ranks = policies.indices.grouped { policies[$0].priority }.sorted {
      policies[$0[0]].priority > policies[$1[0]].priority
    }
    for rank in ranks {
      for index in rank {
        let own = max(priorities[index], .min / 2)
        priorities[index] = min(ceiling, isReplaced[index] ? own - 1 : own)
      }
      ceiling = (rank.map { priorities[$0] }.min() ?? ceiling) - 1
    }
    for rank in ranks.reversed() {
      if rank.contains(where: { !isReplaced[$0] && priorities[$0] <= nextOriginal }) { return nil }
      if rank.contains(where: { isReplaced[$0] }) { nextOriginal = policies[rank[0]].priority }
    }
    return priorities
  }

  /// Without a `priority`, a policy that needs a replacement is left out.
  private mutating func add(ofOperator original: Policy, at priority: Int64?) {
    let kind = "operator-policy"
    guard case (var policy, let refused)? = clean(original, as: kind) else { return }
    policy.priority = priority ?? policy.priority
    if !refused.isEmpty {
      (policy.name, policy.applyTo) = (freeName(for: original, "classic"), "classic_queues")
      if priority == nil { policy.definition = [] }
      noteReplacement(
        kind, of: original, by: policy.definition.isEmpty ? [] : [policy.name], without: refused)
    } else if policy.priority != original.priority {
      note(kind, original, "Its priority falls to \(policy.priority), to stay below a replacement.")
    }
    if policy.definition.isEmpty { return }
    parameters.append([
      "vhost": .string(policy.vhost), "component": "operator_policy", "name": .string(policy.name),
      "value": .object(policy.members),
    ])
  }

  private mutating func append(_ policy: Policy) {
    if policy.definition.isEmpty { return }
    let head = [
      JSONMember("vhost", .string(policy.vhost)), JSONMember("name", .string(policy.name)),
    ]
    policies.append(.object(head + policy.members))
  }

  private mutating func freeName(for policy: Policy, _ suffix: String) -> String {
    var (name, number) = ("\(policy.name)-\(suffix)", 1)
    while !names.insert(RouteGraph.Name(vhost: policy.vhost, name: name)).inserted {
      number += 1
      name = "\(policy.name)-\(suffix)-\(number)"
    }
    return name
  }

  private mutating func noteReplacement(
    _ kind: String, of policy: Policy, by replacements: [String], without keys: [String]
  ) {
    let outcome =
      replacements.isEmpty
      ? "It is left out" : "Replaced by \(replacements.joined(separator: " and "))"
    note(
      kind, policy,
      "\(outcome), because RabbitMQ \(inventory.target) refuses \(keys.joined(separator: ", ")).")
  }

  private mutating func note(_ kind: String, _ policy: Policy, _ text: String) {
    let label = RouteGraph.Name(vhost: policy.vhost, name: "\(kind) \(policy.name)")
    changes.append(
      InstallationItem(
        kind: kind, name: policy.name, vhost: policy.vhost, queues: (queues[label] ?? []).sorted(),
        text: text))
  }
}

extension JSONMember {
  /// Whether a policy key or queue argument must not be copied.
  package var isSecret: Bool {
    guard let setting = try? QueueSettings.Value(JSONReader(value, path: "")) else {
      return SensitiveSetting.reason(key: name, value: value.text()) != nil
    }
    return SensitiveSetting.isSecret(key: name, value: setting.description)
  }
}
