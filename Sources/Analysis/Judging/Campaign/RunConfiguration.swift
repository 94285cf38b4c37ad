import Environment
import Features
import Harness
import Operations

/// A run's spec without its seed. Runs are pooled only within one configuration.
///
/// Step times and the length of the load depend on the seed, so `RunTiming` holds them.
struct RunConfiguration: Hashable, Sendable {
  /// When a label shows a setting.
  enum Scope: Hashable, Sendable {
    /// When it differs between any two configurations.
    case cluster
    /// When it differs between two configurations of one schedule.
    case schedule
    /// Only when two labels would be equal without it.
    case detail
  }

  struct Setting: Hashable, Sendable {
    var name: String
    /// Name and value as a label shows them, such as `5 nodes`.
    var text: String
    var scope: Scope

    init(_ name: String, text: String, _ scope: Scope) {
      self.name = name
      self.text = Readable.printable(text)
      self.scope = scope
    }

    init(_ name: String, value: String, _ scope: Scope) {
      self.init(name, text: "\(name) \(value)", scope)
    }
  }

  /// Nil for a run without faults.
  let schedule: String?
  /// The broker, the cluster and the client.
  let system: [Setting]
  /// The queues, the workload and the faults.
  let planned: [Setting]
  /// Covers every part of the plan that no setting names.
  private let plan: TestPlan?

  init(_ run: RunResult) {
    schedule = run.schedule.steps.isEmpty ? nil : run.schedule.name
    let configuration = (run.origin?.plan.cluster ?? run.cluster).configuration
    system = Self.broker(of: run) + Self.cluster(of: run) + Self.settings(of: configuration)
    let workload = run.origin.map { Self.settings(of: $0.plan) } ?? Self.recordedPlan(of: run)
    planned = Self.queues(of: run) + workload
    plan = run.origin?.plan.withoutSeed
  }

  private static func broker(of run: RunResult) -> [Setting] {
    let identity = run.identity
    let product = [identity.systemName, identity.systemVersion].filter { !$0.isEmpty }
    let bugs = Set(run.plantedBugs).sorted().joined(separator: "+")
    var settings = [
      Setting("system", text: product.joined(separator: " "), .cluster),
      Setting("bugs", text: bugs.isEmpty ? "no planted bugs" : "planted \(bugs)", .cluster),
    ]
    if let store = run.metadataStore {
      settings.append(Setting("store", text: store.rawValue, .cluster))
    }
    let upgrade = run.upgradeVersion.map { "upgrade to \($0)" } ?? "no upgrade"
    settings.append(Setting("upgrade", text: upgrade, .cluster))
    return settings + recorded([EnvironmentSetting.client], of: run, .cluster)
      + recorded(["erlang", "server", "package of the server"], of: run, .detail)
  }

  private static func cluster(of run: RunResult) -> [Setting] {
    let hosts = run.hosts.isEmpty ? run.origin?.hosts ?? [] : run.hosts
    let started = hosts.isEmpty ? "on one machine" : "on " + hosts.joined(separator: "+")
    let attached = run.setting(EnvironmentSetting.attachedTo).map { "attached to \($0)" }
    return [
      Setting("nodes", text: Readable.counted(run.cluster.nodes, "node"), .cluster),
      Setting("partition handling", value: run.cluster.partitionHandling.rawValue, .cluster),
      Setting("net tick", value: Readable.setting(run.cluster.netTick), .cluster),
      Setting("hosts", text: attached ?? started, .cluster),
      Setting("partitions by", value: run.droppedPackets ? "nftables" : "TCP proxy", .cluster),
    ]
  }

