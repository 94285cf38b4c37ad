package import Environment
package import Harness

/// A system on which the policy of a single queue can change during a run.
package protocol PolicyChanges: System {
  /// Gives the queue the policy of its plan, or removes its policy if that is empty.
  func replacePolicy(of queue: QueuePlan) async throws(SystemFailure)
}
