package import Environment
package import Features
package import Harness
import HistoryFormats
import Operations
package import SystemControl

/// Everything that people are told about one run, as plain values.
package struct RunResult: Hashable, Sendable {
  /// Which run it is.
  @Boxed package var identity: RunIdentity
  /// What the plan fixes about the cluster.
  @Boxed package var cluster: ClusterPlan
  /// Versions, machine and configuration digests, in the order in which they are to be shown.
  package var environment: [EnvironmentSetting]
  /// What was found in it, and what it is called for that.
  @Boxed package var judgement: RunJudgement
  /// The command that does the same again.
  package var reproduce: String
  /// Nil in the results of earlier releases, and if only a history was checked.
  package var recordedChanges: [SetupChange]?
  /// Nil if it is not known; results.json does not store it.
  @Boxed package var origin: RunOrigin?

  /// A run's result.
  package init(
    identity: RunIdentity, cluster: ClusterPlan, environment: [EnvironmentSetting] = [],
    judgement: RunJudgement, reproduce: String
  ) {
    self.identity = identity
    self.cluster = cluster
    self.environment = environment
    self.judgement = judgement
    self.reproduce = reproduce
  }

  /// The result of a run that was judged.
  package init(
    _ judged: Judged, identity: RunIdentity, environment: [EnvironmentSetting] = [],
    reproduce: String
  ) {
    self.init(
      identity: identity, cluster: judged.plan.cluster,
      environment: (judged.isPlanKnown ? EnvironmentSetting.all(of: judged.plan) : [])
        + environment,
      judgement: judged.run, reproduce: reproduce)
  }
}

extension RunResult {
  /// The queues under test, by id.
  package var queues: [QueueResult] {
    get { judgement.queues }
    set { judgement.queues = newValue }
  }
  /// The name of the fault schedule and its steps.
  package var schedule: PlannedSchedule {
    get { judgement.schedule }
    set { judgement.schedule = newValue }
  }
  /// Phases, faults and broker events.
  package var timeline: RunTimeline {
    get { judgement.timeline }
    set { judgement.timeline = newValue }
  }
  /// What went wrong with the run itself.
  package var warnings: [RunWarning] {
    get { judgement.warnings }
    set { judgement.warnings = newValue }
  }
  /// The planned faults, each with what became of it.
  package var faultCourses: [FaultCourse] { judgement.faultCourses }
  /// Why the run as a whole cannot be called valid, apart from what was found about its queues.
  package var doubts: [String] { judgement.doubts }
  /// The verdict on the run.
  package var verdict: Verdict { judgement.verdict }

  /// Takes over from an earlier result of the same run what its history does not hold: environment,
  /// duration, warnings, how to do it again.
  package mutating func inherit(_ before: RunResult) {
    environment = before.environment
    recordedChanges = before.recordedChanges
    // The files may have been moved since; what is written goes where they are now.
    let (directory, digest) = (identity.directory, identity.planDigest)
    let history = identity.historyDigest
    identity = before.identity
    identity.directory = directory
    identity.planDigest = digest
    identity.historyDigest = history
    if ![history, ""].contains(before.identity.historyDigest) {
      warnings.append(
        RunWarning(
          .otherPlan,
          "the history differs from the one that was checked before: history.stoat or "
            + "results.json was changed"))
    }
    if digest != before.identity.planDigest {
      warnings.append(
        RunWarning(
          .otherPlan,
          "the plan differs from the one that was checked before (digest \(digest), not "
            + "\(before.identity.planDigest)): plan.json or results.json was changed"))
    }
    reproduce = before.reproduce
    for warning in before.warnings where !warnings.contains(warning) {
      if warning.kind == .selfWatch {
        judgement.doubtTimes(warning.text)
      } else {
        warnings.append(warning)
      }
    }
  }
}

extension RunResult {
  /// Whether another program has recorded the history.
  package var isImported: Bool { identity.systemName == ImportedKnowledge.name }

  /// Whether the cluster was somebody else's, and running before.
  package var isAttached: Bool { setting(EnvironmentSetting.attachedTo) != nil }

