package import CanonicalJSON
import Environment
import Harness
import Operations

/// `results.json`: a `CompareResult` as canonical JSON.
///
/// Whole numbers and strings only; members in this order, lengths of time and instants in
/// nanoseconds (`_ns`), instants since the run's origin, absent values `null`:
///
///     format "stoat-results", version 1, verdict,
///     expectation (what was expected beforehand, or null; may be missing): met,
///       terms [{term, met, actual}]
///     control (a run or null), run, rules_version (1 if missing),
///     extensions (only with added guarantees): version 1,
///       guarantees [{name, promise, violation, violations}]
///     a run: name, seed (16 hex digits), system {name, version}, directory, plan_digest,
///       started_at_unix_ns, duration_ns, verdict, reproduce,
///       cluster {nodes, partition_handling, net_tick_ns, boot_deadline_ns},
///       schedule {name, steps [{id, at_ns (since the load began), name, target,
///         ends (the id of an earlier step, or null; may be missing),
///         occasion (what it waited for; only of steps without a fixed time)}]},
///       environment [{name, value}], queues, phases [{phase, from_ns, to_ns}],
///       faults [{at_ns, fault, name, stage, nodes ["n1"], detail}],
///       traffic [{fault, name, queues [{queue, publishes, deliveries}]}] (may be missing),
///       broker_events [{at_ns (of a line of a log: when it was written, if that is known), kind,
///         node, queue, detail}], omitted_broker_events,
///       warnings [{kind, text}], broker_closes [{code, count, text}] (missing if empty)
///     a queue: id, name, kind, verdict, required [guarantee],
///       claimed [guarantee] (may be missing), findings [{guarantee, judgement, reason, violations,
///         exercises [{kind, count}] (what it was held over; may be missing), witnesses,
///         exemptions [{name, count, evidence}] (missing if empty)}],
///       measures [{name, and one of count, duration_ns, uninterrupted (true), unfinished (true),
///         absent (the reason)}],
///       latency {confirm, end_to_end (each {count, p50_ns … max_ns} or null), unanswered} (may be
///         null or missing)
///     a witness: message ("client.sequence", "foreign" or null), operations [id], from_ns, to_ns,
///       text
///
/// docs/results.schema.json says the same for programs.
///
/// The verdicts, and how the expectation fared, follow from the rest; a reader that finds them
/// different refuses the file.
package enum ResultsFile {
  /// The file's name in a run directory.
  package static let name = "results.json"
  /// What the member `format` says.
  package static let format = "stoat-results"
  /// The version of the layout; readers refuse any other.
  package static let version = 1

  /// The text of `results.json` for a result.
  package static func text(_ result: CompareResult) -> String {
    value(result).text(pretty: true)
  }

  /// The JSON document for a result.
  package static func value(_ result: CompareResult) -> JSONValue {
    let members = [
      JSONMember("format", .string(format)),
      JSONMember("version", .integer(Int64(version))),
      JSONMember("verdict", .string(result.verdict.rawValue)),
      JSONMember("expectation", result.expectationJSON),
      JSONMember("control", result.control?.json ?? JSONValue.null),
      JSONMember("run", result.run.json),
    ]
    let version = JSONMember("rules_version", .integer(Int64(result.rules.rawValue)))
    let rules = result.rules > .possibility ? [version] : []
    return .object(members + rules + RunExtensions(guarantees: result.addedGuarantees).members)
  }
}

extension CompareResult {
  fileprivate var expectationJSON: JSONValue {
    guard let outcomes else { return .null }
    return [
      "met": .bool(outcomes.allSatisfy(\.isMet)),
      "terms": .array(
        outcomes.map { outcome in
          [
            "term": .string(outcome.term), "met": .bool(outcome.isMet),
            "actual": .string(outcome.actual),
          ]
        }),
    ]
  }
}

extension JSONValue {
  /// The object with one more member, unless its list is empty.
  fileprivate func adding(_ name: String, _ list: [JSONValue]) -> JSONValue {
    guard case .object(let members) = self, !list.isEmpty else { return self }
    return .object(members + [JSONMember(name, .array(list))])
  }
}

extension RunResult {
  fileprivate var json: JSONValue {
    let closes = timeline.brokerCloses.map { close -> JSONValue in
      [
        "code": .integer(Int64(close.code)), "count": .integer(Int64(close.count)),
        "text": .string(close.text),
      ]
    }
    let run: JSONValue = [
      "name": .string(identity.name),
      "seed": .hex(identity.seed),
      "system": [
        "name": .string(identity.systemName), "version": .string(identity.systemVersion),
      ],
      "directory": .string(identity.directory),
      "plan_digest": .string(identity.planDigest),
      "history_sha256": .string(identity.historyDigest),
      "started_at_unix_ns": .integer(identity.startedAtUnixNanoseconds),
      "duration_ns": .nanoseconds(identity.duration),
      "verdict": .string(verdict.rawValue),
      "reproduce": .string(reproduce),
      "cluster": [
        "nodes": .integer(Int64(cluster.nodes)),
        "partition_handling": .string(cluster.partitionHandling.rawValue),
        "net_tick_ns": .nanoseconds(cluster.netTick),
        "boot_deadline_ns": .nanoseconds(cluster.bootDeadline),
      ],
      "schedule": [
        "name": .string(schedule.name), "steps": .array(schedule.steps.map(\.json)),
      ],
      "environment": .array(
        environment.map { ["name": .string($0.name), "value": .string($0.value)] }),
      "queues": .array(queues.map(\.json)),
      "phases": .array(timeline.phases.map(\.json)),
      "faults": .array(timeline.faults.map(\.json)),
      "traffic": .array(judgement.traffic.map(\.json)),
      "broker_events": .array(timeline.brokerEvents.map(\.json)),
      "omitted_broker_events": .integer(Int64(timeline.omittedBrokerEvents)),
      "warnings": .array(
        warnings.map { ["kind": .string($0.kind.rawValue), "text": .string($0.text)] }),
    ]
    return run.adding("broker_closes", closes)
  }
}

