package import CanonicalJSON
import Environment
import Harness
import Operations

/// The JSON Schema (draft 2020-12) of scenarios, for editors and other programs.
///
/// It says what can be said without looking from one step to another: the reader refuses more. It
/// has the canonical spelling of names, of which the reader accepts any letter case.
package enum ScenarioSchema {
  /// The schema.
  package static let json: JSONValue = [
    "$schema": "https://json-schema.org/draft/2020-12/schema",
    "title": "Scenario",
    "description": "A Stoat scenario: faults, cluster settings, policies and workload.",
    "type": "object",
    "additionalProperties": false,
    "required": ["name", "summary", "steps"],
    "not": ["required": ["tail", "load"]],
    "properties": .object(ownProperties + ConfigurationSchema.properties + GroupSchema.properties),
    "$defs": [
      "time": duration(
        DrawnTime.pattern,
        "A duration such as \(Duration.writtenForms), in whole milliseconds; at most 24h."),
      "times": duration(
        DrawnTime.rangePattern,
        "A duration, or a half-open range such as 8s..10s for a seeded random choice."),
      "name": [
        "type": "string", "pattern": .string("^\(ScenarioReader.namePattern)$"),
        "maxLength": .integer(Int64(ScenarioReader.limits.name)),
      ],
      "sentence": [
        "type": "string", "minLength": 1,
        "maxLength": .integer(Int64(ScenarioReader.limits.sentence)),
        "pattern": #"^[^\u0000-\u0008\u000e-\u001f\u007f-\u009f]*$"#,
      ],
      "mirroring": mirroring,
      "conditions": conditions,
      "step": StepSchema.json,
    ],
  ]

  /// The text of the schema, as `docs/schedule.schema.json` has it.
  package static var text: String { json.text(pretty: true) }

  private static var ownProperties: [JSONMember] {
    if case .object(let members) = properties { members } else { [] }
  }

  private static let properties: JSONValue = [
    "name": reference("name", "In kebab case; used in queue and directory names."),
    "summary": reference("sentence", "A short description for reports; line breaks become spaces."),
    "nodes": integer(1...9, "The number of nodes (default: 3)."),
    "partition-handling": choice(
      PartitionHandling.self, "The partition handling strategy (default: ignore)."),
    "net-tick": reference(
      "time", "The time after which a silent peer is considered down (default: 5s)."),
    "mirroring": reference("mirroring", "The initial policy of mirrored queues."),
    "group-size": replicas("The initial members of a quorum queue; all or 0 for all nodes."),
    "queues": integer(
      1...Int64(Scenario.mostQueues), "The number of queues of each type (default: 1)."),
    "workload": workload,
    "tail": reference(
      "time", "How long the load continues after the last step can start (default: 12s)."),
    "load": reference("time", "The total length of the load phase; an alternative to tail."),
    "extend-load": reference(
      "time", "Extend the load by up to this long, until every publisher gets confirms again."),
    "steps": [
      "type": "array", "maxItems": .integer(Int64(ScenarioReader.stepLimit)),
      "prefixItems": [["$ref": "#/$defs/step", "not": ["required": ["after"]]]],
      "items": ["$ref": "#/$defs/step"],
    ],
    "expect": reference("sentence", "The expected result, in the syntax of --expect."),
    "traffic": TrafficChoice.schema,
    "simulator": SimulatorOptions.schema,
    "include-mirrored": flag(
      "Run mirrored queues by default on the embedded broker too (default: false)."),
    "require": guarantees("Further guarantees to require"),
    "draw-faults": integer(
      0...Int64(DrawnFaults.maxEpisodes),
      "The number of episodes of faults that the seed draws after the steps (default: 0)."),
    "distribution-buffer-kib": integer(
      1...Int64(DistributionBuffer.range.upperBound),
      "The KiB that may wait on a link between nodes before it is busy (default: 128000)."),
  ]

  static func guarantees(_ purpose: String) -> JSONValue {
    let types = QueueKind.writtenNames.map { $0.name }.joined(separator: "|")
    let names = Guarantee.allCases.map(\.rawValue).joined(separator: "|")
    return [
      "description": .string("\(purpose), each as NAME or TYPE:NAME."), "type": "array",
      "items": ["type": "string", "pattern": .string("^((\(types)):)?(\(names))$")],
    ]
  }

  static let workload: JSONValue = [
    "type": ["string", "object"], "additionalProperties": false, "required": ["name"],
    "properties": [
      "name": reference("name", "The name of a workload."),
      "set": [
        "description": "Parameters of the workload; -ns and -bytes may be left out: hold: 80ms.",
        "type": "object",
        "properties": ["overflow": overflow, "x-overflow": overflow],
        "additionalProperties": [
          "anyOf": [
            ["type": "integer"],
            text("^\(DrawnTime.pattern)$", "A duration."),
            text(size, "A size."),
          ]
        ],
      ],
    ],
  ]

  private static let overflow: JSONValue = [
    "description": "The queue argument x-overflow.",
    "enum": .array(ParameterChoice.overflowModes.map { .string($0) }),
  ]

  private static let mirroring: JSONValue = [
    "type": "object", "additionalProperties": false, "not": ["required": ["replicas", "nodes"]],
    "properties": [
      "replicas": replicas("The replica count: all or 0 for all nodes, 1 for no mirror."),
      "nodes": [
        "description": "The nodes that host replicas, instead of a count; they need not exist.",
        "type": "array", "minItems": 1, "maxItems": 9,
        "items": ["type": "string", "pattern": "^n[1-9]$"],
      ],
      "sync": choice(SyncMode.self, "How new mirrors synchronise (default: automatic)."),
      "promote": choice(Promotion.self, "Which mirrors may be promoted (default: always)."),
      "promote-on-shutdown": choice(
        Promotion.self, "The same after a graceful shutdown (default: when-synced)."),
    ],
  ]

  private static let size = #"^[0-9]+(\.[0-9]+)? *(B|bytes|[kKMG]i?B?)$"#
  private static let share = #"^([0-9]{1,2}(\.[0-9])?|100) *%$"#
  private static let conditions: JSONValue = [
    "type": "object", "additionalProperties": false, "minProperties": 1,
    "dependentRequired": [
      "stall-every": ["stall-for"], "stall-for": ["stall-every"], "reordering": ["delay"],
    ],
    "properties": [
      "delay": reference("time", "The latency added to all traffic."),
      "jitter": reference("time", "The maximum random extra delay; order is preserved."),
      "bytes-per-second": [
        "description": "The bandwidth: a number of bytes, or a size such as 1MB.",
        "type": ["integer", "string"], "minimum": 1, "maximum": 10_000_000_000,
        "pattern": .string(size),
      ],
      "stall-every": reference("time", "The interval between stalls."),
      "stall-for": reference("time", "The length of each stall."),
      "loss": text(share, "The packet loss rate; requires root or passwordless sudo."),
      "doubles": text(share, "The packet duplication rate; requires --hosts."),
      "reordering": text(share, "The packet reordering rate; requires --hosts."),
    ],
  ]
}

