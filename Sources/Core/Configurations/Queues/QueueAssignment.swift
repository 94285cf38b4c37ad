import Features
import Harness
import Operations

/// Gives one test queue those of the user's settings that its type supports and its test allows.
struct QueueAssignment {
  /// How long a queue may be without consumers outside the load: setup, recovery and the drain.
  private static let idleMargin = Duration.seconds(900)

  let policy: QueueSettings
  let operatorPolicy: QueueSettings
  let arguments: QueueSettings
  let nodes: Int
  let load: Duration
  let planHasMirroredQueue: Bool
  let hasSingleMessage: Bool
  var isForApplication = false

  func apply(to queue: inout QueuePlan) -> [OmittedSetting] {
    var omitted: [OmittedSetting] = []
    var own = accepted(policy, in: .policy, by: queue, omitted: &omitted)
    var operators = accepted(operatorPolicy, in: .policy, by: queue, omitted: &omitted)
    var declared = accepted(arguments, in: .argument, by: queue, omitted: &omitted)
    if [own, operators].contains(where: { MirroringKeys($0).hasUnusedParameters }) {
      omitted.append(
        OmittedSetting(
          .policy, key: "ha-params",
          reason: "ha-mode all takes no parameters; set ha-mode to exactly or nodes"))
    }
    MirroringKeys(own, operatorPolicy: operators).apply(to: &queue.mirroring, nodes: nodes)
    for name in MirroringKeys.names {
      own[name] = nil
      operators[name] = nil
    }
    if declared["x-single-active-consumer"] == .bool(true) {
      queue.options.singleActiveConsumer = true
    }
    declared["x-single-active-consumer"] = nil
    if (declared["x-dead-letter-strategy"] ?? own["dead-letter-strategy"])
      == .string("at-least-once")
    {
      queue.options.deadLettersSurely = true
    }
    if let size = declared["x-quorum-initial-group-size"]?.integer {
      queue.groupSize = Int(min(size, Int64(nodes)))
    }
    declared["x-quorum-initial-group-size"] = nil
    queue.policy = queue.policy.overridden(by: own)
    queue.operatorPolicy = queue.operatorPolicy.overridden(by: operators)
    queue.options.arguments = queue.options.arguments.overridden(by: declared)
    return omitted
  }

  private func accepted(
    _ settings: QueueSettings, in place: QueueKey.Place, by queue: QueuePlan,
    omitted: inout [OmittedSetting]
  ) -> QueueSettings {
    var result = QueueSettings()
    for entry in settings.entries {
      let isMirroringKey = place == .policy && entry.key.hasPrefix("ha-")
      if queue.kind == .quorum, let omission = QuorumSupport.omission(of: entry, in: place) {
        omitted.append(omission)
      } else if isMirroringKey, queue.kind == .plain || queue.kind == .stream {
        guard !planHasMirroredQueue else { continue }
        omitted.append(OmittedSetting(.policy, key: entry.key, reason: "no test queue is mirrored"))
      } else if let reason = reason(toOmit: entry, in: place, from: queue) {
        omitted.append(
          OmittedSetting(place == .policy ? .policy : .argument, key: entry.key, reason: reason))
      } else {
        result[entry.key] = entry.value
      }
    }
    return result
  }

  private func reason(
    toOmit entry: QueueSettings.Entry, in place: QueueKey.Place, from queue: QueuePlan
  ) -> String? {
    if let reason = SensitiveSetting.reason(key: entry.key, value: entry.value.description) {
      return reason
    }
    guard let key = QueueKey.named(entry.key, in: place) else { return nil }
    if queue.kind == .stream {
      if ["max-length-bytes", "max-age", "stream-max-segment-size-bytes"].contains(key.name) {
        return nil
      }
      return "a test stream takes only retention settings, and has a replica on every node"
    }
    if let omission = key.omission { return omission }
    if key.scope == .quorum, queue.kind != .quorum {
      let note = ", and RabbitMQ ignores the whole policy for them because of it"
      return "classic and mirrored queues do not support it"
        + (place == .policy && key.disqualifiesPolicy ? note : "")
    }
    if isForApplication { return nil }
    return conflict(key.name, entry.value, with: queue) ?? hazard(key.name, entry.value)
  }

  /// Why the workload needs its own value of a key.
  private func conflict(
    _ name: String, _ value: QueueSettings.Value, with queue: QueuePlan
  ) -> String? {
    let options = queue.options
    switch name {
    case "message-ttl" where options.messageTTL > .zero:
      return "the workload sets its own message TTL"
    case "message-ttl" where hasSingleMessage, "max-length" where hasSingleMessage,
      "max-length-bytes" where hasSingleMessage:
      return "it could drop the workload's only message"
    case "expires" where options.expiry > .zero: return "the workload sets its own queue TTL"
    case "delivery-limit" where options.deliveryLimit > 0:
      return "the workload sets its own delivery limit"
    case "single-active-consumer" where options.singleActiveConsumer && value != .bool(true):
      return "the workload needs a single active consumer"
    case "overflow" where queue.kind == .quorum && options.deadLettersSurely:
      return value == .string("reject-publish")
        ? nil : "the workload's at-least-once dead lettering needs reject-publish"
    default:
      let isOwn = name.hasPrefix("dead-letter-") && options.deadLetters != nil
      return isOwn ? "the workload has its own dead-letter queue" : nil
    }
  }

  /// Why a key would defeat the test.
  private func hazard(_ name: String, _ value: QueueSettings.Value) -> String? {
    switch name {
    case "expires" where Duration.milliseconds(value.integer ?? 0) < load + Self.idleMargin:
      return "it could delete a test queue, with its messages, during the run"
    case "dead-letter-strategy" where value == .string("at-least-once"):
      let setup = QueueSetup(arguments: arguments, policy: policy, operatorPolicy: operatorPolicy)
      let settings = setup.effectiveSettings(of: .quorum, on: .assumed)
      guard settings["dead-letter-exchange"] != nil,
        settings["overflow"] == .string("reject-publish")
      else { return "RabbitMQ ignores it without a dead-letter exchange and reject-publish" }
      return deadLettersReturn ? "dead letters would return to a test queue" : nil
    case "dead-letter-exchange" where deadLettersReturn,
      "dead-letter-routing-key" where deadLettersReturn:
      return "dead letters would return to a test queue"
    default: return nil
    }
  }

  /// Whether the default exchange would route dead letters to a test queue. Any other exchange is
  /// absent or has no bindings, and drops them.
  private var deadLettersReturn: Bool {
    let exchange = arguments["x-dead-letter-exchange"] ?? policy["dead-letter-exchange"]
    let routingKey = arguments["x-dead-letter-routing-key"] ?? policy["dead-letter-routing-key"]
    guard exchange == .string("") else { return false }
    return routingKey?.string?.hasPrefix("stoat.") ?? true
  }
}
