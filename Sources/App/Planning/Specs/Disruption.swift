import Environment
package import Harness
package import Management
package import Operations
package import Scenarios

/// How the nodes of an attached cluster are disturbed. It is never stored with a run.
package struct Disruption: Hashable, Sendable {
  package let file: FaultsFile
  /// Only its options count: the faults file names the hosts.
  package let login: HostsSpec
  package let consent: ManagedSystem.Consent
  package let survey: ClusterSurvey

  package init(
    file: FaultsFile, login: HostsSpec, consent: ManagedSystem.Consent, survey: ClusterSurvey
  ) {
    self.file = file
    self.login = login
    self.consent = consent
    self.survey = survey
  }

  package var kinds: [QueueKind] {
    QueueKind.allCases.filter { $0 != .mirrored || survey.hasMirroredQueues }
      .filter { $0 != .stream || !survey.release.lexicographicallyPrecedes([3, 9]) }
  }

  /// The partition that is named after the cluster's strategy; nil for `ignore`.
  package var defaultScenario: Scenario? { ScenarioLibrary.named(file.partitionHandling.rawValue) }

  /// Why a step of these cannot be carried out; nil if all can.
  package func obstacle(to steps: [FaultStep]) -> (step: FaultID, reason: String)? {
    var targets: [FaultID: [NodeID]] = [:]
    for step in steps {
      if let event = step.trigger.occasion?.nodeEvent {
        return (step.id, "Stoat cannot observe '\(event)' on an attached cluster")
      }
      let named = (step.fault.target?.members ?? []).map { target -> [NodeID]? in
        switch target {
        case .node(let node): [node]
        case .sameAs(let earlier): targets[earlier]
        default: nil
        }
      }
      if !named.contains(nil) { targets[step.id] = named.flatMap { $0 ?? [] } }
      if let reason = file.obstacle(to: step.fault.kind, on: targets[step.id]) {
        return (step.id, reason)
      }
    }
    return nil
  }
}

extension SystemSpec {
  /// Whether Stoat can poll the nodes, which the liveness guarantees need.
  package var isObservable: Bool { broker != .attached || disruption != nil }

  package func access(by disruption: Disruption) async throws -> ClusterAccess {
    try await ClusterAccess(
      disruption.file, addresses: addresses, tls: tls, ssh: disruption.login.options)
  }
}