extension PlannedStep {
  fileprivate var json: JSONValue {
    var members = [
      JSONMember("id", .integer(Int64(id.rawValue))), JSONMember("at_ns", .nanoseconds(at)),
      JSONMember("name", .string(name)), JSONMember("target", .string(target)),
      JSONMember("ends", ends.map { .integer(Int64($0.rawValue)) } ?? .null),
    ]
    if !occasion.isEmpty { members.append(JSONMember("occasion", .string(occasion))) }
    if isOptional { members.append(JSONMember("optional", .bool(true))) }
    return .object(members)
  }
}

extension QueueResult {
  fileprivate var json: JSONValue {
    [
      "id": .integer(Int64(description.id.rawValue)),
      "name": .string(description.name),
      "kind": .string(kind.rawValue),
      "verdict": .string(verdict.rawValue),
      "required": .array(required.map { .string($0.rawValue) }),
      "claimed": .array(claimed.map { .string($0.rawValue) }),
      "findings": .array(findings.map(\.json)),
      "measures": .array(measures.map(\.json)),
      "latency": latency?.json ?? .null,
    ]
  }
}

extension Finding {
  fileprivate var json: JSONValue {
    let counts = exemptions.map { used -> JSONValue in
      [
        "name": .string(used.exemption.rawValue), "count": .integer(Int64(used.count)),
        "evidence": .bool(used.hasEvidence),
      ]
    }
    let finding: JSONValue = [
      "guarantee": .string(guarantee.rawValue),
      "judgement": .string(judgement.name),
      "reason": .string(judgement.reason),
      "violations": .integer(Int64(violations)),
      "exercises": .array(exercises.map(\.json)),
      "witnesses": .array(witnesses.map(\.json)),
    ]
    return finding.adding("exemptions", counts)
  }
}

extension Exercise {
  fileprivate var json: JSONValue {
    ["kind": .string(kind.rawValue), "count": .integer(Int64(count))]
  }
}

extension Witness {
  fileprivate var json: JSONValue {
    [
      "message": message.map { .string($0.description) } ?? .null,
      "operations": .array(operations.map { .integer(Int64($0.rawValue)) }),
      "from_ns": .integer(from.nanoseconds),
      "to_ns": .integer(to.nanoseconds),
      "text": .string(text),
    ]
  }
}

extension Measure {
  fileprivate var json: JSONValue {
    let name = JSONValue.string(key.description)
    return switch value {
    case .count(let count): ["name": name, "count": .integer(Int64(count))]
    case .duration(let duration): ["name": name, "duration_ns": .nanoseconds(duration)]
    case .uninterrupted: ["name": name, "uninterrupted": true]
    case .unfinished: ["name": name, "unfinished": true]
    case .absent(let reason): ["name": name, "absent": .string(reason)]
    }
  }
}

extension PhaseRecord {
  fileprivate var json: JSONValue {
    [
      "phase": .string(phase.name),
      "from_ns": .integer(from.nanoseconds),
      "to_ns": to.map { .integer($0.nanoseconds) } ?? .null,
    ]
  }
}

extension FaultRecord {
  fileprivate var json: JSONValue {
    [
      "at_ns": .integer(at.nanoseconds),
      "fault": .integer(Int64(event.fault.rawValue)),
      "name": .string(event.name),
      "stage": .string(event.stage.name),
      "nodes": .array(event.nodes.map { .string($0.description) }),
      "detail": .string(event.detail),
    ]
  }
}

extension FaultTraffic {
  /// As in results.json and faults.jsonl.
  package var json: JSONValue {
    [
      "fault": .integer(Int64(fault.rawValue)), "name": .string(name),
      "queues": .array(
        queues.map { queue in
          [
            "queue": .integer(Int64(queue.queue.rawValue)),
            "publishes": .integer(Int64(queue.publishes)),
            "deliveries": .integer(Int64(queue.deliveries)),
          ]
        }),
    ]
  }
}

extension BrokerRecord {
  fileprivate var json: JSONValue {
    [
      "at_ns": .integer(at.nanoseconds),
      "kind": .string(event.kind.name),
      "node": event.node.map { .string($0.description) } ?? .null,
      "queue": event.queue.map { .integer(Int64($0.rawValue)) } ?? .null,
      "detail": .string(event.detail),
    ]
  }
}
