package import Broker
package import CanonicalJSON

/// A request is one line of JSON: `{"ask":"queues","names":["orders"]}`.
extension ControlRequest {
  private enum Subject: String, CaseIterable {
    case queues
    case cluster
    case clusterStatus = "cluster-status"
    case syncQueue = "sync-queue"
    case cancelSyncQueue = "cancel-sync-queue"
    case transferLeader = "transfer-leader"
    case policies
    case setPolicy = "set-policy"
    case clearPolicy = "clear-policy"
    case operate
    case shutDown = "shut-down"
  }

  /// The request as it is sent.
  package var json: JSONValue {
    switch self {
    case .queues(let names, let withDigests):
      [
        "ask": "queues", "names": names.map { .texts($0) } ?? .null,
        "digests": .bool(withDigests),
      ]
    case .cluster: ["ask": "cluster"]
    case .clusterStatus: ["ask": "cluster-status"]
    case .syncQueue(let queue): ["ask": "sync-queue", "queue": .string(queue)]
    case .cancelSyncQueue(let queue): ["ask": "cancel-sync-queue", "queue": .string(queue)]
    case .transferLeader(let queue, let node):
      ["ask": "transfer-leader", "queue": .string(queue), "to": .string(node)]
    case .policies: ["ask": "policies"]
    case .setPolicy(let policy): ["ask": "set-policy", "policy": policy.json]
    case .clearPolicy(let name): ["ask": "clear-policy", "name": .string(name)]
    case .operate(let request): ["ask": "operate", "request": request.json]
    case .shutDown: ["ask": "shut-down"]
    }
  }

  /// The request that somebody has sent.
  package init(_ request: JSONReader) throws(JSONError) {
    switch try request.choice("ask", of: Subject.self) {
    case .queues:
      self = .queues(
        try request.optional("names")?.strings(),
        withDigests: try request.optional("digests")?.bool() ?? false)
    case .cluster: self = .cluster
    case .clusterStatus: self = .clusterStatus
    case .syncQueue: self = .syncQueue(try request.string("queue"))
    case .cancelSyncQueue: self = .cancelSyncQueue(try request.string("queue"))
    case .transferLeader:
      self = .transferLeader(queue: try request.string("queue"), to: try request.string("to"))
    case .policies: self = .policies
    case .setPolicy: self = .setPolicy(try Policy(request.member("policy")))
    case .clearPolicy: self = .clearPolicy(try request.string("name"))
    case .operate: self = .operate(try OperatorRequest(request.member("request")))
    case .shutDown: self = .shutDown
    }
  }
}

/// An answer is one line of JSON, whose only member says what it is.
extension ControlAnswer {
  /// The answer as it is sent.
  package var json: JSONValue {
    switch self {
    case .queues(let reports): ["queues": .array(reports.map(\.json))]
    case .cluster(let running): ["running": .texts(running)]
    case .clusterStatus(let status): ["status": status.json]
    case .policies(let policies): ["policies": .array(policies.map(\.json))]
    case .voters(let nodes): ["voters": .texts(nodes)]
    case .operatorStatus(let status): ["operatorStatus": status.json]
    case .done: ["done": true]
    case .refused(let reason): ["refused": .string(reason)]
    }
  }

  /// The answer that a node has sent.
  package init(_ answer: JSONReader) throws(JSONError) {
    if let reports = try answer.optional("queues") {
      self = .queues(try reports.array().map { (one) throws(JSONError) in try QueueReport(one) })
    } else if let nodes = try answer.optional("running") {
      self = .cluster(running: try nodes.strings())
    } else if let status = try answer.optional("status") {
      self = .clusterStatus(try ClusterStatus(status))
    } else if let policies = try answer.optional("policies") {
      self = .policies(try policies.array().map { (one) throws(JSONError) in try Policy(one) })
    } else if let nodes = try answer.optional("voters") {
      self = .voters(try nodes.strings())
    } else if let status = try answer.optional("operatorStatus") {
      self = .operatorStatus(try OperatorStatus(status))
    } else if let reason = try answer.optional("refused") {
      self = .refused(try reason.string())
    } else {
      _ = try answer.bool("done")
      self = .done
    }
  }
}

