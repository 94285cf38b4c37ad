/// What nodes tell each other to detect and heal a partition.
package enum PartitionMessage: Hashable, Sendable {
  /// The state of the sender's mirrored replicas with respect to the receiver.
  package enum Status: UInt8, Hashable, Sendable {
    /// They have not run without the receiver since they started.
    case fresh
    /// They kept running after the sender lost the receiver.
    case diverged
    /// They are stopped.
    case stopped
  }

  case status(Status)
  /// Asks the autoheal leader to begin a round.
  case healRequest
  /// The leader asks for a report.
  case healQuery(round: UInt64)
  case healReport(round: UInt64, AutohealReport)
  /// The receiver's side has lost, and must restart.
  case healRestart
}

/// What a `PartitionMonitor` wants done, in order.
package enum PartitionAction: Hashable, Sendable {
  case send(PartitionMessage, to: UInt32)
  /// A peer takes part in mirroring from now on.
  case peerUp(UInt32)
  /// A peer no longer does.
  case peerDown(UInt32)
  /// A peer is connected again, but both nodes ran without each other.
  case partitioned(UInt32)
  /// Close all clients and stop the mirrored replicas. All peers count as down.
  case stop
  /// Start the mirrored replicas and accept clients again.
  case start
}
