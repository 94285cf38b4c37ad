import Checkers
import Environment
import Harness
import Judging
import Operations

/// The signs in the steps that a storm recorded.
extension BugEvidence {
  /// What replicas that disagree about a commit go on to break.
  private static let harms: Set<RaftFailure?> = [
    nil, .lostCommit, .removedCommit, .twoLeaders, .outdatedAck, .doubleVote, .minorityElection,
    .minorityCommit, .earlierTermCommit, .needlessTruncation,
  ]

  func hasOnlyKnownSteps(_ queue: QueueResult, breaking rule: RaftFailure, _ steps: StepSigns)
    -> Bool
  {
    let known = knownFailures(steps)
    return known.contains(rule) && raftFailures(of: queue).allSatisfy { follows($0, from: known) }
  }

  /// The divergence itself has no name among the failures.
  func hasRevertedEntry(_ queue: QueueResult, _ trace: TraceSigns) -> Bool {
    let known = knownFailures(trace.steps)
    return trace.revertedReplica.map(trace.steps.hasWriterRestart) == true
      && raftFailures(of: queue).allSatisfy { $0 == nil || follows($0, from: known) }
  }

  private func knownFailures(_ steps: StepSigns) -> Set<RaftFailure> {
    steps.known(withOutdatedAck: KnownBug.outdatedAck.affects(run.identity.systemVersion))
  }

  private func follows(_ failure: RaftFailure?, from known: Set<RaftFailure>) -> Bool {
    failure.map(known.contains) == true
      || failure == .twoLeaders && known.contains(.unelectedLeader)
      || failure == .outdatedAck && !known.isDisjoint(with: [.falseAck, .unverifiedAck])
  }

  /// The first witness is the first broken step. A second leader can do any harm, but a wrong
  /// ack only by losing a commit.
  func hasHarm(_ queue: QueueResult, after rule: RaftFailure, _ steps: StepSigns) -> Bool {
    let (failures, known) = (raftFailures(of: queue), knownFailures(steps))
    let later = failures.filter { $0.map(known.contains) != true }
    guard known.contains(rule), failures.first?.map(known.contains) == true,
      later.allSatisfy(Self.harms.contains)
    else { return false }
    return rule == .unelectedLeader
      ? later.contains(.twoLeaders) || later.contains(nil)
      : later.contains(.lostCommit) || later.contains(.removedCommit)
  }

  /// Each starved consumer, or the single active one that it waits for, is on a node of which the
  /// leader then ignored such news. Other failures need any such node, and publishers stall only
  /// without a majority.
  func hasIgnored(_ news: ReplicaStep.Message.Kind, in queue: QueueResult, _ steps: StepSigns)
    -> Bool
  {
    let stalls = queue.finding(.progress)?.witnesses ?? []
    guard !stalls.isEmpty else { return !steps.ignored(news, before: .never).isEmpty }
    return stalls.allSatisfy { stall in
      let nodes = steps.ignored(news, before: stall.to)
      let lacksMajority = news == .unsuspend && nodes.count * 2 > plan.cluster.nodes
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

  private func raftFailures(of queue: QueueResult) -> [RaftFailure?] {
    let whole = run.queues.first { $0.description.id == queue.description.id }
    return whole?.finding(.stateMachineSafety)?.witnesses.map(\.raftFailure) ?? []
  }
}
