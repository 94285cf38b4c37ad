package import Environment
package import Harness
import Operations

/// A system that can tell with which of the user's settings its nodes and queues really run.
package protocol EffectiveSettings: System {
  /// The settings of the nodes and of these declared queues; empty if the user gave none.
  ///
  /// Throws if a queue drops or mirrors messages differently from its plan, which checkers rely on.
  func effectiveSettings(of queues: [QueuePlan]) async throws(SystemFailure) -> [Setting]
}
