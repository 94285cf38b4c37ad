import Harness
import Judging
import Operations
import Simulator

/// One queue of a simulated run, with the expected losses of a mirrored queue set apart from the
/// violations that fail the seed.
struct QueueTrial {
  private let result: QueueResult
  private(set) var complaints: [Complaint] = []
  private(set) var causes: [SimulatedComparison.CauseCount] = []

  init(_ result: QueueResult, attribution: LossAttribution) {
    self.result = result
    for var finding in result.findings where finding.judgement == .violated {
      let isAttributable = result.kind == .mirrored && finding.guarantee == .atLeastOnce
      if isAttributable { removeAttributed(from: &finding, attribution) }
      guard result.concerns(finding.guarantee), !isAttributable || finding.violations > 0 else {
        continue
      }
      let note = isAttributable ? " without a known cause" : ""
      let first = finding.witnesses.first.map { ", first: \($0.text)" } ?? ""
      complaints.append(
        Complaint(
          .guarantee(finding.guarantee),
          "\(result.description.name): \(finding.guarantee.rawValue) violated "
            + "\(finding.violations) times\(note)\(first)"))
    }
  }

  private mutating func removeAttributed(
    from finding: inout Finding, _ attribution: LossAttribution
  ) {
    var unattributed: [Witness] = []
    for witness in finding.witnesses {
      guard let message = witness.message,
        let cause = attribution.cause(ofLosing: message, from: result.description.id)
      else {
        unattributed.append(witness)
        continue
      }
      causes.append(SimulatedComparison.CauseCount(cause: cause.description, messages: 1))
      finding.violations -= 1
    }
    finding.witnesses = unattributed
    causes = SimulatedComparison.merged(causes)
  }

  /// One sample for each queue type and policy; none if a confirmed message's outcome is unknown.
  static func samples(of queues: [QueueTrial], in plan: TestPlan) -> [SimulatedComparison.Sample] {
    var samples: [SimulatedComparison.Sample] = []
    for (queue, planned) in zip(queues, plan.queues) {
      guard let losses = queue.result.losses, losses.open == 0 else { return [] }
      let label = Self.label(of: planned)
      let index = samples.firstIndex { $0.label == label } ?? samples.count
      if index == samples.count {
        samples.append(
          SimulatedComparison.Sample(
            label: label, partitionHandling: plan.cluster.partitionHandling.rawValue))
      }
      let outage = queue.result.duration(MeasureName.longestUnavailability) ?? .zero
      samples[index].losses.lost += losses.total
      samples[index].losses.confirmed += losses.confirmed
      samples[index].duplicated += queue.result.totals?.duplicated ?? 0
      samples[index].outage = max(samples[index].outage, outage)
      samples[index].causes += queue.causes
    }
    return samples
  }

  /// `quorum`, `mirrored 2, automatic`.
  private static func label(of queue: QueuePlan) -> String {
    guard queue.kind == .mirrored else { return queue.kind.displayName }
    let policy = queue.mirroring
    let count = policy.replicas == 0 ? "all" : String(policy.replicas)
    let named = policy.named.map(\.description).joined(separator: "+")
    let promotion = policy.promoteOnFailure == .whenSynced ? ", when-synced" : ""
    return "mirrored \(named.isEmpty ? count : named), \(policy.syncMode.rawValue)\(promotion)"
  }
}
