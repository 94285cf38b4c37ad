import CanonicalJSON
import Operations

extension FaultSchedule {
  var json: JSONValue {
    ["name": .string(name), "steps": .array(steps.map(\.json))]
  }
}

extension FaultStep {
  var json: JSONValue {
    var members = trigger.members
    members.append(JSONMember("fault", .string(fault.name)))
    if let target = fault.target { members.append(JSONMember("target", target.planJSON)) }
    if let parameter = fault.parameter {
      members.append(JSONMember(parameter.kind.rawValue, parameter.json))
    }
    for option in fault.kind.form.options {
      members.append(JSONMember(option.planKey, fault.options.value(of: option).json))
    }
    switch armedFrom {
    case .time(let time)?: members.append(JSONMember("from_ns", .nanoseconds(time)))
    case .step(let step)?: members.append(JSONMember("from_step", .integer(Int64(step.rawValue))))
    case nil: break
    }
    if isOptional { members.append(JSONMember("optional", .bool(true))) }
    return .object(members)
  }
}

extension FaultOptionValue {
  fileprivate var json: JSONValue {
    switch self {
    case .duration(let duration): .nanoseconds(duration)
    case .choice(let name): .string(name)
    case .choices(let names): .array(names.map { .string($0) })
    }
  }
}

extension FaultTarget {
  fileprivate var planJSON: JSONValue {
    guard case .list(let targets) = self else { return json }
    return ["list": .array(targets.map { $0.json })]
  }
}

extension Trigger {
  fileprivate var members: [JSONMember] {
    switch self {
    case .at(let time): [JSONMember("at_ns", .nanoseconds(time))]
    case .on(let occasion, let delay, let bound):
      [
        JSONMember("on", occasion.json), JSONMember("delay_ns", .nanoseconds(delay)),
        JSONMember("bound_ns", .nanoseconds(bound)),
      ]
    }
  }
}

extension FaultParameter {
  fileprivate var json: JSONValue {
    switch self {
    case .conditions(let conditions): conditions.json
    case .mirroring(let mirroring): mirroring.json
    case .queues(let kind): .string(kind.rawValue)
    case .step(let step): .integer(Int64(step.rawValue))
    }
  }
}

extension LinkConditions {
  fileprivate var json: JSONValue {
    var members = [
      JSONMember("delay_ns", .nanoseconds(delay)), JSONMember("jitter_ns", .nanoseconds(jitter)),
      JSONMember("bytes_per_second", .integer(Int64(bandwidth))),
      JSONMember("stall_every_ns", .nanoseconds(stallEvery)),
      JSONMember("stall_for_ns", .nanoseconds(stallFor)),
    ]
    // Plans without them are older than these.
    if packets.isHarmful {
      members += [
        JSONMember("lost_permille", .integer(Int64(packets.lost))),
        JSONMember("doubled_permille", .integer(Int64(packets.doubled))),
        JSONMember("reordered_permille", .integer(Int64(packets.reordered))),
      ]
    }
    return .object(members)
  }
}
