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
}

extension GroupPlan {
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
      if group.traffic.failsOver { combined.failsOver = true }
      if group.traffic.staysCancelled { combined.staysCancelled = true }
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
  /// The groups of a plan, which take its queues in order.
  static func list(of queues: [QueuePlan], _ cluster: ClusterPlan) -> JSONCodec<[GroupPlan]> {
    JSONCodec(write: JSONCodec.list(codec(after: [], of: queues, cluster)).write) { list in
      var groups: [GroupPlan] = []
      for reader in try list.array() {
        let group = try codec(after: groups, of: queues, cluster).read(reader)
        guard group.isSelfContained(among: queues) else {
          throw reader.mismatch(expected: "a group that includes its dead-letter and bound queues")
        }
        groups.append(group)
      }
      if groups.last?.queues.upperBound ?? 0 == queues.count { return groups }
      throw list.mismatch(expected: "groups with \(queues.count) queues in all")
    }
  }

  private static func codec(
    after earlier: [GroupPlan], of queues: [QueuePlan], _ cluster: ClusterPlan
  ) -> JSONCodec<Self> {
    .object(isStrict: true) { field in
      let id = try field("id", \.id, .integer(in: ids))
      try field.require(
        !earlier.contains { $0.id == id }, "id", expected: "an id that no other group has")
      let summary = try field("summary", \.summary, .string)
      let count = try field("queues", \.queues.count, .integer(in: 1...Int.max))
      let first = earlier.last?.queues.upperBound ?? 0
      let left = queues.count - first
      try field.require(
        count <= left, "queues", expected: "at most \(left), the queues that are left")
      let leader = try field("leader", \.leader, .node(of: cluster.nodes))
      let workload = try field("workload", \.workload, .record)
      let minimum = try field("minimum_confirmed", \.minimumConfirmed, .count)
      return GroupPlan(
        id: id, queues: first..<first + count, workload: workload,
        traffic: try field("traffic", \.traffic, .record, omitting: Traffic()), leader: leader,
        minimumConfirmed: minimum, summary: summary)
    }
  }

  private func isSelfContained(among all: [QueuePlan]) -> Bool {
    let options = all[queues].map(\.options)
    let references = options.compactMap(\.deadLetters) + options.compactMap(\.fanOut)
    return references.allSatisfy { queues.contains(Int($0.rawValue)) }
  }
}
