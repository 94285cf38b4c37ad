package import Requests

/// What `stoat assess` asks for.
package struct AssessmentInput: Sendable {
  package var plan = PlanInput()
  package var expect: String?
  package var targetVersion: String?
  /// The number of queue groups to test.
  package var groups = 4
  /// The management API that has the definitions.
  package var management: String?
  package var dryRun = false

  /// Whether the scenarios of the replication suite may turn tracing on.
  package var mayTrace = true

  package init() {}
}
