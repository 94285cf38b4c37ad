package import Operations

/// An operation of several steps inside a broker, which a fault can interrupt. The raw value is the
/// phrase of its trigger in scenarios and plans.
package enum BrokerOperation: String, Hashable, Sendable, CaseIterable {
  case mirrorSync = "mirror sync starts"
  case snapshotTransfer = "snapshot transfer starts"
  case membershipChange = "membership changes"
  case deadLetter = "dead letter sent"

  /// The queue type without which it cannot happen.
  package var queueType: QueueKind? {
    switch self {
    case .mirrorSync: .mirrored
    case .snapshotTransfer, .membershipChange: .quorum
    case .deadLetter: nil
    }
  }
}

// A new case of `Occasion` or `Milestone` would break exhaustive switches in users' code, so an
// operation is stored as a negative count, which no other trigger has. Only these two know that.
extension Occasion {
  package static func operation(_ operation: BrokerOperation) -> Occasion {
    .unconfirmed(
      operation.queueType ?? .quorum,
      count: -1 - BrokerOperation.allCases.prefix { $0 != operation }.count)
  }

  package var operation: BrokerOperation? {
    guard case .unconfirmed(_, ..<0) = self else { return nil }
    return BrokerOperation.allCases.first { self == .operation($0) }
  }
}

extension Occasion {
  /// The phrase of an event inside one node, which a `MilestoneWatch` reports; nil for any other.
  package var nodeEvent: String? {
    if case .milestone(let milestone) = self { milestone.rawValue } else { operation?.rawValue }
  }
}

extension Trigger {
  package var occasion: Occasion? {
    if case .on(let occasion, _, _) = self { occasion } else { nil }
  }
}
