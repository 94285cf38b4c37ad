import CanonicalJSON
import Harness
import Operations

extension ScenarioDraft {
  /// The scenario that `yaml` describes, made without parsing it and so without validating it.
  package var scenario: Scenario {
    var scenario = Scenario(
      name: name, summary: summary, nodes: nodes, partitionHandling: partitionHandling,
      netTick: netTick == Scenario.usualNetTick ? nil : netTick, ending: .load(load),
      loadExtension: loadExtension, steps: steps.map { ScenarioStep($0) }, yaml: yaml,
      file: "\(name).yaml")
    if let confText { scenario.configuration.conf = [.inline(ConfigurationChoice.Entry(confText))] }
    scenario.configuration.plugins = plugins.map { ConfigurationChoice.Entry($0) }
    scenario.configuration.advancedConfig = advancedText.map { ConfigurationChoice.Entry($0) }
    scenario.groups = groups.map { ScenarioGroup($0) }
    scenario.requirements = requirements.filter(\.isRequired)
    scenario.requirements += requirements.filter { !$0.isRequired }
    scenario.claimsLiveness = claimsLiveness
    scenario.distributionBuffer = distributionBuffer
    scenario.deadlines = deadlines
    scenario.unavailabilityBound = unavailabilityBound
    scenario.simulator = simulator
    return scenario
  }
}

extension ScenarioStep {
  fileprivate init(_ step: FaultStep) {
    let beginning: Beginning =
      switch step.trigger {
      case .at(let time): .at(DrawnTime(time))
      case .on(let occasion, let delay, let bound):
        .when(occasion, delay: DrawnTime(delay), within: bound)
      }
    self.init(
      beginning: beginning, fault: step.fault, isOptional: step.isOptional,
      armedFrom: step.armedFrom)
  }
}

extension ScenarioGroup {
  fileprivate init(_ group: QueueGroup) {
    self.init(id: group.id, kinds: group.kinds)
    queues = group.queues
    workload = WorkloadChoice(
      name: group.workload,
      settings: group.distinctParameters.map { ParameterChoice($0.name, String($0.value)) })
    if group.traffic != Traffic() { traffic = TrafficChoice(group.traffic) }
    configuration.policy = Self.assignments(group.policy)
    configuration.operatorPolicy = Self.assignments(group.operatorPolicy)
    configuration.queueArguments = Self.assignments(group.arguments)
    if let mirroring = group.mirroring { replication = ReplicationChoice(mirroring) }
    if group.groupSize != 0 { replication.groupSize = group.groupSize }
    leader = group.leader
    minimumConfirmed = group.minimumConfirmed
  }

  private static func assignments(_ settings: QueueSettings) -> [ConfigurationChoice.Entry] {
    settings.entries.map { entry in
      ConfigurationChoice.Entry("\(entry.key)=\(entry.value.string ?? entry.value.json.text())")
    }
  }
}

extension QueueGroup {
  /// Each parameter once, with its last value.
  var distinctParameters: [WorkloadSettings.Entry] {
    parameters.indices.filter { index in
      !parameters[(index + 1)...].contains { $0.name == parameters[index].name }
    }.map { parameters[$0] }
  }
}

extension TrafficChoice {
  fileprivate init(_ traffic: Traffic) {
    self.init()
    producers = traffic.producers
    consumers = traffic.consumers
    resend = traffic.resendsUnconfirmed
    autoAck = traffic.acknowledgesAutomatically
    transient = traffic.isTransient
    failover = traffic.failsOver
    stayConnected = traffic.staysCancelled
    bursts = traffic.bursts
  }
}

extension ReplicationChoice {
  /// The keys in which `mirroring` differs from the default policy.
  init(_ mirroring: Mirroring) {
    self.init()
    if !mirroring.named.isEmpty {
      named = mirroring.named
    } else if mirroring.replicas != 0 {
      replicas = mirroring.replicas
    }
    if mirroring.syncMode != .automatic { syncMode = mirroring.syncMode }
    if mirroring.promoteOnFailure != .always { promoteOnFailure = mirroring.promoteOnFailure }
    promoteOnShutdown = mirroring.promoteOnShutdown
  }
}
