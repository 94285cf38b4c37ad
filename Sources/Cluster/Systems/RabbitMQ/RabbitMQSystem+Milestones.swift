import Environment
import Harness
package import Operations
package import SystemControl

extension RabbitMQSystem: MilestoneWatch {
  /// Keeps one long poll open on the node, and retries while the node does not answer.
  package func watchMilestones(
    of node: NodeID, queues: [String], report: @escaping @Sendable (ReachedMilestone) -> Void
  ) async {
    let query = MilestoneQuery(queues: queues)
    var last: MilestoneQuery.Reading?
    while !Task.isCancelled {
      let lines = try? await call.lines(
        query.expression(after: last), on: node, asking: "elections, snapshots and boots",
        timeout: .seconds(10))
      guard let lines, let reading = query.reading(lines) else {
        try? await clock.sleep(for: .milliseconds(100))
        continue
      }
      if let last {
        for reached in query.milestones(from: last, to: reading) { report(reached) }
      }
      last = reading
    }
  }
}
