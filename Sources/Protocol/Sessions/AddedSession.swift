package import ClientLogic
import Harness

/// The session of a client on the connection of another one, with which it starts and stops.
package final class AddedSession: BrokerSession {
  private let handOver: (SessionCommand) -> Void

  /// A session that hands its commands over to whoever has the connection.
  package init(handOver: @escaping (SessionCommand) -> Void) {
    self.handOver = handOver
  }

  /// Nothing: it starts with the connection.
  package func start() {}

  /// Hands over a command.
  package func submit(_ command: SessionCommand) { handOver(command) }

  /// Nothing: it stops with the connection.
  package func stop() {}
}
