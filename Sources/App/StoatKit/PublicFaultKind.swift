import Harness

/// The kinds of fault by name.
///
/// It gains no cases, so that an exhaustive `switch` keeps compiling. `init(rawValue:)` gives nil
/// for `clock-jump`, `clock-strobe` and `corrupt-file`; compare `FaultEvent.name` for those.
public enum FaultKind: String, Hashable, Sendable, CaseIterable {
  /// A set of nodes is cut off from the others.
  case isolate
  /// Two halves and a node that sees both.
  case bridge
  /// Overlapping majorities.
  case ring
  /// A cut in one direction, as real packets make it.
  case oneWay = "one-way"
  /// A cut of one direction of the streams only, which real packets cannot make.
  case oneWayStream = "one-way-stream"
  /// Clients are cut off from their node.
  case cutClients = "cut-clients"
  /// Delay, jitter, bandwidth, stalls.
  case slowLinks = "slow-links"
  /// Link faults, disk faults and alarms end.
  case heal
  /// Client connections are reset.
  case resetClients = "reset-clients"
  /// A process is killed.
  case kill
  /// A host is gone.
  case killHost = "kill-host"
  /// A node is stopped in order.
  case stop
  /// A node is started.
  case start
  /// A node is stopped in order and started.
  case restart
  /// Nodes get the next version of their program.
  case upgrade
  /// A process is paused.
  case pause
  /// A process goes on.
  case resume
  /// The mirroring policy is changed.
  case setMirroring = "set-mirroring"
  /// Mirrors are synchronised.
  case synchronise
  /// Leaders are moved.
  case transferLeader = "transfer-leader"
  /// A node loses power.
  case powerLoss = "power-loss"
  /// A disk is slow.
  case slowDisk = "slow-disk"
  /// A disk is full.
  case diskFull = "disk-full"
  /// A disk returns I/O errors.
  case diskError = "disk-error"
  /// A node has a memory alarm.
  case memoryAlarm = "memory-alarm"
  /// A node has a disk alarm.
  case diskAlarm = "disk-alarm"
  /// A node loses its data directory.
  case wipe
  /// Quorum queues gain a replica.
  case addMember = "add-member"
  /// Quorum queues lose a replica.
  case removeMember = "remove-member"
  /// A node is replaced.
  case replaceNode = "replace-node"
  /// A node enters maintenance mode.
  case drain
  /// A node leaves maintenance mode.
  case revive
  /// Feature flags are enabled.
  case enableFeatureFlags = "enable-feature-flags"
  /// A node never returns.
  case killForever = "kill-forever"
  /// Connections between nodes are reset.
  case resetLinks = "reset-links"
  /// One link is cut.
  case cutLink = "cut-link"

  /// Whether it is there to end another fault, rather than to do harm.
  public var isRestoring: Bool { planned?.isRestoring == true }

  /// Whether it stays in force: until another step ends it, or permanently.
  public var lasts: Bool { planned?.lasts == true }

  /// What ends it; nil if it is over at once or permanent.
  public var endedBy: FaultKind? { planned?.endedBy.flatMap { FaultKind(rawValue: $0.rawValue) } }

  private var planned: Harness.FaultKind? { Harness.FaultKind(rawValue: rawValue) }
}
