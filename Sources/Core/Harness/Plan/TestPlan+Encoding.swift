package import CanonicalJSON
import Operations

extension TestPlan {
  /// The plan as `plan.json` holds it: integers and nanoseconds only, members in a fixed order.
  package var json: JSONValue {
    var members = [
      JSONMember("format_version", .integer(Int64(Self.formatVersion))),
      JSONMember("generator_version", .integer(Int64(generatorVersion))),
      JSONMember("name", .string(name)),
      JSONMember("seed", .hex(seed)),
      JSONMember("cluster", cluster.json),
      JSONMember("leader", .integer(Int64(leader.rawValue))),
      JSONMember("queues", .array(queues.map(\.json))),
      JSONMember("workload", workload.json),
      JSONMember("schedule", schedule.json),
      JSONMember("load_ns", .nanoseconds(load)),
    ]
    // Omitted when zero, so that plans with a fixed load keep their digests.
    if loadExtension > .zero {
      members.append(JSONMember("load_extension_ns", .nanoseconds(loadExtension)))
    }
    if let tail { members.append(JSONMember("tail_ns", .nanoseconds(tail))) }
    if traffic != Traffic() { members.append(JSONMember("traffic", traffic.json)) }
    if let simulator { members.append(JSONMember("simulator", simulator.json)) }
    if !groups.isEmpty { members.append(JSONMember("groups", .array(groups.map(\.json)))) }
    members += [JSONMember("deadlines", deadlines.json), JSONMember("criteria", criteria.json)]
    return .object(members + extensions.members)
  }

  /// The bytes of `plan.json`.
  package var canonicalText: String { json.text(pretty: true) }
}

extension ClusterPlan {
  var json: JSONValue {
    var members = [
      JSONMember("nodes", .integer(Int64(nodes))),
      JSONMember("partition_handling", .string(partitionHandling.rawValue)),
      JSONMember("net_tick_ns", .nanoseconds(netTick)),
      JSONMember("boot_deadline_ns", .nanoseconds(bootDeadline)),
    ]
    if !configuration.isEmpty { members.append(JSONMember("configuration", configuration.json)) }
    return .object(members)
  }
}

extension QueuePlan {
  var json: JSONValue {
    var members = [
      JSONMember("id", .integer(Int64(id.rawValue))), JSONMember("name", .string(name)),
      JSONMember("kind", .string(kind.rawValue)), JSONMember("mirroring", mirroring.json),
      JSONMember("group_size", .integer(Int64(groupSize))), JSONMember("options", options.json),
      JSONMember("required", .array(required.map { .string($0.rawValue) })),
    ]
    // Plans of the first generators know no claims.
    if !claimed.isEmpty {
      members.append(JSONMember("claimed", .array(claimed.map { .string($0.rawValue) })))
    }
    if !policy.isEmpty { members.append(JSONMember("policy", policy.json)) }
    if !operatorPolicy.isEmpty {
      members.append(JSONMember("operator_policy", operatorPolicy.json))
    }
    return .object(members)
  }
}

extension Mirroring {
  var json: JSONValue {
    var members = [
      JSONMember("replicas", .integer(Int64(replicas))),
      JSONMember("sync_mode", .string(syncMode.rawValue)),
      JSONMember("promote_on_failure", .string(promoteOnFailure.rawValue)),
    ]
    // Earlier plans name no nodes.
    if !named.isEmpty {
      members.append(
        JSONMember("nodes", .array(named.map { .integer(Int64($0.rawValue)) })))
    }
    if let promoteOnShutdown {
      members.append(JSONMember("promote_on_shutdown", .string(promoteOnShutdown.rawValue)))
    }
    return .object(members)
  }
}

extension QueueOptions {
  var json: JSONValue {
    var members = [
      JSONMember("message_ttl_ns", .nanoseconds(messageTTL)),
      JSONMember("dead_letters", deadLetters.map { .integer(Int64($0.rawValue)) } ?? .null),
      JSONMember("dead_letters_surely", .bool(deadLettersSurely)),
      JSONMember("single_active_consumer", .bool(singleActiveConsumer)),
      JSONMember("expiry_ns", .nanoseconds(expiry)),
    ]
    // Most plans leave it to the broker.
    if deliveryLimit > 0 {
      members.append(JSONMember("delivery_limit", .integer(Int64(deliveryLimit))))
    }
    if let fanOut { members.append(JSONMember("fan_out", .integer(Int64(fanOut.rawValue)))) }
    if !arguments.isEmpty { members.append(JSONMember("arguments", arguments.json)) }
    return .object(members)
  }
}

extension WorkloadPlan {
  var json: JSONValue {
    [
      "name": .string(name),
      "parameters": .object(
        settings.entries.map { JSONMember($0.name, .integer($0.value)) }),
    ]
  }
}

extension Deadlines {
  var json: JSONValue {
    [
      "open_ns": .nanoseconds(open),
      "operation_ns": .nanoseconds(operation),
      "confirm_ns": .nanoseconds(confirm),
      "recovery_ns": .nanoseconds(recovery),
      "drain_ns": .nanoseconds(drain),
    ]
  }
}

extension Criteria {
  var json: JSONValue {
    [
      "minimum_confirmed": .integer(Int64(minimumConfirmed)),
      "unavailability_bound_ns": .nanoseconds(unavailabilityBound),
      "witness_limit": .integer(Int64(witnessLimit)),
    ]
  }
}
