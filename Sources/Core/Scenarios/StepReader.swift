import CanonicalJSON
import Environment
import Harness
import Operations

/// Reads one step of a schedule, which may refer to the ones before it.
struct StepReader {
  /// The members of a step, in the order in which they are usually written.
  static let members: [String] =
    ["at", "after", "when", "from", "delay", "within", "fault", "target", "optional"]
    + FaultParameter.Kind.allCases.map(\.rawValue) + FaultOption.all.map(\.name)
  /// The members of which a step has exactly one.
  static let beginnings = ["at", "after", "when"]

  let step: JSONReader
  let nodes: Int
  let earlier: [ScenarioStep]
  /// Whose leader is meant by `leader` alone.
  let aim: QueueKind

  func read() throws(JSONError) -> ScenarioStep {
    try step.rejectUnknownMembers(allowed: Self.members)
    let kind = try faultKind()
    try refuseSuperfluous(for: kind)
    var read = ScenarioStep(beginning: try beginning(), fault: try fault(kind))
    read.isOptional = try step.optional("optional")?.bool() ?? false
    read.armedFrom = try triggerStart()
    try checkTriggerTarget(of: read)
    guard read.fewestNodes <= nodes else {
      throw try step.member("fault").mismatch(
        expected: "nodes: \(read.fewestNodes) or more for this step, not \(nodes)")
    }
    return read
  }

  private func faultKind() throws(JSONError) -> FaultKind {
    let reader = try step.member("fault")
    if case .string(let name) = reader.value, WrittenName.matches(name, "synchronize") {
      return .synchronise
    }
    return try reader.writtenChoice(of: FaultKind.self)
  }

  private func refuseSuperfluous(for kind: FaultKind) throws(JSONError) {
    if kind.form.aim == .nobody, let target = try step.optional("target") {
      throw target.superfluous("\(kind.rawValue) has no target")
    }
    for parameter in FaultParameter.Kind.allCases where parameter != kind.form.parameter {
      guard let given = try step.optional(parameter.rawValue) else { continue }
      throw given.superfluous("\(kind.rawValue) has no \(parameter.rawValue)")
    }
    for option in FaultOption.all where !kind.form.options.contains(option) {
      guard let given = try step.optional(option.name) else { continue }
      throw given.superfluous("\(kind.rawValue) has no \(option.name)")
    }
  }

  /// The target `trigger` needs a trigger that happens on one node; `after` inherits it.
  private func checkTriggerTarget(of read: ScenarioStep) throws(JSONError) {
    guard read.fault.target?.members.contains(.trigger) == true else { return }
    let origin = (earlier + [read]).last { candidate in
      if case .after = candidate.beginning { return false }
      return true
    }
    if case .when(let occasion, _, _)? = origin?.beginning, occasion.nodeEvent != nil { return }
    throw try step.member("target").mismatch(
      expected: "another target: trigger requires when: "
        + (Milestone.allCases.map(\.rawValue) + BrokerOperation.allCases.map(\.rawValue))
        .alternatives)
  }
}

// MARK: - When it begins

extension StepReader {
  private func beginning() throws(JSONError) -> ScenarioStep.Beginning {
    var given: [JSONReader] = []
    for name in Self.beginnings { if let member = try step.optional(name) { given.append(member) } }
    guard given.count == 1 else {
      throw .field(
        path: step.path, found: given.isEmpty ? "no trigger" : "\(given.count) triggers",
        expected: "one of " + Self.beginnings.joined(separator: ", "))
    }
    if let when = try step.optional("when") {
      return .when(
        try occasion(when),
        delay: try step.optional("delay")?.drawnTime() ?? DrawnTime(.zero),
        within: try step.member("within").time())
    }
    for name in ["from", "delay", "within"] {
      if let member = try step.optional(name) { throw member.superfluous("it requires when") }
    }
    if let at = try step.optional("at") { return .at(try at.drawnTime()) }
    let after = try step.member("after")
    guard !earlier.isEmpty else {
      throw after.superfluous("the first step has no previous step; use at or when")
    }
    return .after(try after.drawnTime())
  }

  /// Reads `from`: `step 3`, or a time before `within`.
  private func triggerStart() throws(JSONError) -> TriggerStart? {
    guard let from = try step.optional("from") else { return nil }
    if case .string(let text) = from.value, text.lowercased().hasPrefix("step") {
      guard let number = UInt32(text.dropFirst(4).drop(while: { $0 == " " })) else {
        throw from.mismatch(expected: "an earlier step, such as step 0, or a time")
      }
      _ = try from.earlierStep(FaultID(number), among: earlier)
      return .step(FaultID(number))
    }
    let time = try from.time()
    let deadline = try step.member("within").time()
    guard time < deadline else {
      throw from.mismatch(expected: "a time before within, which is \(deadline.written)")
    }
    return .time(time)
  }

  private func occasion(_ when: JSONReader) throws(JSONError) -> Occasion {
    let text = try when.string()
    guard let occasion = Occasion(text, aim: aim) else {
      throw when.mismatch(
        expected: Occasion.choices()
          + NearestName.suggestion(
            for: text, among: Occasion.examples(like: text)))
    }
    if case .proved(let step) = occasion { _ = try when.earlierStep(step, among: earlier) }
    return occasion
  }
}

// MARK: - What it does

