import Broker
import BrokerServer
import Program
import CanonicalJSON
import Environment
import Hosts

/// Runs the commands of `stoat ctl` against one node.
struct CtlSession {
  /// The node's control socket.
  let path: String
  let timeout: Duration
  let output: CtlOutput

  func setPolicy(_ policy: Policy) async throws {
    output.banner(
      "Setting policy \"\(policy.name)\" for pattern \"\(policy.pattern)\" to "
        + "\"\(policy.definition)\" with priority \"\(policy.priority)\" for vhost \"/\" ...")
    do throws(PolicyError) {
      try policy.validate()
    } catch {
      throw CommandFailure(ExitStatus.corrupt, "invalid policy: \(error.description)")
    }
    _ = try await ask(.setPolicy(policy))
    for warning in policy.warnings { Terminal.complain("warning: \(warning)") }
  }

  func clearPolicy(_ name: String) async throws {
    output.banner("Clearing policy \"\(name)\" on vhost \"/\" ...")
    _ = try await ask(.clearPolicy(name))
  }

  func listPolicies() async throws {
    output.banner("Listing policies for vhost \"/\" ...")
    guard case .policies(let policies) = try await ask(.policies) else { throw unexpectedReply }
    var columns = ["vhost", "name", "pattern", "apply-to", "definition", "priority"]
    if output.format == .json { columns.append("active") }
    var rows: [[JSONValue]] = []
    for policy in policies {
      let texts = ["/", policy.name, policy.pattern, policy.applyTo.rawValue, policy.definition]
      var row = texts.map { JSONValue.string($0) }
      row.append(.integer(Int64(policy.priority)))
      if output.format == .json { row.append(.bool(policy.isActive)) }
      rows.append(row)
    }
    output.table(columns: columns, rows: rows)
    for warning in policies.flatMap(\.warnings) { Terminal.complain("warning: \(warning)") }
  }

  func listQueues(_ columns: [QueueColumn]) async throws {
    output.banner("Listing queues for vhost / ...")
    let node = try await status().node
    guard case .queues(let queues) = try await ask(.queues(nil)) else { throw unexpectedReply }
    let rows: [[JSONValue]] = queues.map { queue in columns.map { $0.value(of: queue, on: node) } }
    output.table(columns: columns.map(\.rawValue), rows: rows)
    let lacksCounts = rows.contains { row in
      zip(columns, row).contains { $0.0.isCount && $0.1 == JSONValue.null }
    }
    if lacksCounts, !output.isQuiet {
      Terminal.complain("\(node) has no counts for some queues; ask the node in their pid column")
    }
  }

  /// Waits until every mirror is synchronised, as rabbitmqctl does.
  func syncQueue(_ name: String) async throws {
    output.banner("Synchronising queue '\(name)' in vhost '/' ...")
    _ = try await ask(.syncQueue(name))
    let deadline = ContinuousClock.now + timeout
    while ContinuousClock.now < deadline {
      guard case .queues(let queues) = try await ask(.queues([name])) else { throw unexpectedReply }
      guard let mirroring = queues.first?.mirroring else {
        throw CommandFailure(ExitStatus.unavailable, "queue '\(name)' is no longer mirrored")
      }
      if mirroring.mirrors.allSatisfy({ mirroring.synchronised.contains($0) }) { return }
      await LocalHost().pause(.milliseconds(100))
    }
    throw CommandFailure(
      ExitStatus.failure, "timed out: queue '\(name)' still has unsynchronised mirrors")
  }

  func cancelSyncQueue(_ name: String) async throws {
    output.banner("Stopping synchronising queue '\(name)' in vhost '/' ...")
    _ = try await ask(.cancelSyncQueue(name))
  }

  func clusterStatus() async throws {
    let cluster = try await status()
    if output.format == .json { return Terminal.say(Self.json(of: cluster).text()) }
    output.banner("Cluster status of node \(cluster.node) ...")
    var partitions: [String] = []
    if !cluster.partitions.isEmpty {
      let peers = cluster.partitions.joined(separator: ", ")
      partitions.append("Node \(cluster.node) cannot communicate with \(peers)")
    }
    var sections: [(title: String, lines: [String])] = [
      ("Disk Nodes", cluster.nodes), ("Running Nodes", cluster.running),
      ("Network Partitions", partitions),
    ]
    if cluster.isPaused { sections.append(("Paused Nodes", [cluster.node])) }
    let paragraphs = sections.flatMap { title, lines in
      [title, lines.isEmpty ? "(none)" : lines.joined(separator: "\n")]
    }
    Terminal.say(Terminal.printable(paragraphs.joined(separator: "\n\n")))
  }

  private static func json(of cluster: ClusterStatus) -> JSONValue {
    [
      "disk_nodes": .texts(cluster.nodes), "running_nodes": .texts(cluster.running),
      "partitions": cluster.partitions.isEmpty ? [:] : [cluster.node: .texts(cluster.partitions)],
      "paused": .bool(cluster.isPaused),
    ]
  }

  private func status() async throws -> ClusterStatus {
    guard case .clusterStatus(let cluster) = try await ask(.clusterStatus) else {
      throw unexpectedReply
    }
    return cluster
  }

  private func ask(_ request: ControlRequest) async throws -> ControlAnswer {
    let answer: ControlAnswer
    do throws(SystemFailure) {
      answer = try await NodeControl(on: LocalHost(), path: path).send(request, timeout: timeout)
    } catch {
      if error.kind == .timedOut { throw CommandFailure(ExitStatus.failure, error.description) }
      throw CommandFailure(
        ExitStatus.unavailable,
        "\(error.description); start a node with stoat broker, or select one with --data or "
          + "--control")
    }
    if case .refused(let reason) = answer { throw CommandFailure(ExitStatus.unavailable, reason) }
    return answer
  }

  private var unexpectedReply: CommandFailure {
    CommandFailure(ExitStatus.failure, "the node at \(path) sent an unexpected reply")
  }
}
