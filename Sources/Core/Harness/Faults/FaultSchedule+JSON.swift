package import CanonicalJSON
import Operations

extension FaultSchedule {
  static func codec(nodes: Int) -> JSONCodec<Self> {
    let steps = JSONCodec<[FaultStep]>.list { index, _ in
      StepCodec(nodes: nodes, earlier: index).step
    }
    return .object(isStrict: true) { field in
      try FaultSchedule(name: field("name", \.name, .string), steps: field("steps", \.steps, steps))
    }
  }
}

/// A step of plan.json, which may refer to the nodes and to the `earlier` steps.
private struct StepCodec {
  private static let keys =
    ["at_ns", "on", "delay_ns", "bound_ns", "from_ns", "from_step", "optional", "fault", "target"]
    + FaultParameter.Kind.allCases.map(\.rawValue) + FaultOption.all.map(\.planKey)

  let nodes: Int
  let earlier: Int

  var step: JSONCodec<FaultStep> {
    .object { field in
      try field.reader?.rejectUnknownMembers(allowed: Self.keys)
      var step = try FaultStep(
        id: FaultID(UInt32(earlier)), trigger: trigger(field), fault: fault(field))
      let time = try field(
        "from_ns", { if case .time(let time)? = $0.armedFrom { time } else { nil } },
        .optional(.duration), omitting: nil)
      let start = try field(
        "from_step", { if case .step(let step)? = $0.armedFrom { step } else { nil } },
        .optional(earlierStep), omitting: nil)
      step.armedFrom = start.map(TriggerStart.step) ?? time.map(TriggerStart.time)
      step.isOptional = try field("optional", \.isOptional, .bool, omitting: false)
      return step
    }
  }

  private var earlierStep: JSONCodec<FaultID> {
    JSONCodec(write: { .integer(Int64($0.rawValue)) }, read: { try $0.earlierStep(of: earlier) })
  }

  private func trigger(_ field: JSONFields<FaultStep>) throws -> Trigger {
    func parts(_ step: FaultStep) -> (on: Occasion?, delay: Duration, bound: Duration) {
      guard case .on(let on, let delay, let bound) = step.trigger else {
        return (nil, .zero, .zero)
      }
      return (on, delay, bound)
    }
    let occasion = JSONCodec(write: \.json) { try Occasion($0, nodes: nodes, earlier: earlier) }
    guard let on = try field("on", { parts($0).on }, .optional(occasion), omitting: nil) else {
      return try .at(field("at_ns", \.trigger.latest, .duration))
    }
    return try .on(
      on, delay: field("delay_ns", { parts($0).delay }, .duration),
      bound: field("bound_ns", { parts($0).bound }, .duration))
  }

  private func fault(_ field: JSONFields<FaultStep>) throws -> Fault {
    let kind = try field("fault", \.fault.kind, .choice)
    let form = kind.form
    if form.aim != .nobody { _ = try field.reader?.object("target") }
    let target = try field("target", \.fault.target, .optional(target), omitting: nil)
    let parameter = try form.parameter.flatMap { type -> FaultParameter? in
      if form.requiresParameter { _ = try field.reader?.member(type.rawValue) }
      return try field(type.rawValue, \.fault.parameter, .optional(codec(type)), omitting: nil)
    }
    var options = FaultOptions()
    for option in form.options {
      let value = try field(
        option.planKey, { $0.fault.options.value(of: option) }, option.codec,
        ifMissing: option.defaultValue)
      options.set(option, to: value)
    }
    if let fault = form.fault(target, parameter, options: options) { return fault }
    throw JSONError.field(
      path: field.reader?.path ?? "", found: "null", expected: "the parameters of \(kind.rawValue)")
  }

  /// A single target, or `{"list": [...]}` of them.
  private var target: JSONCodec<FaultTarget> {
    let one = JSONCodec(write: \.json) { try FaultTarget($0, nodes: nodes, earlier: earlier) }
    let several = JSONCodec.list(one).requiring("two or more targets") { $0.count > 1 }
    let list = JSONCodec<FaultTarget>.object(isStrict: true) {
      try .list($0("list", \.members, several))
    }
    return JSONCodec(
      write: { ($0.members == [$0] ? one : list).write($0) },
      read: { try ($0.optional("list") == nil ? one : list).read($0) })
  }

  private func codec(_ kind: FaultParameter.Kind) -> JSONCodec<FaultParameter> {
    JSONCodec { parameter in
      switch parameter {
      case .conditions(let conditions): Self.conditions.write(conditions)
      case .mirroring(let mirroring): mirroring.json
      case .queues(let kind): .string(kind.rawValue)
      case .step(let step): earlierStep.write(step)
      case .program(let number): .integer(Int64(number))
      case .function(let function): .string(function.description)
      }
    } read: { reader in
      switch kind {
      case .conditions: try .conditions(Self.conditions.read(reader))
      case .mirroring: try .mirroring(Mirroring(reader))
      case .queues: try .queues(reader.choice())
      case .step: try .step(earlierStep.read(reader))
      case .program: try .program(reader.integer(in: 1...ApplicationPlan.mostPrograms))
      case .function: try .function(ErlangFunction(reader))
      }
    }
  }

  private static let conditions = JSONCodec<LinkConditions>.object(isStrict: true) { field in
    // All three keys are written, or none.
    func share(_ key: String, _ get: (PacketConditions) -> Int) throws -> Int {
      let codec = JSONCodec<Int?>.optional(.integer(in: 0...1_000))
      return try field(key, { $0.packets.isHarmful ? get($0.packets) : nil }, codec, omitting: nil)
        ?? 0
    }
    return try LinkConditions(
      delay: field("delay_ns", \.delay, .duration), jitter: field("jitter_ns", \.jitter, .duration),
      bandwidth: field("bytes_per_second", \.bandwidth, .integer(in: 0...10_000_000_000)),
      stallEvery: field("stall_every_ns", \.stallEvery, .duration),
      stallFor: field("stall_for_ns", \.stallFor, .duration),
      packets: PacketConditions(
        lost: share("lost_permille", \.lost), doubled: share("doubled_permille", \.doubled),
        reordered: share("reordered_permille", \.reordered)))
  }
}

extension ErlangFunction {
  package init(_ reader: JSONReader) throws(JSONError) {
    guard let function = ErlangFunction(try reader.string()) else {
      throw reader.mismatch(expected: Self.syntax)
    }
    self = function
  }
}

extension FaultOption {
  fileprivate var codec: JSONCodec<FaultOptionValue> {
    let name = JSONCodec.string.requiring(choices.alternatives) { choices.contains($0) }
    let names = JSONCodec.list(name).requiring(choices.alternatives) {
      !$0.isEmpty || defaultValue == .choices([])
    }
    return JSONCodec { value in
      switch value {
      case .duration(let duration): .nanoseconds(duration)
      case .choice(let chosen): name.write(chosen)
      case .choices(let chosen): names.write(chosen)
      }
    } read: { reader in
      switch defaultValue {
      case .duration:
        try .duration(
          reader.duration(in: range.lowerBound...max(range.upperBound, .seconds(86_400))))
      case .choice: try .choice(name.read(reader))
      case .choices: try .choices(names.read(reader))
      }
    }
  }
}
