/// A node's memory and disk alarms, and what peers and clients were last told about them.
///
/// The memory limit counts messages, Raft logs, snapshots and unconfirmed dead letters, but not
/// connection or journal buffers. The alarm clears at 80%. Alarms that an operator raised end with
/// a restart.
///
/// Replicas that take over three times the size of their messages are compacted when together they
/// reach a quarter of the limit (at most 256 MiB), or the node passes 80%. A queue above 2 GiB
/// keeps its whole log until it shrinks.
struct Alarms: Sendable {
  /// The memory limit in bytes.
  let limit: Int
  var isDiskFull = false
  private(set) var isMemoryFull = false
  /// The alarms that an operator has raised.
  var forced: Set<Shortage> = []
  /// What peers were last told that this node is short of.
  private(set) var announced: Shortage?
  /// Why publishers are blocked: the shortage of this node or of a peer.
  private(set) var blocking: Shortage?
  /// The bytes received since memory use was last checked.
  private var uncheckedBytes = 0

  init(limit: Int) {
    self.limit = limit
  }

  /// The memory use at which the alarm clears.
  var lowWatermark: Int { limit - limit / 5 }

  /// Whether so much has arrived that the memory check must not wait for its timer.
  var isCheckDue: Bool { uncheckedBytes > min(limit / 16, 16 << 20) }

  private var shortage: Shortage? { isRaised(.disk) ? .disk : isRaised(.memory) ? .memory : nil }

  func isRaised(_ alarm: Shortage) -> Bool {
    forced.contains(alarm) || (alarm == .disk ? isDiskFull : isMemoryFull)
  }

  mutating func noteReceived(bytes: Int) { uncheckedBytes += bytes }

  /// Sets or clears the memory alarm, and returns whether it changed.
  mutating func check(memoryUse: Int) -> Bool {
    uncheckedBytes = 0
    let wasFull = isMemoryFull
    isMemoryFull = memoryUse > (wasFull ? lowWatermark : limit)
    return isMemoryFull != wasFull
  }

  /// Updates `announced`, and returns whether peers must be told.
  mutating func updateAnnounced() -> Bool {
    guard announced != shortage else { return false }
    announced = shortage
    return true
  }

  /// Updates `blocking`, and returns whether clients must be told.
  mutating func updateBlocking(peerShortage: Shortage?) -> Bool {
    let reason = shortage ?? peerShortage
    guard reason != blocking else { return false }
    blocking = reason
    return true
  }
}
