import Harness
import LogScans
package import Operations
package import SystemControl
import Systems

extension EmbeddedSystem: LogFiles {
  /// What the node has logged about trouble since the queues were prepared last.
  package func logLines(of node: NodeID, limit: Int) async -> LogReading? {
    await processes.logLines(
      of: node, matching: LogPattern.embedded, limit: limit,
      // Lines begin as RabbitMQ's do.
      time: { RabbitMQLogTime.unixNanoseconds(of: $0) })
  }
}

extension LogPattern {
  /// What a node logs when something is wrong with it.
  static let embedded = [
    LogPattern("inconsistent-database", "inconsistent_database"),
    LogPattern("error", " [error] "), LogPattern("crash", "Fatal error"),
  ]
}
