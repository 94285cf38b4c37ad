package import Harness
package import Operations

/// A guarantee or a replication rule: one row of a table of claims.
package enum Claim: Hashable, Sendable {
  case guarantee(Guarantee)
  case rule(ReplicationRule)

  /// The claim that no confirmed message is lost.
  package static let noLoss = Claim.guarantee(.atLeastOnce)

  /// The name in files and on the command line.
  package var name: String {
    switch self {
    case .guarantee(let guarantee): guarantee.rawValue
    case .rule(let rule): rule.rawValue
    }
  }

  /// The claim in plain words, without a full stop.
  package var statement: String {
    switch self {
    case .guarantee(let guarantee): Readable.sentence(guarantee.facts.promise)
    case .rule(let rule): Readable.sentence(rule.statement)
    }
  }

  package var isRule: Bool {
    if case .rule = self { true } else { false }
  }

  /// Whether any queue of the type can have it.
  package func applies(to kind: QueueKind) -> Bool {
    switch self {
    case .rule(let rule): rule.queueType == kind
    case .guarantee(.deadLetters), .guarantee(.queueLifecycle), .guarantee(.routing): true
    case .guarantee(let guarantee):
      guarantee.applies(to: QueueDescription(id: QueueID(0), name: "", kind: kind))
    }
  }
}
