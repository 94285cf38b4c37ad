import AMQP
import Environment
import Harness
import Sockets
import SystemControl

/// Decides whether brokers are nodes of one cluster: a queue that is declared through the first
/// must be visible through all others.
///
/// The `cluster_name` in a greeting cannot decide that. Since RabbitMQ 3.8.17 each node announces
/// its own name unless one is configured, and unrelated brokers may announce the same.
struct MembershipProbe: Sendable {
  struct Node: Sendable {
    var endpoint: TCPEndpoint
    /// For messages.
    var name: String
  }

  /// How long a node may lag behind the declaration, as a follower of a Raft-based store does.
  private static let patience = Duration.seconds(3)
  private static let retryInterval = Duration.milliseconds(250)

  var nodes: [Node]
  var credentials: Credentials
  var queue: String
  /// When the broker deletes the queue itself, should this process die first.
  var expiry: Duration

  /// Blocks. Throws `unavailable` if a node does not find the queue or refuses the probe.
  func run() throws(SystemFailure) {
    guard let first = nodes.first, nodes.count > 1 else { return }
    let session = BlockingSession(to: first.endpoint, named: first.name, credentials)
    defer { session.stop() }
    var arguments: FieldTable = ["x-queue-type": "classic"]
    arguments["x-expires"] = .int64(expiry.nanoseconds / 1_000_000)
    let declaration = QueueDeclaration(queue: queue, durable: true, arguments: arguments)
    let outcome = try session.perform(.declare(declaration))
    guard case .ok = outcome else { throw failure(of: first, outcome) }
    defer { _ = try? session.perform(.delete(queue: queue)) }
    for node in nodes.dropFirst() { try findQueue(through: node, declaredOn: first) }
  }

  private func findQueue(through node: Node, declaredOn first: Node) throws(SystemFailure) {
    let session = BlockingSession(to: node.endpoint, named: node.name, credentials)
    defer { session.stop() }
    let clock = MonotonicClock()
    let deadline = Deadline(after: Self.patience, from: clock.now())
    while true {
      let isLastAttempt = deadline.hasPassed(at: clock.now())
      let outcome = try session.perform(.declare(QueueDeclaration(queue: queue, passive: true)))
      if case .ok = outcome { return }
      guard Self.notice(in: outcome)?.replyCode == ReplyCode.notFound else {
        throw failure(of: node, outcome)
      }
      if isLastAttempt {
        throw SystemFailure(
          .unavailable,
          "the nodes are not in the same cluster: a queue declared through \(first.name) is not "
            + "found through \(node.name). Check the addresses, and rabbitmqctl cluster_status "
            + "for partitions.")
      }
      session.idle(for: Self.retryInterval)
    }
  }

  private func failure(of node: Node, _ outcome: CommandOutcome) -> SystemFailure {
    let reason = Self.notice(in: outcome)?.description ?? "it did not answer"
    return SystemFailure(
      .unavailable,
      "cannot check that the nodes are one cluster: declaring \(queue) through \(node.name) "
        + "failed: \(reason)")
  }

  private static func notice(in outcome: CommandOutcome) -> CloseNotice? {
    guard case .indefinite(let reason) = outcome else { return nil }
    return reason.notice
  }
}