extension Policy {
  fileprivate var json: JSONValue {
    [
      "name": .string(name), "pattern": .string(pattern), "priority": .integer(Int64(priority)),
      "definition": (try? JSONValue(parsing: definition)) ?? .null,
      "apply-to": .string(applyTo.rawValue), "active": .bool(isActive),
    ]
  }

  fileprivate init(_ policy: JSONReader) throws(JSONError) {
    try policy.rejectUnknownMembers(allowed: [
      "name", "pattern", "priority", "definition", "apply-to", "active",
    ])
    let definition = try policy.member("definition")
    guard case .object = definition.value else { throw definition.mismatch(expected: "an object") }
    let target = try policy.optional("apply-to")?.choice(of: Target.self) ?? .all
    self.init(
      name: try policy.string("name"), pattern: try policy.string("pattern"),
      priority: try policy.optional("priority")?.integer(in: Int32.min...Int32.max) ?? 0,
      definition: definition.value.text(), applyTo: target,
      isActive: try policy.optional("active")?.bool() ?? true)
  }
}

extension ClusterStatus {
  fileprivate var json: JSONValue {
    [
      "node": .string(node), "nodes": .texts(nodes), "running": .texts(running),
      "partitions": .texts(partitions), "paused": .bool(isPaused),
    ]
  }

  fileprivate init(_ status: JSONReader) throws(JSONError) {
    self.init(
      node: try status.string("node"), nodes: try status.member("nodes").strings(),
      running: try status.member("running").strings(),
      partitions: try status.member("partitions").strings(), isPaused: try status.bool("paused"))
  }
}

extension MirrorList {
  fileprivate var json: JSONValue {
    ["mirrors": .texts(mirrors), "synchronised": .texts(synchronised)]
  }

  fileprivate init(_ report: JSONReader) throws(JSONError) {
    self.init(
      mirrors: try report.member("mirrors").strings(),
      synchronised: try report.member("synchronised").strings())
  }
}

extension QueueReport {
  fileprivate var json: JSONValue {
    let replicaJSON: JSONValue = replica?.json ?? JSONValue.null
    let mirroringJSON: JSONValue = mirroring?.json ?? JSONValue.null
    return [
      "name": .string(name), "quorum": .bool(type == .quorum), "leader": .optionalText(leader),
      "members": .texts(members), "replica": replicaJSON, "policy": .optionalText(policy),
      "mirroring": mirroringJSON, "durable": .bool(isDurable), "autoDelete": .bool(isAutoDelete),
      "exclusive": .bool(isExclusive),
    ]
  }

  fileprivate init(_ report: JSONReader) throws(JSONError) {
    self.init(
      name: try report.string("name"), type: try report.bool("quorum") ? .quorum : .classic,
      leader: try report.optional("leader")?.string(),
      members: try report.member("members").strings(),
      replica: try report.optional("replica").map { (replica) throws(JSONError) in
        try ReplicaReport(replica)
      })
    policy = try report.optional("policy")?.string()
    if let mirrors = try report.optional("mirroring") { mirroring = try MirrorList(mirrors) }
    isDurable = try report.optional("durable")?.bool() ?? true
    isAutoDelete = try report.optional("autoDelete")?.bool() ?? false
    isExclusive = try report.optional("exclusive")?.bool() ?? false
  }
}

extension ReplicaReport {
  fileprivate var json: JSONValue {
    [
      "term": .integer(Int64(clamping: term)), "applied": .integer(Int64(clamping: applied)),
      "ready": .integer(Int64(ready)), "held": .integer(Int64(held)),
      "digest": digest.map { .hex($0) } ?? .null, "consumers": .integer(Int64(consumers)),
    ]
  }

  fileprivate init(_ replica: JSONReader) throws(JSONError) {
    self.init(
      term: try replica.integer("term"), applied: try replica.integer("applied"),
      ready: try replica.integer("ready"), held: try replica.integer("held"),
      digest: try replica.optional("digest")?.hex())
    if try replica.optional("consumers") != nil { consumers = try replica.integer("consumers") }
  }
}

extension JSONReader {
  func strings() throws(JSONError) -> [String] {
    try array().map { (element) throws(JSONError) in try element.string() }
  }
}
