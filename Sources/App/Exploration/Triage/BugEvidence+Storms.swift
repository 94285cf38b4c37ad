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
    steps.known.contains(rule)
      && raftFailures(of: queue).allSatisfy { failure in
        failure.map(steps.known.contains) == true
          || failure == .twoLeaders && steps.known.contains(.unelectedLeader)
          || failure == .outdatedAck && !steps.known.isDisjoint(with: [.falseAck, .unverifiedAck])
      }
  }

  /// The first witness is the first broken step. A second leader can do any harm, but a wrong
  /// ack only by losing a commit.
  func hasHarm(_ queue: QueueResult, after rule: RaftFailure, _ steps: StepSigns) -> Bool {
    let failures = raftFailures(of: queue)
    let later = failures.filter { $0.map(steps.known.contains) != true }
    guard steps.known.contains(rule), failures.first?.map(steps.known.contains) == true,
      later.allSatisfy(Self.harms.contains)
    else { return false }
    return rule == .unelectedLeader
      ? later.contains(.twoLeaders) : later.contains(.lostCommit) || later.contains(.removedCommit)
  }

  /// Each starved consumer is on a node of which the leader then ignored such news. Other failures
  /// need any such node, and publishers stall only without a majority.
  func hasIgnored(_ news: ReplicaStep.Message.Kind, in queue: QueueResult, _ steps: StepSigns)
    -> Bool
  {
    let stalls = queue.finding(.progress)?.witnesses ?? []
    guard !stalls.isEmpty else { return !steps.ignored(news, before: .never).isEmpty }
    return stalls.allSatisfy { stall in
      let nodes = steps.ignored(news, before: stall.to)
      let lacksMajority = news == .unsuspend && nodes.count * 2 > plan.cluster.nodes
      return lacksMajority || node(of: stall).map(nodes.contains) == true
    }
  }

  private func raftFailures(of queue: QueueResult) -> [RaftFailure?] {
    let whole = run.queues.first { $0.description.id == queue.description.id }
    return whole?.finding(.stateMachineSafety)?.witnesses.map(\.raftFailure) ?? []
  }
}
