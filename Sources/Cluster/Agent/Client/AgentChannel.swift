package import Environment

/// A byte stream whose other end is the standard input and output of an agent.
package struct AgentChannel: Sendable {
  /// The descriptor from which one reads what the agent says, and to which one writes.
  package let descriptor: Int32
  private let end: @Sendable () -> Void
  private let reason: @Sendable () -> String?

  /// A channel. `close` is called once, on a thread that may wait; it closes the descriptor too.
  /// `reason` says why the channel ended, for people, if more is known than that it did.
  package init(
    descriptor: Int32, close: @escaping @Sendable () -> Void,
    reason: @escaping @Sendable () -> String? = { nil }
  ) {
    self.descriptor = descriptor
    end = close
    self.reason = reason
  }

  /// Gives back everything that the channel holds.
  package func close() { end() }

  /// Why it ended, for people.
  package var description: String { reason() ?? "the connection ended" }

  /// What those are told who waited for an answer when it ended.
  package var failure: SystemFailure { SystemFailure(.failed, description) }
}

/// Opens a channel to a new agent; it has to give up by itself, and to throw `unavailable` if it
/// makes no sense to try again.
package typealias AgentOpener = @Sendable () async throws(SystemFailure) -> AgentChannel
