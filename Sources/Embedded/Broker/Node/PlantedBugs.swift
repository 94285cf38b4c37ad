import Raft

/// Mistakes that a node makes on purpose; each is asked for at exactly one place.
package struct PlantedBugs: OptionSet, Hashable, Sendable {
  /// The set as a number: the lower half are the mistakes of members of groups.
  package let rawValue: UInt32

  /// A set.
  package init(rawValue: UInt32) {
    self.rawValue = rawValue
  }

  /// M1: a publish is confirmed when the leader has it, before others do.
  package static let confirmBeforeCommit = Self(rawValue: 1 << 16)
  /// M2: what is written counts as durable before it is synced.
  package static let confirmBeforeSync = Self(rawValue: 1 << 17)
  /// M8: snapshots lack what consumers hold.
  package static let snapshotWithoutHeld = Self(rawValue: 1 << 18)

  /// Every node keeps every plain queue.
  package static let homeEverywhere = Self(rawValue: 1 << 19)

  /// Every mistake with its name, for command lines and reports, the short names first.
  package static let named: [(name: String, bug: PlantedBugs)] = {
    let own: [(name: String, bug: PlantedBugs)] = [
      ("M1", .confirmBeforeCommit), ("M2", .confirmBeforeSync), ("M8", .snapshotWithoutHeld),
      ("any-home", .homeEverywhere),
    ]
    let ofRaft = PlantedRaftBugs.named.map {
      (name: $0.name, bug: Self(rawValue: UInt32($0.bug.rawValue)))
    }
    return (own + ofRaft).sorted { ($0.name.count, $0.name) < ($1.name.count, $1.name) }
  }()

  /// Those that members of groups make.
  var ofRaft: PlantedRaftBugs { PlantedRaftBugs(rawValue: UInt16(truncatingIfNeeded: rawValue)) }
}
