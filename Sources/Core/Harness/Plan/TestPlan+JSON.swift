import Environment
package import CanonicalJSON
import Operations

extension TestPlan: JSONRecord {
  /// plan.json. Its digest covers the order of the keys, so a new key must be `omitting`.
  package static let codec = JSONCodec<TestPlan>.object(isStrict: true) { field in
    let version = try field("format_version", { _ in formatVersion }, .integer(in: 1...Int.max))
    try field.require(
      version == formatVersion, "format_version",
      expected: "\(formatVersion), the only supported format version")
    let declared = try RunExtensions(declaredIn: field.reader)
    let generator = try field("generator_version", \.generatorVersion, .integer(in: 1...Int.max))
    let name = try field("name", \.name, .string)
    let seed = try field("seed", \.seed, .hex)
    let cluster = try field("cluster", \.cluster, .record)
    let leader = try field("leader", \.leader, .node(of: cluster.nodes))
    let queues = try field("queues", \.queues, QueuePlan.list(declared))
    let workload = try field("workload", \.workload, .record)
    let schedule = try field("schedule", \.schedule, FaultSchedule.codec(nodes: cluster.nodes))
    let load = try field("load_ns", \.load, .duration)
    let loadExtension = try field("load_extension_ns", \.loadExtension, .duration, omitting: .zero)
    let tail = try field("tail_ns", \.tail, .optional(.duration), omitting: nil)
    let traffic = try field("traffic", \.traffic, .record, omitting: Traffic())
    let simulator = try field("simulator", \.simulator, .optional(.record), omitting: nil)
    let groups = try field("groups", \.groups, GroupPlan.list(of: queues, cluster), omitting: [])
    var plan = try TestPlan(
      name: name, seed: seed, generatorVersion: generator, cluster: cluster, leader: leader,
      queues: queues, workload: workload, schedule: schedule, load: load,
      deadlines: field("deadlines", \.deadlines, Deadlines.codec),
      criteria: field("criteria", \.criteria, Criteria.codec))
    (plan.loadExtension, plan.tail) = (loadExtension, tail)
    (plan.traffic, plan.simulator, plan.groups) = (traffic, simulator, groups)
    plan.needsEveryFault = try field("needs_every_fault", \.needsEveryFault, .bool, omitting: false)
    plan.exercises = try field("exercises", \.exercises, .list(.choice), omitting: [])
    plan.application = try field("application", \.application, .optional(.record), omitting: nil)
    let stored = try field(RunExtensions.key, \.extensions, .record, omitting: RunExtensions())
    if stored != plan.usedExtensions { plan.storedExtensions = stored }
    return plan
  }

  /// Reads `plan.json`; an error names the line, or the field with its value.
  package init(parsing text: String) throws(JSONError) {
    try self.init(JSONReader(JSONValue(parsing: text), path: "plan"))
  }

  /// The bytes of `plan.json`.
  package var canonicalText: String { json.text(pretty: true) }

  /// A digest for telling plans apart, not for security: FNV-1a with 64 bits, in hexadecimal.
  package var digest: String { String(FNV1a.hash64(canonicalText.utf8), radix: 16) }
}

extension ClusterPlan: JSONRecord {
  package static let codec = JSONCodec<Self>.object(isStrict: true) { field in
    var cluster = try ClusterPlan(field, maximumNodes: 9)
    cluster.configuration = try field("configuration", \.configuration, .record, omitting: .init())
    cluster.distributionBuffer = try field(
      "distribution_buffer", \.distributionBuffer, .optional(.record), omitting: nil)
    return cluster
  }

  /// The keys that plans and results have in common.
  package init(_ field: JSONFields<Self>, maximumNodes: Int) throws {
    try self.init(
      nodes: field("nodes", \.nodes, .integer(in: 1...maximumNodes)),
      partitionHandling: field("partition_handling", \.partitionHandling, .choice),
      netTick: field("net_tick_ns", \.netTick, .duration),
      bootDeadline: field("boot_deadline_ns", \.bootDeadline, .duration))
  }
}

extension QueuePlan {
  /// A queue's id is its index in the list.
  fileprivate static func list(_ declared: RunExtensions) -> JSONCodec<[QueuePlan]> {
    .list { codec(id: UInt32($0), last: UInt32($1 - 1), declared) }
  }