  /// Whether it was attached with a faults file, so that its net tick is known.
  package var isDisrupted: Bool { setting(SettingKey.disruptedCluster.rawValue) != nil }

  /// Nil unless a RabbitMQ node reported it.
  package var metadataStore: MetadataStore? {
    setting(SettingKey.metadataStore.rawValue).flatMap { MetadataStore(stored: $0) }
  }

  /// The hosts of the nodes, each once, in the order of the nodes; empty if all nodes were on the
  /// controller's machine.
  package var hosts: [String] {
    environment.reduce(into: []) { hosts, setting in
      guard setting.name.hasPrefix(EnvironmentSetting.hostOfNode) else { return }
      let name = String(setting.value.prefix { $0 != "," })
      if !hosts.contains(name) { hosts.append(name) }
    }
  }

  /// Whether the links between nodes were cut by dropping packets.
  package var droppedPackets: Bool { setting(EnvironmentSetting.cutsBetweenNodes) != nil }

  /// Whether kernels have lost, doubled or reordered packets between nodes.
  package var disorderedPackets: Bool { setting(EnvironmentSetting.disorderBetweenNodes) != nil }

  /// How long the history is, from the run's origin to the end of its last phase; nil if that has
  /// none.
  package var historyLength: Duration? {
    timeline.phases.last.flatMap { $0.to }.map { $0 - .zero }
  }
}

/// Which run a result is about.
package struct RunIdentity: Hashable, Sendable {
  /// The plan's name.
  package var name: String
  /// The plan's seed.
  package var seed: UInt64
  /// The system under test, e.g. `rabbitmq`.
  package var systemName: String
  /// Its version, e.g. `3.10.8`.
  package var systemVersion: String
  /// The run directory's path.
  package var directory: String
  /// The digest of plan.json, in hexadecimal.
  package var planDigest: String
  /// The SHA-256 of the history's file, in hexadecimal; empty if it is not known.
  package var historyDigest = ""
  /// Wall-clock time of the run's origin, nanoseconds since 1970 (UTC).
  package var startedAtUnixNanoseconds: Int64
  /// How long everything took, from the boot of the cluster to its end, with the control run; of a
  /// control run, and where only the history is known, the length of that.
  package var duration: Duration

  /// An identity.
  package init(
    name: String, seed: UInt64, systemName: String, systemVersion: String, directory: String,
    planDigest: String, startedAtUnixNanoseconds: Int64, duration: Duration
  ) {
    self.name = name
    self.seed = seed
    self.systemName = systemName
    self.systemVersion = systemVersion
    self.directory = directory
    self.planDigest = planDigest
    self.startedAtUnixNanoseconds = startedAtUnixNanoseconds
    self.duration = duration
  }
}

