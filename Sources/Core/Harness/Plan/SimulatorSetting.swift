/// One key of the `simulator` section. Every value is an integer; a switch is 0 or 1.
package enum SimulatorSetting: String, CaseIterable, Sendable {
  case latency = "latency-ms"
  case segmentBytes = "segment-bytes"
  case snapshotEntries = "snapshot-entries"
  case snapshotBytes = "snapshot-bytes"
  case retainedEntries = "retained-entries"
  case appendEntries = "append-entries"
  case snapshotChunkBytes = "snapshot-chunk-bytes"
  case catalogueSnapshotEntries = "catalogue-snapshot-entries"
  case proposalLimit = "proposal-limit"
  case memoryLimit = "memory-limit-bytes"
  case muteLeaders = "mute-leaders"
  case stalledMessages = "stalled-per-mille"
  case delayedMessages = "delayed-per-mille"
  case duplicatedMessages = "duplicated-per-mille"
  case clockResets = "clock-resets"
  case clockDrift = "clock-drift-per-mille"
  case diskLoser = "lose-disk"
  case diskRollback = "roll-back-disk"
  case backgroundInterval = "background-interval-ms"
  case strict
  case sparse

  private struct Facts {
    var defaultValue: Int
    var allowed: ClosedRange<Int>
    var drawn: (range: ClosedRange<Int>, percent: UInt64)?
    var summary: String

    init(
      _ defaultValue: Int, _ allowed: ClosedRange<Int>, drawn: (ClosedRange<Int>, UInt64)?,
      _ summary: String
    ) {
      self.defaultValue = defaultValue
      self.allowed = allowed
      self.drawn = drawn.map { (range: $0.0, percent: $0.1) }
      self.summary = summary
    }
  }

  package var defaultValue: Int { facts.defaultValue }
  /// What a scenario may set.
  package var allowed: ClosedRange<Int> { facts.allowed }
  /// What a generator may choose, and in how many runs it should; nil if it never does.
  package var drawn: (range: ClosedRange<Int>, percent: UInt64)? { facts.drawn }
  package var summary: String { facts.summary }

  private var facts: Facts {
    let (many, large) = (1 << 20, 1 << 30)
    return switch self {
    case .latency: Facts(1, 1...100, drawn: (2...64, 40), "The longest one-way link latency.")
    case .segmentBytes:
      Facts(262_144, 4_096...large, drawn: (4_096...65_536, 60), "The size of a journal file.")
    case .snapshotEntries:
      Facts(4_096, 1...many, drawn: (4...128, 85), "The log entries before a queue's snapshot.")
    case .snapshotBytes:
      Facts(many, 1...large, drawn: (64...4_096, 95), "The log bytes before a queue's snapshot.")
    case .retainedEntries:
      Facts(1_024, 1...many, drawn: (1...32, 80), "The entries kept behind a snapshot.")
    case .appendEntries:
      Facts(512, 1...many, drawn: (1...16, 60), "The most entries in one Raft message.")
    case .snapshotChunkBytes:
      Facts(262_144, 64...large, drawn: (256...8_192, 60), "The size of a snapshot chunk.")
    case .catalogueSnapshotEntries:
      Facts(1_000, 1...many, drawn: (2...32, 60), "The log entries before a metadata snapshot.")
    case .proposalLimit:
      Facts(0, 0...many, drawn: (8...64, 20), "The most uncommitted entries; 0 for the default.")
    case .memoryLimit:
      Facts(0, 0...large, drawn: (65_536...many, 10), "The memory alarm threshold; 0 for none.")
    case .muteLeaders:
      Facts(0, 0...1, drawn: (1...1, 30), "Make some new leaders unreachable for up to 5s.")
    case .stalledMessages:
      Facts(0, 0...1_000, drawn: (1...16, 25), "The peer frames that stall their link.")
    case .delayedMessages:
      Facts(0, 0...500, drawn: (4...128, 30), "The Raft messages that arrive out of order.")
    case .duplicatedMessages:
      Facts(0, 0...1_000, drawn: (4...256, 30), "The Raft messages that arrive again later.")
    case .clockResets:
      Facts(0, 0...1, drawn: (1...1, 30), "Restart a node's clock with its process.")
    case .clockDrift:
      Facts(0, 0...100, drawn: (1...64, 25), "The most by which a node's clock runs slow or fast.")
    case .diskLoser:
      Facts(0, 0...9, drawn: (3...9, 25), "The node whose disk kill-host empties; 0 for none.")
    case .diskRollback:
      Facts(0, 0...9, drawn: (3...9, 25), "The node whose disk kill-host rolls back; 0 for none.")
    case .backgroundInterval:
      Facts(
        0, 0...60_000, drawn: (100...800, 35),
        "The pause between operations on scratch queues; 0 for no background client.")
    case .strict:
      Facts(0, 0...1, drawn: nil, "Count every guarantee that the embedded broker promises.")
    case .sparse:
      Facts(0, 0...1, drawn: nil, "Poll less often, and accept runs with few messages.")
    }
  }
}
