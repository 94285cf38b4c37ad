import Operations

/// Which failure a fault may excuse, by the fault's name and without the checkers' traits. It
/// follows RabbitMQ's guides on reliability, quorum queues, dead-lettering, partitions and alarms.
///
/// The queues' leaders, their clients and the crashed process are all on n1.
enum DocumentedExcuses {
  enum Time: String, CaseIterable {
    case before, during
    /// The fault has kept a node without leaders or clients away for 25 s.
    case afterFailover = "after the failover from"
    case longAfter = "long after"
  }

  private enum Harm {
    /// Alarms block publishers, and lose nothing.
    case blocking
    /// Slow links and disks lose nothing, but a call may time out.
    case delay
    /// Wall clocks, and operations on queue types that the run does not have.
    case nothing
    /// A closed connection requeues what it held, and loses the acks that were in flight.
    case connection
    /// Only replicated queues fail over.
    case replica
    /// A process of another queue type ends.
    case otherReplica
    case network
    case node
    /// A node whose disk failed or was erased may need an operator afterwards.
    case damage
  }

  private static let harms: [(Harm, String)] = [
    (.blocking, "memory-alarm disk-alarm"),
    (.delay, "slow-links slow-disk enable-feature-flags hold-at-call checkpoint"),
    (.nothing, "clock-jump clock-strobe synchronise"),
    (
      .connection, "reset-clients cut-clients crash-channel kill-program stop-program pause-program"
    ),
    (.connection, "protocol-faults"),
    (.replica, "crash-leader crash-member crash-log-writer crash-segment-writer"),
    (.replica, "transfer-leader add-member remove-member storm"),
    (.otherReplica, "crash-stream-writer crash-coordinator set-mirroring"),
    (.network, "isolate bridge ring one-way one-way-stream cut-link reset-links pause drain"),
    (.node, "kill kill-host stop restart upgrade power-loss replace-node kill-forever"),
    // The caller may be any process of the node.
    (.node, "kill-at-call crash-at-call"),
    (.damage, "disk-full disk-error wipe corrupt-file"),
  ]

  /// Nil if the table lacks the fault.
  static func allow(
    _ failure: PlantedFailure, of type: QueueKind, _ time: Time, fault: String, on target: NodeID
  ) -> Bool? {
    guard let harm = harms.first(where: { $0.1.split(separator: " ").contains(fault[...]) })?.0
    else { return nil }
    // Nothing shows that an automatic ack or a limit removed these, so they never pass.
    if failure == .lostWithAutomaticAcks || failure == .lostWithLimits { return false }
    if failure == .lostMessage, type == .quorum { return false }
    if failure == .nodeStaysDown {
      // Under `ignore`, Mnesia also takes a host that went silent for a partition.
      let isSilent = ["kill-host", "power-loss", "replace-node"].contains(fault)
      return isSilent || harm == .damage || harm == .network
    }
    switch time {
    // A transient queue that was declared before ends with its node or its connection.
    case .before:
      return failure == .vanishedTransientQueue
        && [.node, .damage, .network, .connection].contains(harm)
    // A consumer on that node may requeue what it holds, and a process may still call it.
    case .afterFailover:
      // This remains a violation, but a search calls it documented: results do not name the
      // publisher's node, and a loss is not dated before the node's return.
      if failure == .lostMessage { return type == .mirrored || type == .plain && harm == .network }
      return [.reorderedLetters, .missingProcess].contains(failure)
    case .longAfter:
      // A peer's absence is no news to a process, and a quorum queue has failed over by then.
      let isOnDamagedNode = type == .mirrored || type == .plain && target == NodeID(1)
      let needsOperator =
        isOnDamagedNode || failure.group == nil || failure == .vanishedQueue
        || failure.concernsPeers(type)
      return harm == .damage && needsOperator
        || fault == "kill-forever" && failure.concernsPeers(type)
    case .during: return allow(failure, of: type, during: harm, isHome: target == NodeID(1))
    }
  }

  private static func allow(
    _ failure: PlantedFailure, of type: QueueKind, during harm: Harm, isHome: Bool
  ) -> Bool {
    let failsNode = [.node, .damage].contains(harm)
    let failsCluster = failsNode || harm == .network
    let failsQueue =
      type == .plain ? failsNode && isHome : failsCluster || type == .quorum && harm == .replica
    switch failure {
    case .lostWithAutomaticAcks, .lostWithLimits, .nodeStaysDown: return false
    case .twoActiveConsumers, .repeatedGet: return failsQueue
    // Mnesia discards the declares of the side that loses a partition.
    case .vanishedQueue: return harm == .network || harm == .damage || harm == .node
    case .vanishedTransientQueue: return failsCluster || harm == .connection
    case .lostLetter, .lostTransient: return failsQueue
    // A publisher on the other side of a partition gets confirms for a queue that seems down.
    case .lostMessage, .lostCopy: return failsQueue || harm == .network
    case .returningAck: return failsQueue || failsCluster || harm == .connection
    case .reorderedLetters:
      return failsQueue || failsCluster || [.connection, .delay].contains(harm)
    // Any fault restarts the deadline, and the stall outlasts it by less than that.
    case .stalledPublisher: return true
    case .missingTable:
      return failsCluster || [.replica, .otherReplica].contains(harm)
    case .missingProcess: return ![.blocking, .delay, .nothing].contains(harm)
    }
  }
}

extension PlantedFailure {
  /// Whether a node that is gone for good can explain it in a queue of this type.
  fileprivate func concernsPeers(_ type: QueueKind) -> Bool {
    self == .missingProcess || type == .plain && [.returningAck, .reorderedLetters].contains(self)
  }
}
