import CanonicalJSON
import Configurations
import Environment
import Features
import Harness
import NIOHTTP1
import Operations
import SystemControl

/// The queues and policies of one run on an attached cluster. Their names end with the run ID.
struct ManagedQueues: Sendable {
  /// Long enough for any run, since Stoat deletes the queues itself.
  static let expiry = Duration.seconds(7 * 86_400)

  let access: ClusterAccess
  let token: String

  var suffix: String { ".\(token)" }

  func nodeName(_ node: NodeID) -> String {
    access.file.nodes.first { $0.id == node }?.name ?? "\(node)"
  }

  /// Every queue gets a policy that outranks the cluster's own. Those could mirror a classic queue,
  /// drop messages, or dead-letter them to real consumers.
  func setPolicies(of queues: [QueuePlan], on survey: ClusterSurvey) async throws(SystemFailure) {
    if survey.locksOperatorPolicies, queues.contains(where: { !$0.operatorPolicy.isEmpty }) {
      throw SystemFailure(
        .unavailable,
        "the plan has operator policies, but the cluster forbids changing them "
          + "(management.restrictions.operator_policy_changes.disabled): pass their keys with "
          + "--policy instead")
    }
    let hasOperatorPolicies =
      try await !list("operator-policies").isEmpty && !survey.locksOperatorPolicies
    let expiry = QueueSettings.Value.integer(Self.expiry.nanoseconds / 1_000_000)
    for queue in queues {
      var policy = PlannedPolicy.policy(of: queue, nodeName)
      let locator: RabbitMQFeature =
        queue.kind.usesMajority ? .quorumLeaderLocator : .classicLeaderLocator
      if survey.release?.has(locator) == true {
        policy["queue-leader-locator"] = .string("client-local")
      } else if !queue.kind.usesMajority {
        policy["queue-master-locator"] = .string("client-local")
      }
      var definitions = [("policies", policy)]
      if hasOperatorPolicies || !queue.operatorPolicy.isEmpty {
        definitions.append(("operator-policies", queue.operatorPolicy))
      }
      let pattern = PlannedPolicy.pattern(of: queue.name).dropLast() + "\\\(suffix)$"
      for (kind, keys) in definitions {
        let definition: QueueSettings = keys.isEmpty ? ["expires": expiry] : keys
        try await access.change(
          .PUT, ClusterAccess.path(kind, access.virtualHost, policyName(of: queue)),
          [
            "pattern": .string(String(pattern)), "apply-to": "queues", "priority": 1_000_000_000,
            "definition": definition.json,
          ])
      }
    }
  }

  /// The definition of each queue's policy; nil if the run's own does not apply to it.
  func policies(of queues: [QueuePlan]) async throws(SystemFailure) -> [QueueSettings?] {
    let (rows, policies) = try await (
      list("queues", query: ClusterAccess.directly), list("policies")
    )
    return queues.map { queue in
      let name = JSONValue.string(policyName(of: queue))
      guard row(of: queue.name, in: rows)?["policy"] == name,
        let definition = policies.first(where: { $0["name"] == name })?["definition"]
      else { return nil }
      return try? QueueSettings(JSONReader(definition, path: "policy"))
    }
  }

  func synchronise(_ queue: QueuePlan) async throws(SystemFailure) {
    try await access.change(
      .POST, ClusterAccess.path("queues", access.virtualHost, queue.name + suffix, "actions"),
      ["action": "sync"])
  }

  func states(_ names: [String], on node: NodeID) async throws(SystemFailure) -> [QueueState] {
    let resource = ClusterAccess.path("queues", access.virtualHost)
    let key = "synchronised_slave_nodes"
    var rows = try await access.get(
      "\(resource)?\(ClusterAccess.directly)", from: node, timeout: ClusterAccess.pollTimeout
    ).rows
    // With the totals, RabbitMQ leaves out the leader and members of a stream.
    if names.contains(where: { row(of: $0, in: rows)?["type"] == "stream" }) {
      let plain = try await access.get(
        "\(resource)?disable_stats=true", from: node, timeout: ClusterAccess.pollTimeout
      ).rows
      rows = rows.filter { $0["type"] != "stream" } + plain.filter { $0["type"] == "stream" }
    }
    // The direct answer can omit synchronised mirrors.
    var statistics: [JSONValue] = []
    if rows.contains(where: { nodes($0[key]).count < nodes($0["slave_nodes"]).count }) {
      statistics = try await access.get(
        "\(resource)?columns=name,\(key)", from: node, timeout: ClusterAccess.pollTimeout
      ).rows
    }
    return names.compactMap { name in
      guard let found = row(of: name, in: rows) else { return nil }
      return state(
        named: name, found,
        synchronised: nodes(found[key]) + nodes(row(of: name, in: statistics)?[key]))
    }
  }

  /// Deletes them, and returns the number of queues and of policies.
  func remove() async throws(SystemFailure) -> (queues: Int, policies: Int) {
    var counts: [Int] = []
    for kind in ["queues", "policies", "operator-policies"] {
      let names = try await list(kind, query: "disable_stats=true").compactMap {
        $0["name"]?.string
      }.filter { $0.hasSuffix(suffix) }
      for name in names {
        try await access.change(.DELETE, ClusterAccess.path(kind, access.virtualHost, name))
      }
      counts.append(names.count)
    }
    return (counts[0], counts[1] + counts[2])
  }

  func list(_ kind: String, query: String = "") async throws(SystemFailure) -> [JSONValue] {
    try await access.get(
      ClusterAccess.path(kind, access.virtualHost) + "?" + query, from: access.answeringNode()
    ).rows
  }

  func row(of name: String, in rows: [JSONValue]) -> JSONValue? {
    rows.first { $0["name"]?.string == name + suffix }
  }

  private func policyName(of queue: QueuePlan) -> String {
    PlannedPolicy.namePrefix + queue.name + suffix
  }

  private func nodes(_ names: JSONValue?) -> [NodeID] {
    (names?.rows ?? []).compactMap(access.id(named:))
  }

  private func state(named name: String, _ row: JSONValue, synchronised: [NodeID]) -> QueueState {
    var leader: NodeID?
    let replicas: [ReplicaState]
    if row["type"] == "quorum" || row["type"] == "stream" {
      let (members, online) = (nodes(row["members"]), nodes(row["online"]))
      leader = online.first {
        $0 == access.id(named: row["leader"]) && online.count * 2 > members.count
      }
      replicas = members.map {
        ReplicaState(node: $0, online: online.contains($0), synchronised: true, depth: nil)
      }
    } else {
      if row["messages"]?.number != nil { leader = access.id(named: row["node"]) }
      replicas = ((leader.map { [$0] } ?? []) + nodes(row["slave_nodes"])).map {
        ReplicaState(
          node: $0, online: true, synchronised: $0 == leader || synchronised.contains($0),
          depth: nil)
      }
    }
    let counts = leader == nil ? .null : row
    return QueueState(
      name: name, leader: leader, replicas: replicas, ready: counts["messages_ready"]?.number,
      unacknowledged: counts["messages_unacknowledged"]?.number)
  }
}
