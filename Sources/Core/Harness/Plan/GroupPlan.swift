import CanonicalJSON
import Environment
package import Operations

/// Consecutive queues of a plan that share a workload, its traffic and a leader node.
package struct GroupPlan: Hashable, Sendable {
  /// The ids that a group may have.
  package static let ids = 0...9_999
  private static let stream: UInt64 = 0x6772_6F75

  package var id: Int
  /// Indices in the plan's queues.
  package var queues: Range<Int>
  package var workload: WorkloadPlan
  package var traffic: Traffic
  /// The node on which the queues are declared.
  package var leader: NodeID
  /// The fewest confirmed messages per queue; the plan's criteria have the lowest of all groups.
  package var minimumConfirmed: Int
  /// The settings that differ from the defaults, for reports.
  package var summary: String

  /// The group of all queues of `plan`, which has no groups itself.
  package init(id: Int, of plan: TestPlan, summary: String = "") {
    self.id = id
    queues = plan.queues.indices
    workload = plan.workload
    traffic = plan.traffic
    leader = plan.leader
    minimumConfirmed = plan.criteria.minimumConfirmed
    self.summary = summary
  }

  /// The component of a queue name, after the scenario's name, that stands for a group.
  package static func nameComponent(id: Int) -> String { id == 0 ? "" : "g\(id)." }

  /// The group that the name of a queue stands for.
  package static func id(inQueueName name: String) -> Int {
    let components = name.utf8.split(separator: UInt8(ascii: "."))
    guard components.count > 3, components[2].first == UInt8(ascii: "g") else { return 0 }
    return Int(String(decoding: components[2].dropFirst(), as: UTF8.self)) ?? 0
  }

  /// The seed of the group's clients. Group 0 has the clients of a plan without groups.
  fileprivate func clientSeed(_ seed: UInt64) -> UInt64 {
    if id == 0 { return seed }
    var draws = SeededGenerator(seed: seed, stream: Self.stream, index: UInt64(id))
    return draws.next()
  }
}

extension TestPlan {
  /// The groups; a plan without any counts as one group.
  package var allGroups: [GroupPlan] { groups.isEmpty ? [GroupPlan(id: 0, of: self)] : groups }

  /// The group that a queue belongs to.
  package func group(of queue: QueueID) -> GroupPlan {
    groups.first { $0.queues.contains(Int(queue.rawValue)) } ?? GroupPlan(id: 0, of: self)
  }

  /// The group of a queue and its settings; nil in a plan without groups.
  package func settingsText(of queue: QueueID) -> String? {
    if groups.isEmpty { return nil }
    let group = self.group(of: queue)
    return "group \(group.id): \(group.summary)"
  }

  /// The plan of one group alone, with queue ids from zero and the seed of the group's clients.
  package func narrowed(to group: GroupPlan) -> TestPlan {
    var plan = self
    plan.groups = []
    plan.seed = group.clientSeed(seed)
    plan.queues = queues[group.queues].map { $0.shifted(by: -group.queues.lowerBound) }
    plan.workload = group.workload
    plan.traffic = group.traffic
    plan.leader = group.leader
    return plan
  }

  /// Adds the queues of `part`, a plan without groups, as a further group.
  package mutating func append(_ part: TestPlan, asGroup id: Int, summary: String) {
    let first = queues.count
    queues += part.queues.map { $0.shifted(by: first) }
    var group = GroupPlan(id: id, of: part, summary: summary)
    group.queues = first..<queues.count
    groups.append(group)
  }

  /// The delivery choices that any group with a queue of one of these types makes.
  package func combinedTraffic(of kinds: [QueueKind] = QueueKind.allCases) -> Traffic {
    if groups.isEmpty { return traffic }
    var combined = Traffic()
    for group in groups where queues[group.queues].contains(where: { kinds.contains($0.kind) }) {
      if group.traffic.resendsUnconfirmed { combined.resendsUnconfirmed = true }
      if group.traffic.acknowledgesAutomatically { combined.acknowledgesAutomatically = true }
      if group.traffic.isTransient { combined.isTransient = true }
    }
    return combined
  }

  /// The traffic of a session that works on `queue`, or on no particular queue.
  package func traffic(of queue: QueueID?) -> Traffic {
    queue.map { group(of: $0).traffic } ?? traffic
  }
}

extension QueuePlan {
  /// The queue with `offset` added to its id and to the ids that it refers to.
  func shifted(by offset: Int) -> QueuePlan {
    var queue = self
    queue.id = id.shifted(by: offset)
    queue.options.deadLetters = options.deadLetters?.shifted(by: offset)
    queue.options.fanOut = options.fanOut?.shifted(by: offset)
    return queue
  }
}

extension QueueID {
  func shifted(by offset: Int) -> QueueID { QueueID(UInt32(Int(rawValue) + offset)) }
}

// MARK: - plan.json

extension GroupPlan {
  var json: JSONValue {
    var members = [
      JSONMember("id", .integer(Int64(id))), JSONMember("summary", .string(summary)),
      JSONMember("queues", .integer(Int64(queues.count))),
      JSONMember("leader", .integer(Int64(leader.rawValue))), JSONMember("workload", workload.json),
      JSONMember("minimum_confirmed", .integer(Int64(minimumConfirmed))),
    ]
    if traffic != Traffic() { members.append(JSONMember("traffic", traffic.json)) }
    return .object(members)
  }

  /// Reads the groups of `plan`, which take its queues in order.
  static func all(_ list: JSONReader, of plan: TestPlan) throws(JSONError) -> [GroupPlan] {
    var groups: [GroupPlan] = []
    var next = 0
    for reader in try list.array() {
      try reader.rejectUnknownMembers(allowed: [
        "id", "summary", "queues", "leader", "workload", "minimum_confirmed", "traffic",
      ])
      var group = GroupPlan(
        id: try reader.integer("id", in: ids), of: plan, summary: try reader.string("summary"))
      let count: Int = try reader.integer("queues", in: 1...Int.max)
      guard count <= plan.queues.count - next else {
        throw try reader.member("queues").mismatch(
          expected: "at most \(plan.queues.count - next), the queues that are left")
      }
      group.queues = next..<next + count
      next += count
      group.leader = NodeID(try reader.integer("leader", in: 1...UInt32(plan.cluster.nodes)))
      group.workload = try WorkloadPlan(reader.object("workload"))
      group.minimumConfirmed = try reader.integer("minimum_confirmed", in: 0...Int.max)
      group.traffic = Traffic()
      if let given = try reader.optional("traffic") { group.traffic = try Traffic(given) }
      guard !groups.contains(where: { $0.id == group.id }) else {
        throw try reader.member("id").mismatch(expected: "an id that no other group has")
      }
      guard group.isSelfContained(in: plan) else {
        throw reader.mismatch(expected: "a group that includes its dead-letter and bound queues")
      }
      groups.append(group)
    }
    guard next == plan.queues.count else {
      throw list.mismatch(expected: "groups with \(plan.queues.count) queues in all")
    }
    return groups
  }

  private func isSelfContained(in plan: TestPlan) -> Bool {
    let options = plan.queues[queues].map(\.options)
    let references = options.compactMap(\.deadLetters) + options.compactMap(\.fanOut)
    return references.allSatisfy { queues.contains(Int($0.rawValue)) }
  }
}
