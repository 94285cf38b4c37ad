import Environment
import Harness
package import Management
import Operations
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

  /// The partition that is named after the cluster's strategy; nil for `ignore`.
  package var defaultScenario: Scenario? { ScenarioLibrary.named(file.partitionHandling.rawValue) }
}

extension SystemSpec {
  package func access(by disruption: Disruption) async throws -> ClusterAccess {
    try await ClusterAccess(
      disruption.file, addresses: addresses, tls: tls, ssh: disruption.login.options)
  }
}
