import Broker
package import Environment
package import Operations

/// A line that a simulated node logged.
package struct NodeLogLine: Hashable, Sendable {
  package var at: Instant
  package var node: NodeID
  /// With its level, such as `warning: n2 is down or unreachable`.
  package var text: String

  init(_ line: LoggedLine) {
    at = line.at
    node = line.node
    text = "\(line.level.rawValue): \(line.line)"
  }
}
