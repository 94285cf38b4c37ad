import CanonicalJSON
import Harness
import Operations

/// The part of the schema about one step.
enum StepSchema {
  static let json: JSONValue = [
    "type": "object", "additionalProperties": false, "required": ["fault"],
    "properties": .object(fixedProperties + FaultOption.all.map { JSONMember($0.name, $0.schema) }),
    "oneOf": .array(StepReader.beginnings.map { ["required": [.string($0)]] }),
    "dependentRequired": [
      "when": ["within"], "delay": ["when"], "within": ["when"], "from": ["when"],
    ],
    "allOf": .array(forms.map(rule)),
  ]

  private static var fixedProperties: [JSONMember] {
    guard case .object(let members) = properties else { return [] }
    return members
  }

  private static let properties: JSONValue = [
    "at": ScenarioSchema.reference("times", "The start time, from the start of the load."),
    "after": ScenarioSchema.reference(
      "times", "The start time, from the start of the previous step."),
    "when": ScenarioSchema.text(
      Occasion.pattern(), "A trigger: the step starts when it first occurs during the load."),
    "delay": ScenarioSchema.reference("times", "The delay after the trigger."),
    "within": ScenarioSchema.reference(
      "time", "The deadline for the trigger, from the start of the load."),
    "from": triggerStart,
    "optional": ScenarioSchema.flag(
      "Skip the step if its trigger never fires or it does not apply."),
    "fault": ScenarioSchema.choice(FaultKind.self, "The fault to inject."),
    "target": target,
    "conditions": ScenarioSchema.reference("conditions", "The link conditions to apply."),
    "mirroring": ScenarioSchema.reference("mirroring", "The new policy."),
    "queues": [
      "description": "The queue type whose leaders are transferred (default: as for leader).",
      "enum": .array(QueueKind.replicated.map { .string($0.rawValue) }),
    ],
    "step": ScenarioSchema.integer(
      0...Int64(ScenarioReader.stepLimit - 1), "The step to heal (default: all that heal ends)."),
    "program": ScenarioSchema.integer(
      1...Int64(ApplicationPlan.mostPrograms), "The position of the program under app, from 1."),
    "function": ScenarioSchema.text(
      "^[^:]+:.+$", "The Erlang function, as module:name, module:name/2 or module:name(atom, _)."),
  ]

  private static let triggerStart: JSONValue = [
    "description": "The time, or the earlier step, from which on the trigger counts.",
    "anyOf": [["$ref": "#/$defs/time"], ["type": "string", "pattern": "^step [0-9]+$"]],
  ]

  private static let target: JSONValue = [
    "description": "The nodes that it affects: a target, or a list of targets.",
    "type": ["string", "array"], "pattern": .string(FaultTarget.pattern()), "minItems": 1,
    "items": ["type": "string", "pattern": .string(FaultTarget.pattern())],
  ]

  /// What some kinds of fault have in their steps.
  private struct Form: Hashable {
    var aim: FaultAim
    var parameter: FaultParameter.Kind?
    var requiresParameter: Bool
    var options: [FaultOption]
  }

  /// The forms, each with its kinds, in the order of the kinds.
  private static let forms: [(form: Form, kinds: [FaultKind])] = {
    var forms: [(form: Form, kinds: [FaultKind])] = []
    for kind in FaultKind.allCases {
      let form = Form(
        aim: kind.form.aim, parameter: kind.form.parameter,
        requiresParameter: kind.form.requiresParameter, options: kind.form.options)
      if let index = forms.firstIndex(where: { $0.form == form }) {
        forms[index].kinds.append(kind)
      } else {
        forms.append((form, [kind]))
      }
    }
    return forms
  }()

  /// If the fault is one of these kinds, then the step has what they need and nothing else.
  private static func rule(_ form: Form, _ kinds: [FaultKind]) -> JSONValue {
    var required: [JSONValue] = form.aim == .nobody ? [] : ["target"]
    var members: [JSONMember] = []
    switch form.aim {
    case .nobody: members.append(JSONMember("target", false))
    case .anyone: break
    case .part:
      let pattern = JSONValue.string(FaultTarget.pattern(without: "all"))
      members.append(JSONMember("target", ["pattern": pattern, "items": ["pattern": pattern]]))
    case .one:
      let single: JSONValue = ["not": ["enum": ["minority", "half", "all"]], "maxItems": 1]
      members.append(JSONMember("target", single))
    case .pair:
      members.append(JSONMember("target", ["type": "array", "minItems": 2, "maxItems": 2]))
    }
    for parameter in FaultParameter.Kind.allCases where parameter != form.parameter {
      members.append(JSONMember(parameter.rawValue, false))
    }
    for option in FaultOption.all where !form.options.contains(option) {
      members.append(JSONMember(option.name, false))
    }
    // A scenario has a default queue type, which a plan has not.
    if let parameter = form.parameter, form.requiresParameter, parameter != .queues {
      required.append(.string(parameter.rawValue))
    }
    return [
      "if": [
        "required": ["fault"],
        "properties": ["fault": ["enum": .array(kinds.map { .string($0.rawValue) })]],
      ],
      "then": ["required": .array(required), "properties": .object(members)],
    ]
  }
}
