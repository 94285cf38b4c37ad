package import ClientLogic
package import Environment
import Harness
package import NIOCore
package import Operations
package import Sessions
package import SystemControl

/// Which client library speaks to the brokers.
///
/// The workloads, the plan and the history are the same with both. A run with the second one
/// shows that a finding is not one of the first one's codec.
package enum ClientKind: String, Hashable, Sendable, CaseIterable {
  /// Stoat's own client.
  case stoat
  /// rabbitmq-c.
  case rabbitMQC = "rabbitmq-c"

  /// A session to `endpoint`, to be started; it is used on `loop` only and reports there.
  package func session(
    loop: any EventLoop, endpoint: Endpoint, clock: MonotonicClock, settings: SessionSettings,
    report: @escaping (SessionEvent) -> Void, locate: ((NodeID) -> Endpoint)? = nil
  ) -> any BrokerSession {
    switch self {
    case .stoat:
      let session = AMQPSession(
        loop: loop, endpoint: endpoint, clock: clock, settings: settings, report: report)
      session.shell.locate = locate
      return session
    case .rabbitMQC:
      let session = RabbitMQSession(
        loop: loop, endpoint: endpoint, clock: clock, settings: settings, report: report)
      session.shell.locate = locate
      return session
    }
  }

  /// The library and its version, for environment.json.
  package var description: String {
    switch self {
    case .stoat: "stoat"
    case .rabbitMQC: "rabbitmq-c \(RabbitMQSession.libraryVersion)"
    }
  }
}
