import Checkers
import Environment
import Harness
import Operations
import Checkers
import Scans

extension RunJudgement {
  /// How long clients may need to be served again once the controller reaches their host.
  private static let reconnection = Duration.seconds(30)

  /// Why the test could not run as planned; nil if no host failed.
  package var hostFailure: String? { warnings.first { $0.kind == .hostFailure }?.text }

  /// Spoils the run, and makes the violations unknown that the outages can explain.
  mutating func discount(_ outages: [HostOutage], in plan: TestPlan) {
    if outages.isEmpty { return }
    let reason = Readable.printable(outages.summary)
    warnings.insert(RunWarning(.hostFailure, reason), at: 0)
    let widened = outages.map(widenedByClusterEvents)
    for (place, queue) in queues.enumerated() {
      let mayDrop = plan.criteria.allowance(of: queue.description.id)?.canLose == true
      for (index, finding) in queue.findings.enumerated() where finding.judgement == .violated {
        // The ledger has looked for a partition at the time of each mirrored loss.
        let causes = (finding.undocumentedLosses > 0 ? outages : widened).filter {
          $0.mayViolate(finding.guarantee, of: queue, mayDrop)
        }
        let proven = finding.witnesses.filter { witness in
          !causes.contains { Self.reaches($0, witness) }
        }
        guard !causes.isEmpty, proven.isEmpty else { continue }
        queues[place].findings[index] = Finding(
          guarantee: finding.guarantee, queue: finding.queue, judgement: .unknown(reason),
          exercises: finding.exercises)
      }
    }
  }

  /// The kernel of a frozen host still answers its peers, so only the nodes show that they lost it.
  private func widenedByClusterEvents(_ outage: HostOutage) -> HostOutage {
    let isNoticed =
      timeline.omittedBrokerEvents > 0
      || timeline.brokerEvents.contains { record in
        let isChange =
          record.event.kind == .partitioned
          || record.event.kind == .leader
            && timeline.effects?.only([.leaderMoved]).occur(from: record.at, to: record.at) == true
        return isChange && outage.from <= record.at
          && record.at <= (outage.to ?? .never) + FaultEffects.transit
      }
    var widened = outage
    if outage.state == .unreachable, isNoticed { widened.state = .isolated }
    return widened
  }

  /// Nothing repairs what an outage did to the cluster itself, such as a split brain.
  private static func reaches(_ outage: HostOutage, _ witness: Witness) -> Bool {
    let end = outage.state == .unreachable ? outage.to.map { $0 + reconnection } : nil
    return outage.from <= witness.to && witness.from <= end ?? .never
  }
}

extension HostOutage {
  /// Whether a correct broker can violate the guarantee under it. `mayDrop` says that a policy or
  /// the clients allow losses, as automatic acks do when a connection breaks.
  fileprivate func mayViolate(_ guarantee: Guarantee, of queue: QueueResult, _ mayDrop: Bool)
    -> Bool
  {
    let isConsistent = queue.kind == .quorum || state == .unreachable
    switch guarantee {
    case .integrity, .deliveryProtocol, .stateMachineSafety: return false
    case .atLeastOnce:
      // If each loss has a documented cause, the outage may have been that cause.
      return mayDrop || !isConsistent || queue.kind == .mirrored && queue.undocumentedLosses == 0
    case .deadLetters, .stableOffsets, .noSkips: return state != .unreachable
    default: return true
    }
  }
}

extension CompareResult {
  /// Why the run or its control run could not run as planned; nil if no host failed.
  package var hostFailure: String? { run.judgement.hostFailure ?? control?.judgement.hostFailure }
}
