import Checkers
import Environment
import Harness
import Judging
import Operations

/// The signs in the steps that a storm recorded.
extension BugEvidence {
  func showsInSteps(_ sign: KnownBug.Sign, in queue: QueueResult, _ trace: TraceSigns) -> Bool {
    let steps = trace.steps
    var rules: BrokenRules { brokenRules(of: queue, steps) }
    return switch sign {
    case .brokenStep(let rule): rules.areKnown(including: rule)
    case .harmAfterStep(let rule): rules.showHarm(after: rule)
    case .interruptedSnapshot: steps.hasInterruptedSnapshot
    case .checkpointBeyondLog: steps.hasCheckpointBeyondLog
    case .suspendedPeer:
      stallsOnly(queue, stopsReplicas: true) { steps.ignored(.unsuspend, before: $0) }
    case .missedNodeUp: stallsOnly(queue) { steps.ignored(.nodeup, before: $0) }
    case .lateDown: stallsOnly(queue, on: trace.nodesWithLateDowns)
    case .partialSnapshot: trace.divergesAtPartialSnapshot && rules.areKnownButForDivergence
    case .flushedAck: steps.hasFlushedAck
    case .revertedEntry:
      trace.revertedReplica.map(steps.hasWriterRestart) == true && rules.areKnownButForDivergence
    case .failedWrite: trace.divergesAtFailedWrite && rules.areKnownButForDivergence
    case .divergenceAfterGap: trace.divergesAfterGap && rules.areKnownButForDivergence
    case .gapAfterWriterRestart: !steps.gapsAfterWriterRestarts.isEmpty
    case .crashAfterFailedWrite: steps.hasCrashAfterFailedWrite
    case .failedStart: steps.hasFailedStartAfterWriterRestart
    default: false
    }
  }

  private func brokenRules(of queue: QueueResult, _ steps: StepSigns) -> BrokenRules {
    let whole = run.queues.first { $0.description.id == queue.description.id }
    return BrokenRules(
      failures: whole?.finding(.stateMachineSafety)?.witnesses.map(\.raftFailure) ?? [],
      known: steps.known(withOutdatedAck: KnownBug.outdatedAck.affects(run.identity.systemVersion)))
  }

  /// Each stalled client, or the single active consumer that it waits for, is on one of the nodes
  /// that were affected by then. Other failures need any such node. If `stopsReplicas`, everyone
  /// stalls without a majority.
  private func stallsOnly(
    _ queue: QueueResult, stopsReplicas: Bool = false, on affected: (Instant) -> [NodeID]
  ) -> Bool {
    let stalls = queue.finding(.progress)?.witnesses ?? []
    guard !stalls.isEmpty else { return !affected(.never).isEmpty }
    return stalls.allSatisfy { stall in
      let nodes = affected(stall.to)
      let lacksMajority = stopsReplicas && nodes.count * 2 > plan.cluster.nodes
      let suspects = [node(of: stall), activeNode(of: queue, before: stall)]
      return lacksMajority || suspects.contains { $0.map(nodes.contains) == true }
    }
  }

  /// Where a single active consumer got the queue's last delivery before a stall of consumers.
  private func activeNode(of queue: QueueResult, before stall: Witness) -> NodeID? {
    let id = queue.description.id
    guard stall.symptom == .noDeliveries,
      plan.queues.contains(where: { $0.id == id && $0.deliversToOneConsumer })
    else { return nil }
    var nodes: [SessionID: NodeID] = [:]
    var active: NodeID?
    for timed in wholeHistory?.events ?? [] where timed.at <= stall.from {
      switch timed.event {
      case .sessionOpened(let opening): nodes[opening.session] = opening.node
      case .delivered(let delivery) where delivery.queue == id:
        active = nodes[delivery.receipt.session]
      default: break
      }
    }
    return active
  }
}
