import Environment
package import Operations

/// A failure that only the simulator can see, such as a violated invariant.
///
/// A stored history has it as a `logged` event, so it violates `clean-logs`, which every simulated
/// run claims.
package struct SimulatorViolation: Hashable, Sendable {
  /// The log pattern of such events.
  package static let pattern = "simulator"
  /// A node trapped, or stopped on an error that no fault explains.
  package static let nodeCrash = "node-crash"
  /// The run did not finish, or the cluster did not recover.
  package static let runCompletes = "run-completes"
  /// A mirrored queue lost a message without a known cause.
  package static let unexplainedLoss = "unexplained-loss"

  /// An invariant's name, or one of those above. It stands for the guarantee in a signature.
  package var name: String
  package var detail: String

  package init(name: String, detail: String) {
    self.name = name
    self.detail = detail
  }

  /// Nil for any other event. It reads the text, because results.json keeps no evidence.
  package init?(_ event: BrokerEvent) {
    let prefix = Self.pattern + ": "
    guard event.kind == .logged, event.detail.hasPrefix(prefix),
      let parts = String(event.detail.dropFirst(prefix.count)).cut(atFirst: ":")
    else { return nil }
    self.init(name: parts.before, detail: String(parts.after.dropFirst()))
  }

  package var event: BrokerEvent {
    let line = LogLine(pattern: Self.pattern, line: "\(name): \(detail)")
    return BrokerEvent(kind: .logged, evidence: .log(.matched(line)))
  }
}
