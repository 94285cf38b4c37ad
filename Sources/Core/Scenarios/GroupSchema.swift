import CanonicalJSON
import Harness
import Operations

/// The part of the schema about queue groups, deadlines and claims.
enum GroupSchema {
  static var properties: [JSONMember] {
    let groups: JSONValue = [
      "description": "Differently configured queues that share the cluster and the faults.",
      "type": "array", "minItems": 1, "maxItems": .integer(Int64(ScenarioDraft.maximumGroups)),
      "items": ["type": "object", "additionalProperties": false, "properties": group],
    ]
    let notRequire = ScenarioSchema.guarantees("Guarantees to exclude from the verdict")
    let claim = ScenarioSchema.flag(
      "Count violations of cluster-recovers, progress and single-active.")
    let exercises: JSONValue = [
      "description": "The replication rules whose situations the steps aim to reach.",
      "type": ["string", "array"],
      "items": ["enum": .texts(ReplicationRule.allCases.map(\.rawValue))],
    ]
    return [
      JSONMember("groups", groups), JSONMember("deadlines", deadlines),
      JSONMember("not-require", notRequire), JSONMember("claim-liveness", claim),
      JSONMember("exercises", exercises),
    ]
  }

  private static var group: JSONValue {
    let names = QueueKind.writtenNames.map { $0.name }
    let types: JSONValue = [
      "description": "A queue type, or a list of them (default: all).",
      "type": ["string", "array"], "pattern": .string("^(\(names.joined(separator: "|")))$"),
      "minItems": 1, "items": ["enum": .array(names.map { .string($0) })],
    ]
    return [
      "id": ScenarioSchema.integer(
        0...Int64(GroupPlan.ids.upperBound),
        "Names the queues and seeds their clients (default: the position, from 0)."),
      "types": types,
      "queues": ScenarioSchema.integer(
        1...Int64(Scenario.mostQueues), "The number of queues of each type (default: 1)."),
      "workload": ScenarioSchema.workload,
      "traffic": TrafficChoice.schema,
      "queue-args": ConfigurationSchema.map("Arguments of the group's queues, with their values."),
      "policy": ConfigurationSchema.map("Policy keys of the group's queues, with their values."),
      "operator-policy": ConfigurationSchema.map("Operator policy keys of the group's queues."),
      "mirroring": ScenarioSchema.reference("mirroring", "The policy of its mirrored queues."),
      "group-size": ScenarioSchema.replicas("The initial members of its quorum queues."),
      "leader": ScenarioSchema.text("^n[1-9]$", "The node that declares the queues (default: n1)."),
      "min-confirmed": ScenarioSchema.integer(
        1...1_000_000, "The fewest confirmed messages per queue for a valid verdict."),
    ]
  }

  private static var deadlines: JSONValue {
    let properties: JSONValue = [
      "open": ScenarioSchema.reference("time", "For all sessions to open (default: 60s)."),
      "operation": ScenarioSchema.reference("time", "For other operations (default: 15s)."),
      "confirm": ScenarioSchema.reference("time", "For a publish to be confirmed (default: 20s)."),
      "recovery": ScenarioSchema.reference(
        "time", "For the cluster to recover (default: 3m at a 5s net tick)."),
      "drain": ScenarioSchema.reference(
        "time", "For the final drain (default: 2m at a 5s net tick)."),
      "outage": ScenarioSchema.reference(
        "time", "The longest outage that bounded-unavailability allows (default: 60s)."),
    ]
    return [
      "description": "Time limits of the run, each at least 1s.", "type": "object",
      "additionalProperties": false, "properties": properties,
    ]
  }
}
