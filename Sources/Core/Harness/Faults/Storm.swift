package import Operations

/// A known bug of Ra that a storm can neutralise, so that it does not hide others.
package enum StormBug: String, Hashable, Sendable, CaseIterable {
  case unwrittenAck = "unwritten-ack"
  case twoLeaders = "two-leaders"
  case snapshotGap = "snapshot-gap"
  case suspendedPeer = "suspended-peer"
  case unverifiedAck = "unverified-ack"
  case outdatedAck = "outdated-ack"
  case earlyCheckpoint = "early-checkpoint"
  case missedNodeUp = "missed-nodeup"
  case crashWithoutLogWriter = "crash-without-log-writer"
}

extension FaultOptionKey where Value == Duration {
  package static var longestStorm: Duration { .seconds(300) }

  package static var stormLength: Self {
    .duration(
      "for", default: .seconds(20), in: .seconds(1)...longestStorm,
      "How long a storm lasts, from 1s to 5m (default: 20s).")
  }
}

extension FaultOptionKey where Value == [StormBug] {
  package static var avoidedBugs: Self {
    .choices(
      "avoid", default: [StormBug](),
      "The known bugs that a storm neutralises in memory (default: none).")
  }
}

extension FaultForm {
  static let storm: FaultForm =
    .whole(queues: [.quorum], tries: .processCrashes) { .storm($0) }
    .option(.stormLength).option(.avoidedBugs)
    .with(.needsRabbitMQ, .killsErlangProcess, .stopsReplicas, .irreversible)
}

extension FaultStep {
  /// The latest time at which it begins, or at which its storm ends.
  package var latestAction: Duration {
    trigger.latest + (fault.kind == .storm ? fault.options[.stormLength] : .zero)
  }
}

extension FaultSchedule {
  package var hasStorms: Bool { steps.contains { $0.fault.kind == .storm } }
}

extension StormFault.Kind {
  /// What it does to its queue.
  package var effect: FaultEffect {
    switch self {
    case .cut: .linkCut
    case .crash, .loseWrites, .restartWriter: .processCrashed
    case .suspect, .elect, .transfer, .elected: .leaderMoved
    case .stall, .lag, .lateVotes, .busy, .slowDisk, .snapshot: .delayed
    }
  }
}