/// One named fact about the machine or the system's configuration.
package struct EnvironmentSetting: Hashable, Sendable {
  /// What it is.
  package var name: String
  /// Its value, for people.
  package var value: String

  /// A setting.
  package init(_ name: String, _ value: String) {
    self.name = name
    self.value = value
  }

  /// What the plan says of clients and queues: figures of losses and times depend on it.
  static func all(of plan: TestPlan) -> [EnvironmentSetting] {
    let parameters = plan.workload.settings.entries.map { Self.words($0.name, $0.value) }
    var settings = [
      EnvironmentSetting(
        "workload", ([plan.workload.name] + parameters).joined(separator: ", ")),
      EnvironmentSetting("load phase, planned", Readable.setting(plan.load)),
      EnvironmentSetting("deadline of confirms", Readable.setting(plan.deadlines.confirm)),
    ]
    if let commands = plan.application?.commands {
      settings = [
        EnvironmentSetting("workload", "the application: " + commands.joined(separator: "; ")),
        settings[1],
      ]
    }
    settings += behaviours(of: plan)
    if !plan.groups.isEmpty {
      settings[0].value = Readable.counted(plan.groups.count, "queue group")
      return settings + groups(of: plan) + ConfigurationFacts.settings(of: plan)
    }
    if let mirrored = plan.queues.first(where: { $0.kind == .mirrored })?.mirroring {
      let replicas =
        if !mirrored.named.isEmpty {
          mirrored.named.map(\.description).joined(separator: "+")
        } else if mirrored.replicas == 0 { "all nodes" } else { "\(mirrored.replicas) replicas" }
      settings.append(
        EnvironmentSetting(
          "mirroring",
          "\(replicas), synchronised \(mirrored.syncMode.rawValue), promoted "
            + mirrored.promoteOnFailure.rawValue
            + (mirrored.promoteOnShutdown.map { ", on shutdown \($0.rawValue)" } ?? "")))
    }
    if let quorum = plan.queues.first(where: { $0.kind == .quorum }) {
      let members = quorum.groupSize == 0 ? "all nodes" : "\(quorum.groupSize)"
      settings.append(EnvironmentSetting("members of quorum queues", members))
    }
    return settings + ConfigurationFacts.settings(of: plan)
  }

  /// A parameter of a workload, whose name ends with its unit: `publish-interval 30 ms`.
  static func words(_ name: String, _ value: Int64) -> String {
    if name.hasSuffix("-ns") {
      return "\(name.dropLast(3)) \(Readable.setting(.nanoseconds(value)))"
    }
    if name.hasSuffix("-bytes") {
      return "\(name.dropLast(6)) \(Readable.counted(Int(value), "byte"))"
    }
    return "\(name) \(Readable.count(Int(value)))"
  }

  /// The name of the setting that a system has that was running before; its value is where.
  package static let attachedTo = SettingKey.attachedTo.rawValue

  /// The name of a setting for each scenario of the suite that could not run beside this one.
  package static let leftOut = "left out of the suite"
  /// How the names of settings begin that say on which host a node was: its value begins with the
  /// host's name and a comma.
  package static let hostOfNode = "host of "

  /// The setting that is there if something else than relays has cut the links between nodes.
  package static let cutsBetweenNodes = SettingKey.cutsBetweenNodes.rawValue

  /// The setting that is there if kernels were to lose, double or reorder packets between nodes.
  package static let disorderBetweenNodes = SettingKey.packetDisorder.rawValue
  /// The name of the setting that says how long the harness waits between two looks at the cluster.
  package static let lookInterval = "pause between looks at the cluster"
}

/// Something about the run itself, not the broker, that a reader has to know.
package struct RunWarning: Hashable, Sendable {
  /// The kinds of warning.
  package enum Kind: String, Hashable, Sendable, CaseIterable {
    /// The harness watched itself and was slower than the plan allows.
    case selfWatch = "self-watch"
    /// Part of the history could not be written, for instance because the disk was full.
    case historyWrite = "history-write"
    /// The history or the run ended early.
    case truncated
    /// The load phase was much shorter than planned.
    case shortLoad = "short-load"
    /// Plan and history contradict each other, so that they may be of two runs.
    case otherPlan = "other-plan"
    /// A step was skipped without which the scenario cannot reproduce its bug.
    case skippedStep = "skipped-step"
    /// A host was unreachable, rebooted or had a full disk.
    case hostFailure = "host-failure"
    /// Something was left behind on the machine.
    case leftovers
    /// Anything else.
    case other
  }
  /// Its kind.
  package var kind: Kind
  /// For people.
  package var text: String

  /// A warning.
  package init(_ kind: Kind, _ text: String) {
    self.kind = kind
    self.text = text
  }

  /// Whether the run cannot be called valid because of it.
  package var spoilsRun: Bool {
    switch kind {
    case .historyWrite, .truncated, .shortLoad, .otherPlan, .skippedStep, .hostFailure: true
    case .selfWatch, .leftovers, .other: false
    }
  }
}

extension RunIdentity {
  package var isSimulated: Bool { systemName == "simulated" }

  /// Whether the system is the embedded broker, real or simulated.
  package var isOwnBroker: Bool { isSimulated || systemName == "stoat-node" }
}
