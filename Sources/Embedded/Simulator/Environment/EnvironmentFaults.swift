import Environment
import Harness
import Operations

/// The disturbances that a plan's `simulator` section adds to its fault steps, reduced to those
/// that its queues promise to survive.
///
/// - A strict run with mirrored queues under `ignore` mutes no leaders, because the resulting
///   partition would not end.
/// - Only Raft messages are reordered and duplicated; other peer messages rely on their
///   connection's order.
/// - Clock settings are ignored if a queue has a TTL or an expiry, which need clocks that agree.
/// - Disk settings are ignored with fewer than three nodes or quorum members, mirrored queues, a
///   classic queue on that node, or steps that wipe nodes, remove them or change membership.
/// - A disk is rolled back once, and only when every other node has recorded a later position of
///   its journal, because Raft does not survive an unnoticed rollback.
struct EnvironmentFaults: Sendable {
  /// In thousandths of the peer frames, or of the Raft messages.
  let stalled: UInt64
  let delayed: UInt64
  let duplicated: UInt64
  let mutesLeaders: Bool
  /// The start of the load in which no leader is muted and no link stalls.
  let warmUp: Duration
  let resetsClocks: Bool
  /// In thousandths.
  let clockDrift: Int64
  let diskLoser: NodeID?
  let diskRollback: NodeID?
  /// Nil without a background client.
  let backgroundInterval: Duration?

  init(_ plan: TestPlan) {
    let options = plan.resolvedSimulator
    stalled = UInt64(options[.stalledMessages])
    delayed = UInt64(options[.delayedMessages])
    duplicated = UInt64(options[.duplicatedMessages])
    // A muted leader can cause a partition that no step records, and so no repair ends.
    let staysSplit =
      plan.cluster.partitionHandling == .ignore && plan.queues.contains { $0.kind == .mirrored }
    mutesLeaders = options[.muteLeaders] == 1 && !(staysSplit && options[.strict] == 1)
    // `queue-lifecycle` judges only the declares and deletes that precede the first partition.
    let churns = plan.queueDescriptions.contains { $0.isChurnTemplate }
    warmUp = churns && options[.sparse] == 1 ? options.warmUp : .zero
    // Expiry times are stored and compared across nodes, so they need clocks that agree.
    let expires = plan.queues.contains { queue in
      queue.options.messageTTL > .zero || queue.options.expiry > .zero
        || queue.dropPolicy.messageTTL != nil || queue.options.arguments["x-expires"] != nil
    }
    resetsClocks = !expires && options[.clockResets] == 1
    clockDrift = expires ? 0 : Int64(options[.clockDrift])
    let loser = Self.expendableNode(options[.diskLoser], in: plan)
    diskLoser = loser
    diskRollback = loser == nil ? Self.expendableNode(options[.diskRollback], in: plan) : nil
    let interval = options[.backgroundInterval]
    backgroundInterval = interval == 0 ? nil : .milliseconds(interval)
  }

  var disturbsPeerMessages: Bool { stalled + delayed + duplicated > 0 }

  /// The node with this number, if no queue depends on its disk alone.
  private static func expendableNode(_ number: Int, in plan: TestPlan) -> NodeID? {
    guard number > 0, number <= plan.cluster.nodes else { return nil }
    // Churned classic queues have their only copy on any node.
    if plan.queueDescriptions.contains(where: { $0.isChurnTemplate && $0.kind == .plain }) {
      return nil
    }
    let node = NodeID(UInt32(number))
    // The seeds of `stoat simulate` keep their course.
    if plan.simulator == nil { return node }
    let kinds = plan.schedule.steps.map(\.fault.kind)
    if plan.cluster.nodes < 3 { return nil }
    if kinds.contains(where: { $0.destroysData || $0.has(.changesMembers) }) { return nil }
    let survives = plan.queues.allSatisfy { (queue: QueuePlan) -> Bool in
      switch queue.kind {
      case .mirrored: return false
      case .quorum, .stream: return queue.groupSize == 0 || queue.groupSize >= 3
      case .plain:
        // The routing workload binds a classic queue on every node.
        return plan.group(of: queue.id).leader != node && !queue.description.isRoutingTemplate
          && queue.options.arguments["x-queue-master-locator"] == nil
      }
    }
    return survives ? node : nil
  }
}
