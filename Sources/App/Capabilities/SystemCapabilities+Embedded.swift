import Harness
import Operations

extension SystemCapabilities {
  /// The embedded broker in processes, with the policy keys and queue arguments that it implements.
  package static func embedded(policyKeys: [String], queueArguments: [String]) -> Self {
    var system = ownBroker(.embedded, queueArguments: queueArguments)
    system.policyKeys = policyKeys
    for option in [SystemOption.khepri, .trace] {
      let reason = "\(option.rawValue) applies only to RabbitMQ"
      system.remove(.option(option), because: Limitation(reason, remedy: "remove --system"))
    }
    return system
  }

  /// The embedded broker in the simulator.
  package static func simulated(queueArguments: [String]) -> Self {
    var system = ownBroker(.simulated, queueArguments: queueArguments)
    system.policyKeys = ["ha-sync-batch-size"]
    system.remove(.applications, because: .applicationsNeedOwnNodes)
    system.remove(.policies, because: .policies(because: "the simulator takes only the ha-* keys"))
    for option in SystemOption.allCases where option != .plantedBugs {
      let reason = "\(option.rawValue) does not apply to --system simulated"
      system.remove(.option(option), because: Limitation(reason, remedy: "remove it"))
    }
    return system
  }

  private static func ownBroker(_ traits: SystemTraits, queueArguments: [String]) -> Self {
    var system = SystemCapabilities(traits)
    system.queueArguments = queueArguments
    let name = traits.name
    for type in QueueKind.allCases where type.traits.contains(.needsRabbitMQ) {
      let reason = "the embedded broker has no \(type.displayName)s"
      system.remove(.queueType(type), because: Limitation(reason, remedy: "test RabbitMQ"))
    }
    let remedy = "remove the step, or test RabbitMQ"
    system.removeFaults(
      where: { $0.has(.needsRabbitMQ) },
      because: Limitation("\(name) does not support it", remedy: remedy))
    system.remove(
      .fault(.upgrade), because: Limitation("\(name) has no other version", remedy: remedy))
    system.remove(
      .fault(.enableFeatureFlags),
      because: Limitation("\(name) has no feature flags", remedy: remedy))
    system.remove(
      .nodeSettings,
      because: .nodeSettings(because: "\(name) is not RabbitMQ and has no such settings"))
    system.remove(
      .pauseIfAllDown,
      because: Limitation(
        "\(name) does not implement pause_if_all_down",
        remedy: "use ignore, pause_minority or autoheal, or test RabbitMQ"))
    system.remove(
      .policyChanges,
      because: Limitation(
        "\(name) cannot change a queue's limits during a run",
        remedy: "remove policy-changes, or test RabbitMQ"))
    system.remove(
      .unlimitedDeliveries,
      because: Limitation(
        "\(name) has no delivery limit of -1",
        remedy: "remove no-delivery-limit, or test RabbitMQ 4"))
    system.remove(
      .operatorPolicies,
      because: Limitation(
        "\(name) has no operator policies",
        remedy: "remove them from --definitions, or test RabbitMQ"))
    return system
  }
}

// What the simulator, the embedded broker and attached clusters say alike.
extension Limitation {
  static let applicationsNeedOwnNodes = Limitation(
    "--app needs real nodes that Stoat starts, because it drains the application's queues",
    remedy: "use --system rabbitmq or embedded")

  static func nodeSettings(because reason: String) -> Limitation {
    Limitation(
      "--rabbitmq-conf, --advanced-config and --plugin need RabbitMQ nodes that Stoat starts: "
        + reason)
  }

  static func policies(because reason: String) -> Limitation {
    Limitation(
      "policies (--policy, --definitions) need RabbitMQ nodes that Stoat starts: \(reason); "
        + "use --queue-arg instead")
  }
}
