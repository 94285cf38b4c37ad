import CanonicalJSON
import Environment
import Harness
import Operations

extension ScenarioDraft {
  /// The draft as a scenario file, without the keys that have their defaults.
  package var yaml: String {
    var keys = ScenarioKeys()
    keys.add("name", .string(name))
    keys.add("summary", .string(summary))
    if nodes != Scenario.usualNodes { keys.add("nodes", count: nodes) }
    keys.add("partition-handling", text: partitionHandling?.rawValue)
    keys.add("net-tick", time: netTick, unless: Scenario.usualNetTick)
    if let distributionBuffer {
      keys.add("distribution-buffer-kib", count: distributionBuffer.kibibytes)
    }
    keys.add("rabbitmq-conf", text: confText)
    keys.add("advanced-config", text: advancedText)
    keys.add("plugins", list: plugins)
    if let simulator {
      var settings = ScenarioKeys()
      for setting in simulator.changed { settings.add(setting.rawValue, count: simulator[setting]) }
      keys.add("simulator", settings.json)
    }
    keys.add("groups", .array(groups.enumerated().map { $0.element.json(at: $0.offset) }))
    keys.add("load", time: load)
    keys.add("extend-load", time: loadExtension, unless: .zero)
    keys.add("deadlines", deadlineKeys.nonEmpty)
    keys.add("require", list: requirements.filter(\.isRequired).map(Self.text))
    keys.add("not-require", list: requirements.filter { !$0.isRequired }.map(Self.text))
    keys.add("claim-liveness", flag: claimsLiveness)
    keys.add("steps", .array(steps.map { StepWriter.json($0) }))
    return YAMLWriter.document(keys.members)
  }

  /// The lines of rabbitmq.conf as one text; nil if there are none.
  var confText: String? {
    rabbitmqConf.isEmpty ? nil : rabbitmqConf.map { $0 + "\n" }.joined()
  }

  var advancedText: String? { advancedConfig.isEmpty ? nil : advancedConfig.fileText }

  private var deadlineKeys: ScenarioKeys {
    let standard = Scenario.defaultDeadlines(netTick: netTick)
    let (own, bound) = (deadlines ?? standard, Scenario.defaultUnavailabilityBound)
    var keys = ScenarioKeys()
    keys.add("open", time: own.open, unless: standard.open)
    keys.add("operation", time: own.operation, unless: standard.operation)
    keys.add("confirm", time: own.confirm, unless: standard.confirm)
    keys.add("recovery", time: own.recovery, unless: standard.recovery)
    keys.add("drain", time: own.drain, unless: standard.drain)
    keys.add("outage", time: unavailabilityBound ?? bound, unless: bound)
    return keys
  }

  private static func text(of change: RequirementChange) -> String {
    (change.kind.map { "\($0.displayName):" } ?? "") + change.guarantee.rawValue
  }
}

extension QueueGroup {
  /// The settings that differ from the defaults, on one line, as a scenario file names them.
  package var settingsText: String {
    var words = ["workload \(workload)"]
    let members =
      parameterKeys.members + trafficKeys.members + Self.keys(of: arguments).members
      + Self.keys(of: policy).members + placementKeys.members
    for member in members {
      let isFlag = member.value == .bool(true)
      words.append(isFlag ? member.name : "\(member.name) \(YAMLWriter.flow(member.value))")
    }
    return words.joined(separator: ", ")
  }

  fileprivate func json(at index: Int) -> JSONValue {
    var keys = ScenarioKeys()
    if id != index { keys.add("id", count: id) }
    keys.add("types", list: kinds.map(\.displayName))
    if queues != 1 { keys.add("queues", count: queues) }
    if let settings = parameterKeys.nonEmpty {
      keys.add("workload", ["name": .string(workload), "set": settings])
    } else {
      keys.add("workload", .string(workload))
    }
    keys.add("traffic", trafficKeys.nonEmpty)
    keys.add("queue-args", Self.keys(of: arguments).nonEmpty)
    keys.add("policy", Self.keys(of: policy).nonEmpty)
    keys.add("operator-policy", Self.keys(of: operatorPolicy).nonEmpty)
    keys.members += placementKeys.members
    keys.add("min-confirmed", count: minimumConfirmed)
    return keys.json
  }

  private var parameterKeys: ScenarioKeys {
    var keys = ScenarioKeys()
    for entry in distinctParameters {
      if entry.name.hasSuffix("-ns"), entry.value >= 0 {
        keys.add(String(entry.name.dropLast(3)), time: .nanoseconds(entry.value))
      } else {
        keys.add(entry.name, .integer(entry.value))
      }
    }
    return keys
  }

  private var trafficKeys: ScenarioKeys {
    var keys = ScenarioKeys()
    keys.add("producers", count: traffic.producers)
    keys.add("consumers", count: traffic.consumers)
    keys.add("resend", flag: traffic.resendsUnconfirmed)
    keys.add("auto-ack", flag: traffic.acknowledgesAutomatically)
    keys.add("transient", flag: traffic.isTransient)
    keys.add("failover", flag: traffic.failsOver)
    keys.add("stay-connected", flag: traffic.staysCancelled)
    if let bursts = traffic.bursts {
      var times = ScenarioKeys()
      times.add("interval", time: bursts.interval)
      times.add("before", time: bursts.before)
      times.add("after", time: bursts.after)
      keys.add("bursts", times.json)
    }
    return keys
  }

  private var placementKeys: ScenarioKeys {
    var keys = ScenarioKeys()
    if let mirroring { keys.add("mirroring", ScenarioKeys(ReplicationChoice(mirroring)).nonEmpty) }
    if groupSize != 0 { keys.add("group-size", count: groupSize) }
    if leader != NodeID(1) { keys.add("leader", .string(leader.description)) }
    return keys
  }

  private static func keys(of settings: QueueSettings) -> ScenarioKeys {
    ScenarioKeys(members: settings.entries.map { JSONMember($0.key, $0.value.json) })
  }
}

/// The keys of one map of a scenario file, in order.
struct ScenarioKeys {
  var members: [JSONMember] = []

  init(members: [JSONMember] = []) { self.members = members }

  /// The keys of `mirroring`.
  init(_ choice: ReplicationChoice) {
    add("replicas", count: choice.replicas)
    add("nodes", list: (choice.named ?? []).map(\.description))
    add("sync", text: choice.syncMode?.rawValue)
    add("promote", text: choice.promoteOnFailure?.rawValue)
    add("promote-on-shutdown", text: choice.promoteOnShutdown?.rawValue)
  }

  var json: JSONValue { .object(members) }

  // JSONValue is expressible by nil, so the absent value is spelled out.
  var nonEmpty: JSONValue? { members.isEmpty ? Optional.none : Optional.some(json) }

  mutating func add(_ name: String, _ value: JSONValue?) {
    if let value { members.append(JSONMember(name, value)) }
  }

  mutating func add(_ name: String, count: Int?) {
    if let count { members.append(JSONMember(name, .integer(Int64(count)))) }
  }

  mutating func add(_ name: String, time: Duration, unless standard: Duration? = nil) {
    if time != standard { members.append(JSONMember(name, .string(time.written))) }
  }

  mutating func add(_ name: String, flag: Bool) {
    if flag { members.append(JSONMember(name, .bool(true))) }
  }

  mutating func add(_ name: String, text: String?) {
    if let text { members.append(JSONMember(name, .string(text))) }
  }

  mutating func add(_ name: String, list: [String]) {
    if !list.isEmpty { members.append(JSONMember(name, .array(list.map { .string($0) }))) }
  }
}
