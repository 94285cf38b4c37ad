import CanonicalJSON
import Environment
package import Harness
package import Operations
import YAMLDocuments

/// One entry of a scenario's `groups`, as it is written.
package struct ScenarioGroup: Hashable, Sendable {
  package var id: Int
  package var kinds: [QueueKind]
  /// The number of queues of each type.
  package var queues = 1
  package var workload: WorkloadChoice?
  package var traffic: TrafficChoice?
  /// The group's policy keys and queue arguments.
  package var configuration = ConfigurationChoice()
  package var replication = ReplicationChoice()
  package var leader = NodeID(1)
  package var minimumConfirmed: Int?

  package init(id: Int, kinds: [QueueKind]) {
    self.id = id
    self.kinds = kinds
  }
}

extension Scenario {
  /// The deadlines of a scenario that sets none, at the default net tick time.
  package static let defaultDeadlines = Deadlines(
    open: .seconds(60), operation: .seconds(15), confirm: .seconds(20), recovery: .seconds(180),
    drain: .seconds(120))
  /// The longest outage that `bounded-unavailability` allows by default.
  package static let defaultUnavailabilityBound = Duration.seconds(60)

  /// The deadlines of a scenario that sets none, at this net tick time.
  package static func defaultDeadlines(netTick: Duration) -> Deadlines {
    defaultDeadlines.extended(from: usualNetTick, to: netTick)
  }

  /// Those of `kinds` that one of its groups has; all of them if it has no groups.
  package func groupKinds(among kinds: [QueueKind]) -> [QueueKind] {
    groups.isEmpty ? kinds : kinds.filter { kind in groups.contains { $0.kinds.contains(kind) } }
  }

  /// The scenario with the queues of one group, and without the configuration that all share.
  package func narrowed(to group: ScenarioGroup) -> Scenario {
    var scenario = self
    scenario.groups = []
    scenario.expectation = nil
    scenario.queues = group.queues
    scenario.workload = group.workload
    scenario.traffic = group.traffic
    scenario.configuration = group.configuration
    scenario.replication = group.replication
    return scenario
  }
}

extension Deadlines {
  /// The deadlines for a longer net tick time than they were meant for. The liveness checkers allow
  /// a cluster four net ticks to recover and to requeue, so a run has to wait that much longer.
  package func extended(from intended: Duration, to netTick: Duration) -> Deadlines {
    let extra = max(.zero, netTick - intended) * 4
    var deadlines = self
    deadlines.recovery += extra
    deadlines.drain += extra
    return deadlines
  }
}

/// Reads the key `groups`.
struct GroupReader {
  static let members = [
    "id", "types", "queues", "workload", "traffic", "queue-args", "policy", "mirroring",
    "group-size", "leader", "min-confirmed",
    "operator-policy",
  ]

  let root: JSONReader
  let document: YAMLDocument
  let nodes: Int

  func read() throws(JSONError) -> [ScenarioGroup] {
    guard let list = try root.optional("groups") else { return [] }
    for name in ["queues", "workload", "traffic"] {
      guard let member = try root.optional(name) else { continue }
      throw member.superfluous("with groups, each group sets its own \(name)")
    }
    let entries = try list.array()
    guard (1...ScenarioDraft.maximumGroups).contains(entries.count) else {
      throw list.mismatch(expected: "1 to \(ScenarioDraft.maximumGroups) groups")
    }
    var groups: [ScenarioGroup] = []
    for entry in entries {
      let group = try self.group(entry, index: groups.count)
      guard !groups.contains(where: { $0.id == group.id }) else {
        throw .field(
          path: entry.path, found: "a second group with the id \(group.id)",
          expected: "distinct ids; a group without one has its position, from 0")
      }
      groups.append(group)
    }
    return groups
  }

  private func group(_ entry: JSONReader, index: Int) throws(JSONError) -> ScenarioGroup {
    try entry.rejectUnknownMembers(allowed: Self.members)
    let id: Int? = try entry.optional("id")?.integer(in: GroupPlan.ids)
    var group = ScenarioGroup(id: id ?? index, kinds: try kinds(entry))
    if let queues = try entry.optional("queues") {
      group.queues = try queues.integer(in: 1...Scenario.mostQueues)
    }
    group.workload = try ScenarioReader(root: entry, aim: .mirrored).workload()
    group.workload?.locate(in: document, at: "\(entry.path).workload")
    if let traffic = try entry.optional("traffic") { group.traffic = try TrafficChoice(traffic) }
    group.configuration = try ConfigurationReader(root: entry, document: document).read()
    if let mirroring = try entry.optional("mirroring") {
      group.replication = try mirroring.replicationChoice(nodes: nodes)
    }
    group.replication.groupSize = try entry.optional("group-size")?.replicaCount(nodes: nodes)
    if let leader = try entry.optional("leader") { group.leader = try node(leader) }
    group.minimumConfirmed = try entry.optional("min-confirmed")?.integer(in: 1...1_000_000)
    let shared = try root.optional("mirroring")?.replicationChoice(nodes: nodes).named
    let named = group.replication.named ?? (group.replication.replicas == nil ? shared : nil)
    if let named, group.kinds.contains(.mirrored), !named.contains(group.leader) {
      throw .field(
        path: entry.path, found: "mirroring nodes without \(group.leader)",
        expected: "a list that includes the group's leader")
    }
    return group
  }

  private func kinds(_ entry: JSONReader) throws(JSONError) -> [QueueKind] {
    guard let types = try entry.optional("types") else { return QueueKind.defaults }
    var kinds: [QueueKind] = []
    for item in types.oneOrMany {
      guard let kind = QueueKind(written: try item.string()), !kinds.contains(kind) else {
        throw item.mismatch(expected: "classic, mirrored, quorum or stream, each at most once")
      }
      kinds.append(kind)
    }
    guard !kinds.isEmpty else { throw types.mismatch(expected: "at least one queue type") }
    return kinds
  }

  private func node(_ reader: JSONReader) throws(JSONError) -> NodeID {
    let name = try reader.string().lowercased()
    let all = (1...nodes).map { NodeID(UInt32($0)) }
    guard let node = all.first(where: { $0.description == name }) else {
      throw reader.mismatch(expected: "n1 to n\(nodes)")
    }
    return node
  }
}

extension Scenario {
  /// Reads the key `deadlines`.
  mutating func readDeadlines(_ reader: JSONReader) throws(JSONError) {
    try reader.rejectUnknownMembers(allowed: [
      "open", "operation", "confirm", "recovery", "drain", "outage",
    ])
    func time(_ name: String, or standard: Duration) throws(JSONError) -> Duration {
      try reader.optional(name)?.time(atLeast: .seconds(1)) ?? standard
    }
    let standard = Self.defaultDeadlines(netTick: netTick ?? Self.usualNetTick)
    deadlines = Deadlines(
      open: try time("open", or: standard.open),
      operation: try time("operation", or: standard.operation),
      confirm: try time("confirm", or: standard.confirm),
      recovery: try time("recovery", or: standard.recovery),
      drain: try time("drain", or: standard.drain))
    unavailabilityBound = try time("outage", or: Self.defaultUnavailabilityBound)
  }
}
