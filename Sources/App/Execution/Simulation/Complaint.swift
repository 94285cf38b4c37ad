package import Harness
import Judging
import Operations
package import Simulator

/// Something that was wrong in a run in virtual time.
package struct Complaint: Hashable, Sendable, CustomStringConvertible {
  /// Who noticed it.
  package enum Finder: Hashable, Sendable {
    /// What must be true of all nodes together.
    case invariant(Invariant)
    /// The checker that judges this guarantee, by what clients saw.
    case guarantee(Guarantee)
    /// Another check of the simulator, by its name in `SimulatorViolation`.
    case run(String)

    /// Who has to find a mistake that nodes make on purpose, by its name; nil for one that nobody
    /// has to find.
    package init?(ofPlanted name: String) {
      switch name {
      case "M1": self = .guarantee(.atLeastOnce)
      case "M2", "early-answer": self = .invariant(.durability)
      case "M3", "M4": self = .invariant(.electionSafety)
      case "M5", "M6": self = .invariant(.leaderCompleteness)
      case "leader-truncates": self = .invariant(.leaderAppendOnly)
      case "M7": self = .invariant(.commitSafety)
      case "M8": self = .invariant(.equalReplicas)
      case "no-match": self = .invariant(.logMatching)
      case "any-home": self = .invariant(.oneHome)
      case "M12": self = .invariant(.matchingAck)
      case "M13": self = .invariant(.promotion)
      case "M14": self = .invariant(.emptyJoin)
      case "M15": self = .invariant(.enqueuedOnce)
      case "no-rejoin": self = .guarantee(.clusterRecovers)
      case "M10", "stays-suspended": self = .guarantee(.progress)
      case "two-active": self = .guarantee(.singleActive)
      case "M9", "M17": self = .guarantee(.flaggedRedelivery)
      case "M11": self = .guarantee(.eventualDrain)
      case "M16": self = .invariant(.deliveryOrder)
      case "M18": self = .guarantee(.deliveryProtocol)
      case "M19": self = .guarantee(.linearizableBag)
      case "M20": self = .guarantee(.confirmProtocol)
      case "stale-tail", "members-not-stored", "acks-not-stored":
        self = .invariant(.recoverableState)
      case "sync-not-stored", "early-mirror-confirm": self = .invariant(.durableMirror)
      case "promotion-duplicates", "expiry-lost": self = .invariant(.inheritance)
      case "letter-forgotten": self = .invariant(.deadLetterHandover)
      case "early-recovery": self = .invariant(.recoveryOrder)
      case "no-pause": self = .invariant(.minorityPause)
      case "stays-blocked": self = .run(SimulatorViolation.blockedPublisher)
      default: return nil
      }
    }

    /// Whether only a mirrored queue can violate it.
    package var needsMirroredQueue: Bool {
      if case .invariant(let invariant) = self { invariant.isAboutMirroring } else { false }
    }

    /// For people.
    package var name: String {
      switch self {
      case .invariant(let invariant): invariant.rawValue
      case .guarantee(let guarantee): guarantee.rawValue
      case .run(let name): name
      }
    }
  }

  /// Who noticed it.
  package let finder: Finder
  /// What it was, for people.
  package let description: String

  init(_ finding: RunFinding) {
    let name = finding.signature.guarantee
    if let type = finding.signature.queueType, let guarantee = Guarantee(rawValue: name) {
      finder = .guarantee(guarantee)
      description = "\(type.displayName): \(name) violated: \(finding.detail)"
    } else {
      finder = Invariant(rawValue: name).map(Finder.invariant) ?? .run(name)
      description = "\(name): \(finding.detail)"
    }
  }
}