  private static func queues(of run: RunResult) -> [Setting] {
    let kinds = QueueKind.allCases.filter { !run.queues(of: $0).isEmpty }
    let counts = kinds.map { kind -> String in
      let count = run.queues(of: kind).count
      return count == 1 ? kind.displayName : "\(count) \(kind.displayName)"
    }
    let steps = run.schedule.steps.map { $0.target.isEmpty ? $0.name : "\($0.name) \($0.target)" }
    let required = kinds.flatMap { kind -> [Setting] in
      let queues = run.queues(of: kind)
      // An added guarantee that is not required is no difference from a run without it.
      let added = Guarantee.sortedAdded(among: queues.flatMap(\.required))
      return (Guarantee.builtIn + added).map { guarantee -> Setting in
        let isRequired = queues.contains { $0.required.contains(guarantee) }
        return Setting(
          "\(kind.rawValue):\(guarantee.rawValue)",
          value: isRequired ? "required" : "not required", .detail)
      }
    }
    return [
      Setting("queues", value: counts.joined(separator: "+"), .schedule),
      Setting("boot deadline", value: Readable.setting(run.cluster.bootDeadline), .schedule),
      Setting("steps", value: steps.joined(separator: " / "), .detail),
    ] + required
  }

  private static func settings(of plan: TestPlan) -> [Setting] {
    var settings = [
      Setting("plan.json", text: "with plan.json", .schedule),
      Setting("workload", value: plan.workload.name, .schedule),
    ]
    for entry in plan.workload.settings.entries {
      let text = EnvironmentSetting.words(entry.name, entry.value)
      settings.append(Setting("parameter \(entry.name)", text: text, .schedule))
    }
    if let policy = plan.queues.first(where: { $0.kind == .mirrored })?.mirroring {
      let count = policy.replicas == 0 ? "all" : "\(policy.replicas)"
      let named = policy.named.map(\.description).joined(separator: "+")
      settings += [
        Setting("mirrors", value: named.isEmpty ? count : named, .schedule),
        Setting("sync mode", value: policy.syncMode.rawValue, .schedule),
        Setting("promote on failure", value: policy.promoteOnFailure.rawValue, .schedule),
        Setting(
          "promote on shutdown", value: (policy.promoteOnShutdown ?? .whenSynced).rawValue,
          .schedule),
      ]
    }
    if let size = plan.queues.first(where: { $0.kind == .quorum })?.groupSize {
      settings.append(Setting("group size", value: size == 0 ? "all" : "\(size)", .schedule))
    }
    settings += Self.settings(of: plan.queues) + Self.settings(of: plan.traffic)
    settings += plan.groups.map { Setting("group \($0.id)", value: $0.summary, .detail) }
    let bound = Readable.setting(plan.criteria.unavailabilityBound)
    return settings + [
      Setting("generator version", value: "\(plan.generatorVersion)", .detail),
      Setting("confirm timeout", value: Readable.setting(plan.deadlines.confirm), .detail),
      Setting("outage limit", value: bound, .detail),
      Setting("settings left out", value: "\(plan.cluster.configuration.omitted.count)", .detail),
    ]
  }

  /// A label shows a key only if another run has a different value for it, or if nothing else tells
  /// two runs apart. The first setting therefore says whether there are any keys.
  private static func settings(of configuration: BrokerConfiguration) -> [Setting] {
    var keys = configuration.settings.map { Setting($0.key, value: $0.value, .cluster) }
    keys += configuration.advanced.map {
      Setting("\($0.application).\($0.key)", value: $0.term, .cluster)
    }
    let text = keys.isEmpty ? "default configuration" : "custom configuration"
    let plugins = configuration.plugins.joined(separator: "+")
    return [
      Setting("configuration", text: text, .cluster),
      Setting("plugins", value: plugins.isEmpty ? "none" : plugins, .cluster),
    ] + keys
  }

  /// Each key once, with the value of the first queue that has it.
  private static func settings(of queues: [QueuePlan]) -> [Setting] {
    var keys: [Setting] = []
    for queue in queues {
      let sources = [
        ("", queue.options.arguments), ("policy ", queue.policy),
        ("operator policy ", queue.operatorPolicy),
      ]
      for (prefix, values) in sources {
        for entry in values.entries where !keys.contains(where: { $0.name == prefix + entry.key }) {
          keys.append(Setting(prefix + entry.key, value: entry.value.description, .schedule))
        }
      }
    }
    let text = keys.isEmpty ? "default queue settings" : "custom queue settings"
    return [Setting("queue settings", text: text, .schedule)] + keys
  }

