package import CanonicalJSON
import Operations

extension TestPlan {
  /// Reads `plan.json`; an error names the line, or the field with its value.
  package init(parsing text: String) throws(JSONError) {
    try self.init(JSONReader(JSONValue(parsing: text), path: "plan"))
  }

  package init(_ plan: JSONReader) throws(JSONError) {
    try plan.rejectUnknownMembers(allowed: [
      "format_version", "generator_version", "name", "seed", "groups", "cluster", "leader",
      "queues",
      "workload", "schedule", "load_ns", "load_extension_ns", "traffic", "deadlines", "criteria",
      "simulator", "tail_ns", RunExtensions.key,
    ])
    let version = try plan.member("format_version")
    guard try version.integer(in: 1...Int.max) == Self.formatVersion else {
      throw version.mismatch(expected: "\(Self.formatVersion), the only supported format version")
    }
    let declared = try RunExtensions(declaredIn: plan)
    let cluster = try ClusterPlan(plan.object("cluster"))
    try self.init(
      name: plan.string("name"), seed: plan.hex("seed"),
      generatorVersion: plan.integer("generator_version", in: 1...Int.max),
      cluster: cluster,
      leader: NodeID(plan.integer("leader", in: 1...UInt32(cluster.nodes))),
      queues: Self.queues(plan.array("queues"), declared: declared),
      workload: WorkloadPlan(plan.object("workload")),
      schedule: FaultSchedule(plan.object("schedule"), nodes: cluster.nodes),
      load: plan.duration("load_ns"),
      deadlines: Deadlines(plan.object("deadlines")),
      criteria: Criteria(plan.object("criteria")))
    if try plan.optional("load_extension_ns") != nil {
      loadExtension = try plan.duration("load_extension_ns")
    }
    tail = try plan.optional("tail_ns")?.duration()
    if let given = try plan.optional("traffic") { traffic = try Traffic(given) }
    if let given = try plan.optional("groups") { groups = try GroupPlan.all(given, of: self) }
    if let given = try plan.optional("simulator") { simulator = try SimulatorOptions(given) }
    if declared != usedExtensions { storedExtensions = declared }
  }

  private static func queues(_ readers: [JSONReader], declared: RunExtensions) throws(JSONError)
    -> [QueuePlan]
  {
    var queues: [QueuePlan] = []
    for (index, reader) in readers.enumerated() {
      try queues.append(QueuePlan(reader, id: UInt32(index), of: readers.count, declared: declared))
    }
    return queues
  }
}

extension ClusterPlan {
  init(_ reader: JSONReader) throws(JSONError) {
    try reader.rejectUnknownMembers(allowed: [
      "nodes", "partition_handling", "net_tick_ns", "boot_deadline_ns", "configuration",
    ])
    try self.init(
      nodes: reader.integer("nodes", in: 1...9),
      partitionHandling: reader.choice("partition_handling"),
      netTick: reader.duration("net_tick_ns"),
      bootDeadline: reader.duration("boot_deadline_ns"))
    if let given = try reader.optional("configuration") {
      configuration = try BrokerConfiguration(given)
    }
  }
}

extension QueuePlan {
  init(_ reader: JSONReader, id: UInt32, of queues: Int, declared: RunExtensions) throws(JSONError)
  {
    try reader.rejectUnknownMembers(allowed: [
      "id", "name", "kind", "mirroring", "group_size", "options", "required",
      "claimed", "policy", "operator_policy",
    ])
    let given: UInt32 = try reader.integer("id", in: id...id)
    var required: [Guarantee] = []
    for guarantee in try reader.array("required") {
      try required.append(declared.guarantee(guarantee))
    }
    var claimed: [Guarantee] = []
    if try reader.optional("claimed") != nil {
      for guarantee in try reader.array("claimed") {
        try claimed.append(declared.guarantee(guarantee))
      }
    }
    try self.init(
      id: QueueID(given), name: reader.string("name"), kind: reader.choice("kind"),
      mirroring: Mirroring(reader.object("mirroring")),
      groupSize: reader.integer("group_size", in: 0...9),
      options: QueueOptions(reader.object("options"), queues: queues), required: required,
      claimed: claimed)
    if let given = try reader.optional("policy") { policy = try QueueSettings(given) }
    if let given = try reader.optional("operator_policy") {
      operatorPolicy = try QueueSettings(given)
    }
  }
}

