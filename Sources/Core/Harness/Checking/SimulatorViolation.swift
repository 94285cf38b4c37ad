import Environment
package import Operations

/// A failure that only the simulator can see, such as a violated invariant.
///
/// A stored history has it as a `logged` event, so it violates `clean-logs`, which every simulated
/// run claims. The evidence of that event has the pattern `simulator`, and the name as its line.
package struct SimulatorViolation: Hashable, Sendable {
  /// The log pattern of such events.
  package static let pattern = "simulator"
  /// A node trapped, or stopped on an error that no fault explains.
  package static let nodeCrash = "node-crash"
  /// The run did not finish, or the cluster did not recover.
  package static let runCompletes = "run-completes"
  /// A mirrored queue lost a message without a known cause.
  package static let unexplainedLoss = "unexplained-loss"
  /// A publisher got no confirm, although nothing gave it a reason to wait.
  package static let blockedPublisher = "blocked-publisher"

  /// An invariant's name, or one of those above. It stands for the guarantee in a signature.
  package var name: String
  package var detail: String

  package init(name: String, detail: String) {
    self.name = name
    self.detail = detail
  }

  /// Nil for any other event.
  package init?(_ event: BrokerEvent) {
    guard case .matched(let found)? = event.log, found.pattern == Self.pattern else { return nil }
    let name = Self.name(inEarlierLine: found.line) ?? found.line
    let heading = Self.heading(of: name)
    let skipped = event.detail.hasPrefix(heading) ? heading.count : 0
    self.init(name: name, detail: String(event.detail.dropFirst(skipped)))
  }

  package var event: BrokerEvent {
    BrokerEvent(
      kind: .logged, detail: Self.heading(of: name) + detail, evidence: Self.evidence(of: name))
  }

  package static func evidence(of name: String) -> BrokerEvidence {
    .log(.matched(LogLine(pattern: pattern, line: name)))
  }

  private static func heading(of name: String) -> String { "\(pattern): \(name): " }
}

/// Earlier releases stored the name and the detail in one string, separated by a colon.
extension SimulatorViolation {
  private static func name(inEarlierLine line: String) -> String? {
    line.cut(atFirst: ":").map(\.before)
  }

  /// The name in the `detail` of an event in results.json; nil if it is no such violation.
  package static func name(inEarlierDetail detail: String) -> String? {
    guard let parts = detail.cut(atFirst: ":"), parts.before == pattern else { return nil }
    return name(inEarlierLine: String(parts.after.dropFirst()))
  }
}
