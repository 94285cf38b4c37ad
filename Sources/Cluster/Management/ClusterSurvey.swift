import CanonicalJSON
package import Environment
package import Features
import Operations

/// What an attached cluster reports about itself before a run is planned.
package struct ClusterSurvey: Hashable, Sendable {
  private static let advice = "if a run was killed, stoat heal restores the cluster"

  /// Per node: without a configured `cluster_name`, each may give its own.
  package private(set) var names: [String] = []
  package let version: String
  package let netTick: Duration
  package let usesKhepri: Bool
  /// Whether the management API refuses to change operator policies.
  let locksOperatorPolicies: Bool
  /// The operator policies of the virtual host that Stoat cannot outrank for that reason.
  let fixedOperatorPolicies: [String]
  /// Per node: the port of the Erlang distribution.
  let peerPorts: [Int]

  /// Only reads. Throws if the faults file does not describe this cluster.
  package init(of access: ClusterAccess) async throws(SystemFailure) {
    for id in access.ids { names.append(try await Self.clusterName(at: id, access)) }
    let tags = try await access.get("whoami")["tags"]
    guard
      tags?.rows.contains("administrator") == true
        || tags?.string?.fields(separatedBy: ",").contains("administrator") == true
    else {
      throw SystemFailure(
        .unavailable,
        "the management user needs the administrator tag, to see all clients and to set policies")
    }
    if let complaint = await access.complaint(about: access.views(timeout: .seconds(15))) {
      throw SystemFailure(.unavailable, "the cluster is not healthy: \(complaint); \(Self.advice)")
    }
    var rows: [JSONValue] = []
    _ = try await eventually(within: ClusterAccess.statisticsDelay) {
      () async throws(SystemFailure) in
      rows = try await access.get("nodes?columns=name,net_ticktime,mem_alarm,disk_free_alarm").rows
      return rows.contains { $0["net_ticktime"]?.number != nil }
    }
    if let unlisted = rows.first(where: { access.id(named: $0["name"]) == nil })?["name"]?.string {
      throw SystemFailure(
        .rejected,
        "the cluster also has the node \(unlisted): add it to the faults file and the URIs")
    }
    try Self.checkAlarms(in: rows)
    let overview = try await access.get("overview")
    locksOperatorPolicies = overview["is_op_policy_updating_enabled"] == false
    fixedOperatorPolicies =
      locksOperatorPolicies
      ? try await access.get(ClusterAccess.path("operator-policies", access.virtualHost)).rows
        .compactMap { $0["name"]?.string } : []
    let listeners = overview["listeners"]?.rows.filter {
      $0["protocol"] == "clustering" || $0["protocol"] == "clustering/ssl"
    }
    peerPorts = access.ids.map { id in
      listeners?.first { access.id(named: $0["node"]) == id }?["port"]?.number ?? 25_672
    }
    guard let seconds = rows.compactMap({ $0["net_ticktime"]?.number }).max(),
      (1...86_400).contains(seconds)
    else {
      throw SystemFailure(
        .unavailable,
        "the management API reports no node statistics, which show the net tick and partitions: "
          + "set management_agent.disable_metrics_collector and management.disable_stats to false"
      )
    }
    netTick = .seconds(seconds)
    version = overview["rabbitmq_version"]?.string ?? "unknown"
    usesKhepri = try await access.get("feature-flags").rows.contains {
      $0["name"] == "khepri_db" && $0["state"] == "enabled"
    }
  }

  /// Nil if the API reports no version.
  package var release: BrokerRelease? { BrokerRelease(version) }

  package var warnings: [String] {
    if fixedOperatorPolicies.isEmpty { return [] }
    return [
      "the cluster locks its operator policies (\(fixedOperatorPolicies.joined(separator: ", "))), "
        + "so they may apply to Stoat's queues, and what their limits drop counts as lost; to "
        + "avoid that, use a virtual host without them"
    ]
  }

  /// An alarm on one node blocks the publishers of all.
  private static func checkAlarms(in nodes: [JSONValue]) throws(SystemFailure) {
    for (key, resource) in [("mem_alarm", "memory"), ("disk_free_alarm", "disk")] {
      guard let name = nodes.first(where: { $0[key] == true })?["name"]?.string else { continue }
      throw SystemFailure(
        .unavailable, "the cluster is not healthy: \(name) has a \(resource) alarm")
    }
  }

  private static func clusterName(at id: NodeID, _ access: ClusterAccess)
    async throws(SystemFailure) -> String
  {
    let (name, overview): (String, JSONValue)
    name = access[id].entry.name
    do throws(SystemFailure) {
      overview = try await access.get(
        "overview?disable_stats=true", from: id, timeout: .seconds(15))
    } catch {
      throw SystemFailure(.unavailable, "\(name): \(error); \(advice)")
    }
    guard access.id(named: overview["node"]) == id, let cluster = overview["cluster_name"]?.string
    else {
      throw SystemFailure(
        .rejected,
        "\(access[id].api.name) is that of "
          + "\(overview["node"]?.string ?? "no node that this user may see"), not of \(name): "
          + "give each node its own URL in the faults file"
      )
    }
    return cluster
  }
}
