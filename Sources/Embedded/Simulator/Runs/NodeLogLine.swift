import Broker
package import Environment
package import Operations

/// A line that a simulated node logged.
package struct NodeLogLine: Hashable, Sendable {
  package var at: Instant
  package var node: NodeID
  var level: LogLevel
  var line: String

  /// With its level, such as `warning: n2 is down or unreachable`.
  package var text: String { "\(level.rawValue): \(line)" }
}