  private static func settings(of traffic: Traffic) -> [Setting] {
    let acks = traffic.acknowledgesAutomatically ? "automatic acks" : "manual acks"
    let mode = traffic.isTransient ? "transient messages" : "persistent messages"
    return [
      Setting("producers", value: traffic.producers.map { "\($0)" } ?? "default", .schedule),
      Setting("consumers", value: traffic.consumers.map { "\($0)" } ?? "default", .schedule),
      Setting("resend", text: traffic.resendsUnconfirmed ? "resend" : "no resend", .schedule),
      Setting("failover", text: traffic.failsOver ? "failover" : "no failover", .schedule),
      Setting("after a cancel", value: traffic.staysCancelled ? "stay" : "resubscribe", .schedule),
      Setting("acks", text: acks, .schedule), Setting("delivery mode", text: mode, .schedule),
    ]
  }

  /// What results.json says about a plan whose file is missing.
  private static func recordedPlan(of run: RunResult) -> [Setting] {
    var names = ["workload", "deadline of confirms", "mirroring", "members of quorum queues"]
    if run.schedule.steps.isEmpty { names.append("load phase, planned") }
    return [Setting("plan.json", text: "without plan.json", .schedule)]
      + recorded(names, of: run, .detail)
  }

  private static func recorded(_ names: [String], of run: RunResult, _ scope: Scope) -> [Setting] {
    names.compactMap { name in run.setting(name).map { Setting(name, value: $0, scope) } }
  }
}

/// The parts of a plan that its seed may decide.
struct RunTiming: Hashable, Sendable {
  private let triggers: [Trigger]
  /// Nil if the plan is not known; its digest then stands for all times.
  let load: Duration?
  private let planDigest: String?

  init(_ run: RunResult) {
    triggers = run.origin?.plan.schedule.steps.map(\.trigger) ?? []
    load = run.origin?.plan.load
    planDigest = run.origin == nil ? run.identity.planDigest : nil
  }

  /// How long the load continues after the last step.
  var tail: Duration? {
    let last: Duration = triggers.map(\.latest).max() ?? .zero
    return load.map { $0 - last }
  }
}

extension RunResult {
  /// The value of an environment setting.
  package func setting(_ name: String) -> String? {
    environment.first { $0.name == name }?.value
  }

  /// The bugs that were planted in the embedded broker.
  package var plantedBugs: [String] {
    let names = setting(EnvironmentSetting.plantedBugs)?.fields(separatedBy: ",") ?? []
    return names.flatMap { $0.fields(separatedBy: " ") }
  }

  /// The RabbitMQ version that the fault `upgrade` switched to.
  package var upgradeVersion: String? {
    setting(EnvironmentSetting.upgradedTo)?.fields(separatedBy: " ").first
  }

  /// The settings of broker, cluster and client that differ from those of an earlier run.
  package func systemChanges(since earlier: RunResult) -> [String] {
    let before = RunConfiguration(earlier).system
    return RunConfiguration(self).system.compactMap { now -> String? in
      guard now.scope == .cluster, let then = before.first(where: { $0.name == now.name }),
        then.text != now.text
      else { return nil }
      return "\(now.text) instead of \(then.text)"
    }
  }
}

extension TestPlan {
  /// The plan without names, seed and drawn times. A control run then equals a run of a scenario
  /// without steps.
  fileprivate var withoutSeed: TestPlan {
    var plan = self
    plan.name = ""
    plan.schedule.name = ""
    plan.seed = 0
    plan.storedExtensions = nil
    plan.load = .zero
    // At a low rate it follows the load.
    plan.criteria.minimumConfirmed = 0
    for place in groups.indices { plan.groups[place].minimumConfirmed = 0 }
    for place in queues.indices { plan.queues[place].name = "" }
    for (place, step) in schedule.steps.enumerated() {
      switch step.trigger {
      case .at: plan.schedule.steps[place].trigger = .at(.zero)
      case .on(let occasion, _, let bound):
        plan.schedule.steps[place].trigger = .on(occasion, delay: .zero, bound: bound)
      }
    }
    return plan
  }
}
