package import CanonicalJSON
import Environment
import Harness

/// The JSON Schema (draft 2020-12) of scenarios, for editors and other programs.
///
/// It says what can be said without looking from one step to another: the reader refuses more. It
/// has the canonical spelling of names, of which the reader accepts any letter case.
package enum ScenarioSchema {
  /// The schema.
  package static let json: JSONValue = [
    "$schema": "https://json-schema.org/draft/2020-12/schema",
    "title": "Scenario",
    "description": "A fault schedule of Stoat, with the cluster, the policies and the workload.",
    "type": "object",
    "additionalProperties": false,
    "required": ["name", "summary", "steps"],
    "not": ["required": ["tail", "load"]],
    "properties": properties,
    "$defs": [
      "time": duration(
        DrawnTime.pattern,
        "A duration such as \(Duration.writtenForms), in whole milliseconds; at most 24h."),
      "times": duration(
        DrawnTime.rangePattern,
        "A time, or a range from which the seed draws: 8s..10s; its end is never drawn."),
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

  private static let properties: JSONValue = [
    "name": reference("name", "In kebab case; part of the names of queues and directories."),
    "summary": reference("sentence", "What happens; line breaks become spaces."),
    "nodes": integer(1...9, "The number of nodes; 3 without it."),
    "partition-handling": choice(
      PartitionHandling.self, "What nodes do in a partition; ignore without it."),
    "net-tick": reference(
      "time", "After how long without a sign of life a peer counts as down; 5s without it."),
    "mirroring": reference("mirroring", "The policy of mirrored queues in the beginning."),
    "group-size": replicas("The initial members of a quorum queue; all or 0 for all nodes."),
    "queues": integer(
      1...Int64(Scenario.mostQueues), "How many queues there are of each kind; 1 without it."),
    "workload": workload,
    "tail": reference(
      "time", "How long clients go on after the last step may have begun; 12s without it."),
    "load": reference("time", "How long clients go on in all, instead of tail."),
    "steps": [
      "type": "array", "maxItems": .integer(Int64(ScenarioReader.stepLimit)),
      "prefixItems": [["$ref": "#/$defs/step", "not": ["required": ["after"]]]],
      "items": ["$ref": "#/$defs/step"],
    ],
    "expect": reference("sentence", "What RabbitMQ 3.10.8 makes of it, as --expect takes it."),
  ]

  private static let workload: JSONValue = [
    "type": ["string", "object"], "additionalProperties": false, "required": ["name"],
    "properties": [
      "name": reference("name", "The name of a workload."),
      "set": [
        "description": "Parameters of the workload; -ns and -bytes may be left out: hold: 80ms.",
        "type": "object",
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

  private static let mirroring: JSONValue = [
    "type": "object", "additionalProperties": false, "not": ["required": ["replicas", "nodes"]],
    "properties": [
      "replicas": replicas("all or 0 for all nodes, otherwise exactly so many; 1 for no mirror."),
      "nodes": [
        "description": "Which nodes, instead; some may be missing in the cluster.",
        "type": "array", "minItems": 1, "maxItems": 9,
        "items": ["type": "string", "pattern": "^n[1-9]$"],
      ],
      "sync": choice(SyncMode.self, "How new mirrors are synchronised; automatic without it."),
      "promote": choice(Promotion.self, "Which mirrors may be promoted; always without it."),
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
      "delay": reference("time", "Added to the way of every byte."),
      "jitter": reference("time", "At most so much more; the order stays."),
      "bytes-per-second": [
        "description": "The bandwidth: a number of bytes, or a size such as 1MB.",
        "type": ["integer", "string"], "minimum": 1, "maximum": 10_000_000_000,
        "pattern": .string(size),
      ],
      "stall-every": reference("time", "How often nothing passes for a while."),
      "stall-for": reference("time", "For how long nothing passes then."),
      "loss": text(share, "How many packets are lost; with --hosts only."),
      "doubles": text(share, "How many packets come twice; with --hosts only."),
      "reordering": text(share, "How many packets overtake others; with --hosts only."),
    ],
  ]
}

extension ScenarioSchema {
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

  private static func replicas(_ description: String) -> JSONValue {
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
