package import Harness
import SystemControl

/// What a run was started with, as far as results.json does not hold it.
package struct RunOrigin: Hashable, Sendable {
  package var plan: TestPlan
  /// The digest of the plan that the same options give for seed 0; nil if it was not recorded.
  package var seedlessDigest: String?
  /// The names of the hosts; empty for this machine, or if they were not recorded.
  package var hosts: [String]

  package init(plan: TestPlan, seedlessDigest: String? = nil, hosts: [String] = []) {
    self.plan = plan
    self.seedlessDigest = seedlessDigest
    self.hosts = hosts
  }
}

extension EnvironmentSetting {
  /// The bugs that were planted in the embedded broker, separated by commas.
  package static let plantedBugs = SettingKey.plantedBugs.rawValue
  /// The client library, followed by its version.
  package static let client = "client"
  /// The RabbitMQ version that the fault `upgrade` switches to, followed by its Erlang.
  package static let upgradedTo = SettingKey.upgradedTo.rawValue
  /// The position of a run in its series; absent from a single run.
  package static let series = "series"
  /// Which repeat of its plan a run of a series is, from 2.
  package static let repetition = "repeat"
}
