package import Broker
package import CanonicalJSON

/// A request is one line of JSON: `{"ask":"queues","names":["orders"]}`.
extension ControlRequest {
  private enum Subject: String, CaseIterable {
    case queues
    case cluster
    case transferLeader = "transfer-leader"
    case policies
    case setPolicy = "set-policy"
    case clearPolicy = "clear-policy"
    case shutDown = "shut-down"
  }

  /// The request as it is sent.
  package var json: JSONValue {
    switch self {
    case .queues(let names, let withDigests):
      [
        "ask": "queues", "names": names.map { .array($0.map { .string($0) }) } ?? .null,
        "digests": .bool(withDigests),
      ]
    case .cluster: ["ask": "cluster"]
    case .transferLeader(let queue, let node):
      ["ask": "transfer-leader", "queue": .string(queue), "to": .string(node)]
    case .policies: ["ask": "policies"]
    case .setPolicy(let policy): ["ask": "set-policy", "policy": policy.json]
    case .clearPolicy(let name): ["ask": "clear-policy", "name": .string(name)]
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
    case .transferLeader:
      self = .transferLeader(queue: try request.string("queue"), to: try request.string("to"))
    case .policies: self = .policies
    case .setPolicy: self = .setPolicy(try Policy(request.member("policy")))
    case .clearPolicy: self = .clearPolicy(try request.string("name"))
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
    case .cluster(let running): ["running": .array(running.map { .string($0) })]
    case .policies(let policies): ["policies": .array(policies.map(\.json))]
    case .done: ["done": true]
    case .refused(let reason): ["refused": .string(reason)]
    }
  }

  /// The answer that a node has sent.
  package init(_ answer: JSONReader) throws(JSONError) {
    if let reports = try answer.optional("queues") {
      var queues: [QueueReport] = []
      for report in try reports.array() { queues.append(try QueueReport(report)) }
      self = .queues(queues)
    } else if let nodes = try answer.optional("running") {
      self = .cluster(running: try nodes.strings())
    } else if let policies = try answer.optional("policies") {
      self = .policies(try policies.array().map { (one) throws(JSONError) in try Policy(one) })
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
    ]
  }

  fileprivate init(_ policy: JSONReader) throws(JSONError) {
    try policy.rejectUnknownMembers(allowed: ["name", "pattern", "priority", "definition"])
    let definition = try policy.member("definition")
    guard case .object = definition.value else { throw definition.mismatch(expected: "an object") }
    self.init(
      name: try policy.string("name"), pattern: try policy.string("pattern"),
      priority: try policy.optional("priority")?.integer(in: Int32.min...Int32.max) ?? 0,
      definition: definition.value.text())
  }
}

extension QueueReport {
  fileprivate var json: JSONValue {
    [
      "name": .string(name), "quorum": .bool(type == .quorum),
      "leader": leader.map { .string($0) } ?? .null,
      "members": .array(members.map { .string($0) }), "replica": replica?.json ?? .null,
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
  }
}

extension ReplicaReport {
  fileprivate var json: JSONValue {
    [
      "term": .integer(Int64(clamping: term)), "applied": .integer(Int64(clamping: applied)),
      "ready": .integer(Int64(ready)), "held": .integer(Int64(held)),
      "digest": digest.map { .hex($0) } ?? .null,
    ]
  }

  fileprivate init(_ replica: JSONReader) throws(JSONError) {
    self.init(
      term: try replica.integer("term"), applied: try replica.integer("applied"),
      ready: try replica.integer("ready"), held: try replica.integer("held"),
      digest: try replica.optional("digest")?.hex())
  }
}

extension JSONReader {
  fileprivate func strings() throws(JSONError) -> [String] {
    var strings: [String] = []
    for element in try array() { strings.append(try element.string()) }
    return strings
  }
}