extension ScenarioSchema {
  static func flag(_ description: String) -> JSONValue {
    ["description": .string(description), "type": "boolean"]
  }

  static func reference(_ name: String, _ description: String) -> JSONValue {
    ["description": .string(description), "$ref": .string("#/$defs/\(name)")]
  }

  static func text(_ pattern: String, _ description: String) -> JSONValue {
    ["description": .string(description), "type": "string", "pattern": .string(pattern)]
  }

  /// A string that matches `pattern`, or the number 0, which needs no unit.
  private static func duration(_ pattern: String, _ description: String) -> JSONValue {
    [
      "description": .string(description), "type": ["string", "integer"],
      "pattern": .string("^\(pattern)$"), "minimum": 0, "maximum": 0,
    ]
  }

  static func replicas(_ description: String) -> JSONValue {
    [
      "description": .string(description), "type": ["integer", "string"], "minimum": 0,
      "maximum": 9, "pattern": "^all$",
    ]
  }

  static func integer(_ range: ClosedRange<Int64>, _ description: String) -> JSONValue {
    [
      "description": .string(description), "type": "integer",
      "minimum": .integer(range.lowerBound), "maximum": .integer(range.upperBound),
    ]
  }

  static func choice<Choice: CaseIterable & RawRepresentable<String>>(
    _ type: Choice.Type, _ description: String
  ) -> JSONValue {
    [
      "description": .string(description),
      "enum": .array(type.allCases.map { .string($0.rawValue) }),
    ]
  }
}