extension StepReader {
  private func fault(_ kind: FaultKind) throws(JSONError) -> Fault {
    let form = kind.form
    let target = form.aim == .nobody ? nil : try target(kind)
    var parameter: FaultParameter?
    if let kind = form.parameter {
      let isGiven = try step.optional(kind.rawValue) != nil
      if kind != .program || form.requiresParameter || isGiven {
        parameter = try self.parameter(kind)
      }
    }
    var options = FaultOptions()
    for option in form.options {
      guard let value = try step.optional(option.name) else { continue }
      options.set(option, to: try option.read(value))
    }
    guard let fault = form.fault(target, parameter, options: options) else {
      throw step.mismatch(expected: "the parameters of \(kind.rawValue)")
    }
    return fault
  }

  /// The parameter of a step; nil if it is not there and does not have to be.
  private func parameter(_ kind: FaultParameter.Kind) throws(JSONError) -> FaultParameter? {
    switch kind {
    case .conditions: .conditions(try conditions())
    case .mirroring: .mirroring(try step.object(kind.rawValue).mirroring(nodes: nodes))
    case .queues: .queues(try queues())
    case .step: try healed().map { .step($0) }
    case .program:
      .program(try step.member(kind.rawValue).integer(in: 1...ApplicationPlan.mostPrograms))
    case .function: .function(try ErlangFunction(step.member(kind.rawValue)))
    }
  }

  private func target(_ kind: FaultKind) throws(JSONError) -> FaultTarget {
    let reader = try step.member("target")
    return try TargetReader(reader: reader, nodes: nodes, earlier: earlier, aim: aim)
      .read(for: kind)
  }

  private func healed() throws(JSONError) -> FaultID? {
    guard let reader = try step.optional("step") else {
      guard earlier.contains(where: { $0.fault.kind.endedBy == .heal }) else {
        throw try step.member("fault").mismatch(
          expected: "an earlier link fault, disk fault or alarm, for heal to undo")
      }
      return nil
    }
    let step = FaultID(try reader.integer(in: 0...UInt32.max))
    guard try reader.earlierStep(step, among: earlier).fault.kind.endedBy == .heal else {
      throw reader.mismatch(
        expected: "a link fault, disk fault or alarm; heal does not end step \(step)")
    }
    return step
  }

  private func queues() throws(JSONError) -> QueueKind {
    if try step.optional("queues") == nil, QueueKind.replicated.contains(aim) { return aim }
    let reader = try step.member("queues")
    let name = try reader.string()
    let kind: QueueKind
    if let found = QueueKind(written: name) { kind = found } else { kind = try reader.choice() }
    guard QueueKind.replicated.contains(kind) else {
      throw reader.mismatch(expected: "mirrored or quorum: a classic queue has one replica")
    }
    return kind
  }

  private func conditions() throws(JSONError) -> LinkConditions {
    let reader = try step.object("conditions")
    try reader.rejectUnknownMembers(allowed: [
      "delay", "jitter", "bytes-per-second", "stall-every", "stall-for", "loss", "doubles",
      "reordering",
    ])
    let conditions = LinkConditions(
      delay: try reader.optional("delay")?.time() ?? .zero,
      jitter: try reader.optional("jitter")?.time() ?? .zero,
      bandwidth: try reader.optional("bytes-per-second")?.writtenSize(in: 1...10_000_000_000) ?? 0,
      stallEvery: try reader.optional("stall-every")?.time(atLeast: .milliseconds(1)) ?? .zero,
      stallFor: try reader.optional("stall-for")?.time(atLeast: .milliseconds(1)) ?? .zero,
      packets: PacketConditions(
        lost: try reader.optional("loss")?.permille() ?? 0,
        doubled: try reader.optional("doubles")?.permille() ?? 0,
        reordered: try reader.optional("reordering")?.permille() ?? 0))
    guard (conditions.stallEvery > .zero) == (conditions.stallFor > .zero),
      conditions.stallFor == .zero || conditions.stallFor < conditions.stallEvery
    else {
      throw reader.mismatch(expected: "stall-every and a shorter stall-for, or neither")
    }
    if conditions.packets.isHarmful, conditions.stallFor > .zero {
      throw reader.mismatch(expected: "either stalls or packet faults, not both in one step")
    }
    if conditions.packets.reordered > 0, conditions.delay == .zero {
      throw reader.mismatch(expected: "a delay with reordering: only delayed packets are reordered")
    }
    guard conditions != LinkConditions() else {
      throw reader.mismatch(expected: "at least one condition that degrades the links")
    }
    return conditions
  }
}

extension JSONReader {
  /// The step with this number among the `earlier` ones, which the value refers to.
  func earlierStep(
    _ step: FaultID, among earlier: [ScenarioStep]
  ) throws(JSONError) -> ScenarioStep {
    guard step.rawValue < earlier.count else {
      let steps =
        switch earlier.count {
        case 0: "there is none"
        case 1: "only step 0"
        default: "step 0 to step \(earlier.count - 1)"
        }
      throw mismatch(expected: "an earlier step: \(steps)")
    }
    return earlier[Int(step.rawValue)]
  }

  /// A share like `2%`, `2 %` or `0.5%`, in thousandths.
  fileprivate func permille() throws(JSONError) -> Int {
    let refusal = mismatch(expected: "a percentage such as 2%, from 0.1% to 100% in steps of 0.1%")
    guard case .string(let text) = value, let sign = text.trimmingSpace.cut(atLast: "%"),
      sign.after.isEmpty
    else { throw refusal }
    let number = sign.before.trimmingSpace
    let parts = number.cut(atFirst: ".") ?? (before: number, after: "0")
    let isSigned = number.contains(byte: "+") || number.contains(byte: "-")
    guard !isSigned, parts.after.dropFirst().allSatisfy({ $0 == "0" }), !parts.after.isEmpty,
      let thousandths = Int(parts.before + String(parts.after.prefix(1))),
      (1...1_000).contains(thousandths)
    else { throw refusal }
    return thousandths
  }
}
