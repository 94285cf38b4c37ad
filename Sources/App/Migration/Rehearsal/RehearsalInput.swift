import Harness
package import Requests

/// The options of `stoat rehearse`.
package struct RehearsalInput: Sendable {
  /// The entry of `accepted` with which the script is resumed with `--accept`.
  static let scriptFindings = "script-findings"
  /// The entries of `accepted` that only a rehearsal has.
  static let ownFindings = ["dropped-at-limit", "replies-lost", "broker-crashed", scriptFindings]
  /// All that `accepted` may name.
  package static let acceptableFindings = ApplicationOptions.acceptableFindings + ownFindings

  /// Its definitions, node configuration, cluster size and application.
  package var plan = PlanInput()
  package var rabbitmq: String?
  package var targetVersion: String?
  package var route = "in-place"
  package var inject: [String] = []
  /// The queues and the groups of the survey that are converted; if both are empty, all.
  package var queues: [String] = []
  package var groups: [String] = []
  package var ignoredQueues: [String] = []
  /// Patterns of the queues with a TTL that have no consumers.
  package var retryQueues: [String] = []
  /// The findings that do not fail it.
  package var accepted: [String] = []
  /// No run begins after it.
  package var budget: Duration?
  /// A script to run in place of the generated one.
  package var script: String?
  /// The most durable queues that the test cluster gets.
  package var sample = 100
  package var rate = 100
  package var backlog = 200

  package init() {}
}
