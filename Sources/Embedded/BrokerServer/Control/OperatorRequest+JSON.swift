import Broker
import CanonicalJSON

/// For example `{"command":"set-drained","drained":true}`.
extension OperatorRequest {
  private enum Command: String, CaseIterable {
    case setMember = "set-member"
    case forgetNode = "forget-node"
    case voters
    case setDrained = "set-drained"
    case setAlarm = "set-alarm"
    case status
  }

  var json: JSONValue {
    switch self {
    case .setMember(let node, let queues, let isMember):
      [
        "command": "set-member", "node": .string(node), "queues": .texts(queues),
        "member": .bool(isMember),
      ]
    case .forgetNode(let node): ["command": "forget-node", "node": .string(node)]
    case .voters(let queue): ["command": "voters", "queue": .string(queue)]
    case .setDrained(let isDrained): ["command": "set-drained", "drained": .bool(isDrained)]
    case .setAlarm(let alarm, let isRaised):
      ["command": "set-alarm", "alarm": .string(alarm.name), "raised": .bool(isRaised)]
    case .status: ["command": "status"]
    }
  }

  init(_ request: JSONReader) throws(JSONError) {
    switch try request.choice("command", of: Command.self) {
    case .setMember:
      self = .setMember(
        node: try request.string("node"), queues: try request.member("queues").strings(),
        isMember: try request.bool("member"))
    case .forgetNode: self = .forgetNode(try request.string("node"))
    case .voters: self = .voters(queue: try request.string("queue"))
    case .setDrained: self = .setDrained(try request.bool("drained"))
    case .setAlarm:
      self = .setAlarm(
        try Shortage(json: request.member("alarm")), isRaised: try request.bool("raised"))
    case .status: self = .status
    }
  }
}

extension OperatorStatus {
  var json: JSONValue {
    [
      "members": .texts(members), "drained": .bool(isDrained),
      "acceptsClients": .bool(acceptsClients), "alarms": .texts(alarms.map { $0.name }),
    ]
  }

  init(_ status: JSONReader) throws(JSONError) {
    var raised: [Shortage] = []
    for alarm in try status.member("alarms").array() { raised.append(try Shortage(json: alarm)) }
    self.init(
      members: try status.member("members").strings(), isDrained: try status.bool("drained"),
      acceptsClients: try status.bool("acceptsClients"), alarms: raised)
  }
}

extension Shortage {
  fileprivate var name: String { self == .memory ? "memory" : "disk" }

  fileprivate init(json alarm: JSONReader) throws(JSONError) {
    let text = try alarm.string()
    guard let found = Self.allCases.first(where: { $0.name == text }) else {
      throw alarm.mismatch(expected: "memory or disk")
    }
    self = found
  }
}
