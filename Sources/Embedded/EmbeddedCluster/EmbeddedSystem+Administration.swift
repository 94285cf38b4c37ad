import Broker
import BrokerServer
package import Environment
package import Harness
package import Operations
import Systems

extension EmbeddedSystem: QueueAdministration {
  private static let commandTimeout = Duration.seconds(30)

  /// There are no mirrored queues yet.
  package func setMirroring(
    _ mirroring: Mirroring, of queues: [QueuePlan]
  ) async throws(SystemFailure) {
    guard queues.isEmpty else { throw Self.noMirrors }
  }

  /// No queue has a policy.
  package func mirroring(of queues: [QueuePlan]) async throws(SystemFailure) -> [String] {
    queues.map { _ in "" }
  }

  /// Nothing that a queue could have.
  package func words(for mirroring: Mirroring) -> String { "mirrored queues" }

  /// There are no mirrored queues yet.
  package func synchronise(_ queue: QueuePlan) async throws(SystemFailure) { throw Self.noMirrors }

  /// Asks the node that leads the queue to hand it over.
  package func transferLeader(
    of queue: QueuePlan, to node: NodeID
  ) async throws(SystemFailure) {
    let leader = try await queueStates([queue.name], on: node).first?.leader
    _ = try await control(of: leader ?? node).ask(
      .transferLeader(queue: queue.name, to: node.description), timeout: Self.commandTimeout)
  }

  private static let noMirrors = SystemFailure(
    .unavailable, "the embedded broker has no mirrored queues yet: use --system rabbitmq for them")
}
