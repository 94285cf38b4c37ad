import Harness
import Locks
import LogScans
package import Operations
package import SystemControl

extension RabbitMQSystem: LogFiles {
  /// What the node has logged about trouble since the queues were prepared last, without
  /// the reports of the processes that a fault has killed.
  package func logLines(of node: NodeID, limit: Int) async -> LogReading? {
    var reading = await processes.logLines(
      of: node, matching: LogPattern.rabbitMQ, limit: limit,
      time: { [isSkewed = clocks.withLock { $0[node]?.wasSkewed == true }] in
        isSkewed ? nil : RabbitMQLogTime.unixNanoseconds(of: $0)
      })
    let known = kills.withLock { $0 }
    reading?.lines.removeAll { known.explain($0.line, of: node) }
    return reading
  }
}

extension LogPattern {
  /// What RabbitMQ logs when something is wrong with it.
  static let rabbitMQ = [
    LogPattern("inconsistent-database", "inconsistent_database"),
    LogPattern("crash-report", "CRASH REPORT"),
    LogPattern(
      "crash-report", "crasher:", continuedUntil: "ancestors:",
      keeping: ["in function ", "in call from ra"]),
    LogPattern("global-hang", "Global hang workaround"),
    LogPattern("partition", "Partial partition detected"),
  ]
}