extension Mirroring {
  init(_ reader: JSONReader) throws(JSONError) {
    try reader.rejectUnknownMembers(allowed: [
      "replicas", "sync_mode", "promote_on_failure", "nodes", "promote_on_shutdown",
    ])
    var named: [NodeID] = []
    if try reader.optional("nodes") != nil {
      for node in try reader.array("nodes") { try named.append(NodeID(node.integer(in: 1...9))) }
    }
    try self.init(
      replicas: reader.integer("replicas", in: 0...9), syncMode: reader.choice("sync_mode"),
      promoteOnFailure: reader.choice("promote_on_failure"), named: named)
    if try reader.optional("promote_on_shutdown") != nil {
      promoteOnShutdown = try reader.choice("promote_on_shutdown") as Promotion
    }
  }
}

extension QueueOptions {
  init(_ reader: JSONReader, queues: Int) throws(JSONError) {
    try reader.rejectUnknownMembers(allowed: [
      "message_ttl_ns", "dead_letters", "dead_letters_surely", "single_active_consumer",
      "expiry_ns", "delivery_limit", "arguments", "fan_out",
    ])
    var target: QueueID?
    if let given = try reader.optional("dead_letters") {
      target = QueueID(try given.integer(in: 0...UInt32(queues - 1)))
    }
    let limit: Int? = try reader.optional("delivery_limit")?.integer(in: 1...Int.max)
    try self.init(
      messageTTL: reader.duration("message_ttl_ns"), deadLetters: target,
      deadLettersSurely: reader.bool("dead_letters_surely"),
      singleActiveConsumer: reader.bool("single_active_consumer"),
      expiry: reader.duration("expiry_ns"), deliveryLimit: limit ?? 0)
    if let given = try reader.optional("fan_out") {
      fanOut = QueueID(try given.integer(in: 0...UInt32(queues - 1)))
    }
    if let given = try reader.optional("arguments") { arguments = try QueueSettings(given) }
  }
}

extension WorkloadPlan {
  init(_ reader: JSONReader) throws(JSONError) {
    try reader.rejectUnknownMembers(allowed: ["name", "parameters"])
    var entries: [WorkloadSettings.Entry] = []
    for (name, value) in try reader.object("parameters").members() {
      entries.append(.init(name, try value.integer()))
    }
    try self.init(name: reader.string("name"), settings: WorkloadSettings(entries))
  }
}

extension Deadlines {
  init(_ reader: JSONReader) throws(JSONError) {
    try reader.rejectUnknownMembers(allowed: [
      "open_ns", "operation_ns", "confirm_ns", "recovery_ns", "drain_ns",
    ])
    try self.init(
      open: reader.duration("open_ns"), operation: reader.duration("operation_ns"),
      confirm: reader.duration("confirm_ns"), recovery: reader.duration("recovery_ns"),
      drain: reader.duration("drain_ns"))
  }
}

extension Criteria {
  init(_ reader: JSONReader) throws(JSONError) {
    try reader.rejectUnknownMembers(allowed: [
      "minimum_confirmed", "unavailability_bound_ns", "witness_limit",
    ])
    try self.init(
      minimumConfirmed: reader.integer("minimum_confirmed", in: 0...Int.max),
      unavailabilityBound: reader.duration("unavailability_bound_ns"),
      witnessLimit: reader.integer("witness_limit", in: 1...10_000))
  }
}