  private static func codec(id: UInt32, last: UInt32, _ declared: RunExtensions) -> JSONCodec<Self>
  {
    .object(isStrict: true) { field in
      var queue = try QueuePlan(
        id: field("id", \.id, .queue(in: id...id)),
        name: field("name", \.name, .string),
        kind: field("kind", \.kind, .choice),
        mirroring: field("mirroring", \.mirroring, .record),
        groupSize: field("group_size", \.groupSize, .integer(in: 0...9)),
        options: field("options", \.options, QueueOptions.codec(.optional(.queue(in: 0...last)))),
        required: field("required", \.required, .list(declared.guarantee)),
        claimed: field("claimed", \.claimed, .list(declared.guarantee), omitting: []))
      queue.waived = try field("waived", \.waived, .list(declared.guarantee), omitting: [])
      queue.policy = try field("policy", \.policy, .record, omitting: [:])
      queue.operatorPolicy = try field("operator_policy", \.operatorPolicy, .record, omitting: [:])
      queue.usage = try field("usage", \.usage, .optional(.record), omitting: nil)
      return queue
    }
  }
}

extension Mirroring: JSONRecord {
  package static let codec = JSONCodec<Self>.object(isStrict: true) { field in
    var policy = try Mirroring(
      replicas: field("replicas", \.replicas, .integer(in: 0...9)),
      syncMode: field("sync_mode", \.syncMode, .choice),
      promoteOnFailure: field("promote_on_failure", \.promoteOnFailure, .choice),
      named: field("nodes", \.named, .list(.node(of: 9)), omitting: []))
    policy.promoteOnShutdown = try field(
      "promote_on_shutdown", \.promoteOnShutdown, .optional(.choice), omitting: nil)
    return policy
  }
}

extension QueueOptions {
  fileprivate static func codec(_ queue: JSONCodec<QueueID?>) -> JSONCodec<Self> {
    .object(isStrict: true) { field in
      var options = try QueueOptions(
        messageTTL: field("message_ttl_ns", \.messageTTL, .duration),
        deadLetters: field("dead_letters", \.deadLetters, queue),
        deadLettersSurely: field("dead_letters_surely", \.deadLettersSurely, .bool),
        singleActiveConsumer: field("single_active_consumer", \.singleActiveConsumer, .bool),
        expiry: field("expiry_ns", \.expiry, .duration),
        deliveryLimit: field(
          "delivery_limit", { max(0, $0.deliveryLimit) }, .integer(in: 1...Int.max), omitting: 0))
      options.fanOut = try field("fan_out", \.fanOut, queue, omitting: nil)
      options.arguments = try field("arguments", \.arguments, .record, omitting: [:])
      return options
    }
  }
}

extension WorkloadPlan: JSONRecord {
  package static let codec = JSONCodec<Self>.object(isStrict: true) { field in
    try WorkloadPlan(
      name: field("name", \.name, .string), settings: field("parameters", \.settings, parameters))
  }

  private static let parameters = JSONCodec<WorkloadSettings>(
    write: { .object($0.entries.map { JSONMember($0.name, .integer($0.value)) }) },
    read: { try WorkloadSettings($0.members().map { try .init($0.name, $0.reader.integer()) }) })
}

extension Deadlines {
  fileprivate static let codec = JSONCodec<Self>.object(isStrict: true) { field in
    try Deadlines(
      open: field("open_ns", \.open, .duration),
      operation: field("operation_ns", \.operation, .duration),
      confirm: field("confirm_ns", \.confirm, .duration),
      recovery: field("recovery_ns", \.recovery, .duration),
      drain: field("drain_ns", \.drain, .duration))
  }
}

extension Criteria {
  fileprivate static let codec = JSONCodec<Self>.object(isStrict: true) { field in
    try Criteria(
      minimumConfirmed: field("minimum_confirmed", \.minimumConfirmed, .count),
      unavailabilityBound: field("unavailability_bound_ns", \.unavailabilityBound, .duration),
      witnessLimit: field("witness_limit", \.witnessLimit, .integer(in: 1...10_000)))
  }
}

extension JSONCodec<NodeID> {
  /// A node's number.
  package static func node(of nodes: Int) -> Self {
    .converted(.integer(in: 1...UInt32(max(1, nodes))), write: \.rawValue) { NodeID($0) }
  }
}

extension JSONCodec<QueueID> {
  package static func queue(in ids: ClosedRange<UInt32> = 0...UInt32.max) -> Self {
    .converted(.integer(in: ids), write: \.rawValue) { QueueID($0) }
  }
}
