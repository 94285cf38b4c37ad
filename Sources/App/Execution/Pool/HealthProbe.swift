import Environment
import Harness
import Judging
import Operations
import Running
import SystemControl
import Systems

/// Decides whether a used cluster is as good as a new one.
struct HealthProbe: Sendable {
  /// The log patterns after which a node's state is in doubt. Partitions are logged too, but their
  /// end can be observed.
  private static let crashes = ["crash", "crash-report", "global-hang"]

  let system: any SystemControl.System

  /// Whether all nodes run, see each other, report no partition or alarm, have logged no crash
  /// since the last run began, and have none of `queues`.
  func passes(without queues: [String] = []) async -> Bool {
    guard await ClusterHealth.ask(system).isWell else { return false }
    do {
      // A relay reports its worst lag since it started, which would count against every later run.
      let lag = try await (system as? any LinkWatch)?.worstLinkLag()
      if let lag, lag > RunJudgement.lagBound { return false }
      for node in system.nodes {
        guard try await isClean(node, without: queues) else { return false }
      }
      return true
    } catch {
      return false
    }
  }

  private func isClean(_ node: NodeID, without queues: [String]) async throws -> Bool {
    if let rabbitMQ = system as? RabbitMQSystem {
      guard try await rabbitMQ.alarms(of: node).isEmpty else { return false }
    }
    if !queues.isEmpty, let inspected = system as? any QueueInspection {
      guard try await inspected.queueStates(queues, on: node).isEmpty else { return false }
    }
    guard let logs = system as? any LogFiles else { return true }
    guard let log = await logs.logLines(of: node, limit: 1), log.isWhole else { return false }
    return !log.lines.contains { Self.crashes.contains($0.pattern) }
  }
}
