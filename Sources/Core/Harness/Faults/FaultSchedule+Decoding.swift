import CanonicalJSON
import Operations

extension FaultSchedule {
  init(_ reader: JSONReader, nodes: Int) throws(JSONError) {
    try reader.rejectUnknownMembers(allowed: ["name", "steps"])
    var steps: [FaultStep] = []
    for step in try reader.array("steps") {
      try steps.append(FaultStep(step, nodes: nodes, earlier: steps.count))
    }
    try self.init(name: reader.string("name"), steps: steps)
  }
}

extension FaultStep {
  private static let members: [String] =
    ["at_ns", "on", "delay_ns", "bound_ns", "from_ns", "from_step", "optional", "fault", "target"]
    + FaultParameter.Kind.allCases.map(\.rawValue) + FaultOption.all.map(\.planKey)

  /// Reads the step after `earlier` ones.
  fileprivate init(_ step: JSONReader, nodes: Int, earlier: Int) throws(JSONError) {
    try step.rejectUnknownMembers(allowed: Self.members)
    let trigger = try Trigger(step, nodes: nodes, earlier: earlier)
    let fault = try Fault(step, nodes: nodes, earlier: earlier)
    self.init(id: FaultID(UInt32(earlier)), trigger: trigger, fault: fault)
    isOptional = try step.optional("optional")?.bool() ?? false
    if let time = try step.optional("from_ns") { armedFrom = .time(try time.duration()) }
    if let start = try step.optional("from_step") {
      armedFrom = .step(try start.earlierStep(of: earlier))
    }
  }
}

extension Trigger {
  fileprivate init(_ step: JSONReader, nodes: Int, earlier: Int) throws(JSONError) {
    guard let on = try step.optional("on") else {
      self = .at(try step.duration("at_ns"))
      return
    }
    self = .on(
      try Occasion(on, nodes: nodes, earlier: earlier), delay: try step.duration("delay_ns"),
      bound: try step.duration("bound_ns"))
  }
}

extension Fault {
  fileprivate init(_ step: JSONReader, nodes: Int, earlier: Int) throws(JSONError) {
    let kind: FaultKind = try step.choice("fault")
    let form = kind.form
    var target: FaultTarget?
    if form.aim != .nobody {
      target = try FaultTarget.read(step.object("target"), nodes: nodes, earlier: earlier)
    }
    var parameter: FaultParameter?
    if let kind = form.parameter {
      parameter = try FaultParameter(kind, of: step, earlier: earlier)
    }
    var options = FaultOptions()
    for option in form.options {
      guard let value = try step.optional(option.planKey) else { continue }
      options.set(option, to: try option.decode(value))
    }
    guard let fault = form.fault(target, parameter, options: options) else {
      throw step.mismatch(expected: "the parameters of \(kind.rawValue)")
    }
    self = fault
  }
}

extension FaultOption {
  fileprivate func decode(_ reader: JSONReader) throws(JSONError) -> FaultOptionValue {
    switch defaultValue {
    case .duration: return .duration(try reader.duration())
    case .choice: return .choice(try decodeChoice(reader))
    case .choices:
      var names: [String] = []
      for item in try reader.array() { names.append(try decodeChoice(item)) }
      guard !names.isEmpty else { throw reader.mismatch(expected: choices.alternatives) }
      return .choices(names)
    }
  }

  private func decodeChoice(_ reader: JSONReader) throws(JSONError) -> String {
    let name = try reader.string()
    guard choices.contains(name) else { throw reader.mismatch(expected: choices.alternatives) }
    return name
  }
}

extension FaultTarget {
  /// Reads a single target, or `{"list": [...]}` of them.
  fileprivate static func read(
    _ reader: JSONReader, nodes: Int, earlier: Int
  ) throws(JSONError) -> FaultTarget {
    guard let items = try reader.optional("list") else {
      return try FaultTarget(reader, nodes: nodes, earlier: earlier)
    }
    try reader.rejectUnknownMembers(allowed: ["list"])
    var targets: [FaultTarget] = []
    for item in try items.array() {
      try targets.append(FaultTarget(item, nodes: nodes, earlier: earlier))
    }
    guard targets.count > 1 else { throw items.mismatch(expected: "two or more targets") }
    return .list(targets)
  }
}

extension FaultParameter {
  /// Nil if it is not there and does not have to be.
  fileprivate init?(
    _ kind: Kind, of step: JSONReader, earlier: Int
  ) throws(JSONError) {
    let name = kind.rawValue
    switch kind {
    case .conditions: self = .conditions(try LinkConditions(step.object(name)))
    case .mirroring: self = .mirroring(try Mirroring(step.object(name)))
    case .queues: self = .queues(try step.choice(name))
    case .step:
      guard let healed = try step.optional(name) else { return nil }
      self = .step(try healed.earlierStep(of: earlier))
    }
  }
}

extension LinkConditions {
  fileprivate init(_ reader: JSONReader) throws(JSONError) {
    try reader.rejectUnknownMembers(allowed: [
      "delay_ns", "jitter_ns", "bytes_per_second", "stall_every_ns", "stall_for_ns",
      "lost_permille", "doubled_permille", "reordered_permille",
    ])
    func share(_ name: String) throws(JSONError) -> Int {
      try reader.optional(name)?.integer(in: 0...1_000) ?? 0
    }
    try self.init(
      delay: reader.duration("delay_ns"), jitter: reader.duration("jitter_ns"),
      bandwidth: reader.integer("bytes_per_second", in: 0...10_000_000_000),
      stallEvery: reader.duration("stall_every_ns"), stallFor: reader.duration("stall_for_ns"),
      packets: PacketConditions(
        lost: share("lost_permille"), doubled: share("doubled_permille"),
        reordered: share("reordered_permille")))
  }
}
