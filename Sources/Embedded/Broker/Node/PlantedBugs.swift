import AMQPServer
import Mirroring
import Raft

/// Mistakes that a node makes on purpose; each is asked for at exactly one place.
///
/// Random faults rarely reach some of them. M6 needs the sequence in figure 8 of the Raft paper,
/// which is why the simulator sometimes isolates new leaders. `scripts/soak/simulator` has the
/// scenarios for no-rejoin, M10, stays-suspended, two-active and stays-blocked. M11 needs automatic
/// acks, M16 `strict`, M18 `consumer-churn`, and M19 polling clients on a node that is cut off.
/// `PlantedRaftBugs` has M3 to M7.
package struct PlantedBugs: OptionSet, Hashable, Sendable {
  /// The set as a number: the lowest 16 bits are the bugs of Raft members.
  package let rawValue: UInt64

  /// A set.
  package init(rawValue: UInt64) {
    self.rawValue = rawValue
  }

  /// M1: a publish is confirmed when the leader has it, before others do.
  package static let confirmBeforeCommit = Self(rawValue: 1 << 16)
  /// M2: what is written counts as durable before it is synced.
  package static let confirmBeforeSync = Self(rawValue: 1 << 17)
  /// M8: snapshots lack what consumers hold.
  package static let snapshotWithoutHeld = Self(rawValue: 1 << 18)

  /// M12: an ack of the old master's delivery removes the new master's delivery of that number.
  package static let staleAcks = Self(rawValue: 1 << 20)
  /// M13: the youngest mirror is promoted, whatever `ha-promote-on-failure` says.
  package static let promoteYoungest = Self(rawValue: 1 << 24)
  /// M14: a replica keeps its old messages when it rejoins.
  package static let keepOnRejoin = Self(rawValue: 1 << 25)
  /// M15: a promoted mirror confirms its buffered publishes without enqueuing them.
  package static let dropBufferedPublishes = Self(rawValue: 1 << 26)

  /// Every node keeps every plain queue.
  package static let homeEverywhere = Self(rawValue: 1 << 19)

  /// A peer that was lost is ignored until it or this node restarts.
  package static let noRejoin = Self(rawValue: 1 << 32)
  /// M10: a channel never resends what was in flight when a quorum queue's leader changed.
  package static let noResend = Self(rawValue: 1 << 33)
  /// A quorum queue is not told that a node is back, so that node's consumers stay suspended.
  package static let staysSuspended = Self(rawValue: 1 << 34)
  /// A single active consumer that was replaced while its node was unreachable stays active.
  package static let twoActive = Self(rawValue: 1 << 35)

  /// M9: a quorum queue forgets at each leader change which publishes it already has.
  package static let deduplicationReset = Self(rawValue: 1 << 36)
  /// M11: a settlement of several deliveries omits the last one.
  package static let settleOneShort = Self(rawValue: 1 << 37)
  /// M16: the unacked messages of a lost consumer are requeued in reverse order.
  package static let reversedRequeue = Self(rawValue: 1 << 38)
  /// M17: messages that are requeued from an unreachable node keep their delivery count.
  package static let uncountedFailover = Self(rawValue: 1 << 39)
  /// M19: a node that knows no leader answers `basic.get` from its own replica, if that is empty.
  package static let staleGet = Self(rawValue: 1 << 40)
  /// M18: a cancel is answered before the queue has applied it, and deliveries follow the answer.
  package static let deliverAfterCancel = Self(ofChannels: .deliverAfterCancel)
  /// M20: a confirm with `multiple` covers one publish too many.
  package static let confirmBeyondBatch = Self(ofChannels: .confirmBeyondBatch)

  /// A mirror keeps the messages of a synchronisation only in memory.
  package static let syncNotStored = Self(rawValue: 1 << 27)
  /// A promoted mirror forgets which publishes it has, and enqueues their late copies again.
  package static let promotionDuplicates = Self(rawValue: 1 << 28)
  /// An installed snapshot leaves the conflicting entries after it on the disk.
  package static let staleTail = Self(rawValue: 1 << 41)
  /// A membership change of a quorum queue is stored as an empty entry.
  package static let membersNotStored = Self(rawValue: 1 << 42)
  /// An at-least-once dead letter is forgotten when it is sent, not when it is confirmed.
  package static let letterForgotten = Self(rawValue: 1 << 43)
  /// A mirror confirms a persistent message before it is synced.
  package static let earlyMirrorConfirm = Self(rawValue: 1 << 44)
  /// The messages of a promoted mirror never expire.
  package static let expiryLost = Self(rawValue: 1 << 45)
  /// A classic queue does not store that a message was acked or dropped.
  package static let acksNotStored = Self(rawValue: 1 << 46)
  /// A restarted replica becomes master without waiting for the nodes that may have outlived it.
  package static let earlyRecovery = Self(rawValue: 1 << 29)
  /// Under `pause_minority`, a node without a majority keeps running.
  package static let noPause = Self(rawValue: 1 << 21)
  /// A node ignores that a peer's alarm has ended, so its publishers stay blocked.
  package static let staysBlocked = Self(rawValue: 1 << 22)

  /// Every mistake with its name, for command lines and reports, the short names first.
  package static let named: [(name: String, bug: PlantedBugs)] = {
    let own: [(name: String, bug: PlantedBugs)] = [
      ("M1", .confirmBeforeCommit), ("M2", .confirmBeforeSync), ("M8", .snapshotWithoutHeld),
      ("M12", .staleAcks), ("M13", .promoteYoungest), ("M14", .keepOnRejoin),
      ("M15", .dropBufferedPublishes), ("any-home", .homeEverywhere),
      ("no-rejoin", .noRejoin), ("M10", .noResend), ("stays-suspended", .staysSuspended),
      ("two-active", .twoActive), ("M9", .deduplicationReset), ("M11", .settleOneShort),
      ("M16", .reversedRequeue), ("M17", .uncountedFailover), ("M18", .deliverAfterCancel),
      ("M19", .staleGet), ("M20", .confirmBeyondBatch),
      ("sync-not-stored", .syncNotStored), ("promotion-duplicates", .promotionDuplicates),
      ("stale-tail", .staleTail),
      ("members-not-stored", .membersNotStored), ("letter-forgotten", .letterForgotten),
      ("early-mirror-confirm", .earlyMirrorConfirm),
      ("expiry-lost", .expiryLost), ("acks-not-stored", .acksNotStored),
      ("early-recovery", .earlyRecovery), ("no-pause", .noPause), ("stays-blocked", .staysBlocked),
    ]
    let ofRaft = PlantedRaftBugs.named.map {
      (name: $0.name, bug: Self(rawValue: UInt64($0.bug.rawValue)))
    }
    return (own + ofRaft).sorted { ($0.name.count, $0.name) < ($1.name.count, $1.name) }
  }()

  /// Those of mirror groups, which are bits 24 to 31.
  var ofMirroring: PlantedMirrorBugs {
    PlantedMirrorBugs(rawValue: UInt8(truncatingIfNeeded: rawValue >> 24))
  }

  private init(ofChannels bugs: PlantedChannelBugs) {
    self.init(rawValue: UInt64(bugs.rawValue) << 48)
  }

  /// Those of channels, which are bits 48 to 55.
  var ofChannels: PlantedChannelBugs {
    PlantedChannelBugs(rawValue: UInt8(truncatingIfNeeded: rawValue >> 48))
  }

  /// Those that members of groups make.
  var ofRaft: PlantedRaftBugs { PlantedRaftBugs(rawValue: UInt16(truncatingIfNeeded: rawValue)) }
}
