import AMQP
import Environment
import Harness
import Hosts
import Locks
import Sockets
import SystemControl

/// An idle connection that tells a crash from a clean shutdown: only a node that shuts down or
/// enters maintenance mode closes it with `connection.close`.
package final class ShutdownWitness: Sendable {
  /// A node that needs longer is paused or overloaded, and its fault should not wait.
  private static let openTimeout = Duration.seconds(1)

  private let session: Lock<BlockingSession>

  /// Nil if the node does not accept the connection.
  init?(to endpoint: TCPEndpoint, named name: String, _ credentials: Credentials) async {
    session = Lock(BlockingSession(to: endpoint, named: name, credentials))
    guard await onOwnThread({ self.session.withLock { $0.open(within: Self.openTimeout) } }) else {
      return nil
    }
  }

  /// Waits for the connection to end, and returns the broker's reason if it forced the end.
  /// Afterwards the connection is closed.
  package func reasonForClosing(within limit: Duration) async -> String? {
    await onOwnThread {
      self.session.withLock { session in
        let notice = session.loss(within: limit)?.notice
        session.stop()
        return notice?.replyCode == ReplyCode.connectionForced ? notice?.replyText : nil
      }
    }
  }
}
