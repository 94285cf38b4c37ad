import Harness
import Judging
import Operations
import Simulator

/// One queue of a simulated run. The losses of a mirrored queue are attributed to their causes.
struct QueueTrial {
  private let result: QueueResult
  private(set) var causes: [SimulatedComparison.CauseCount] = []
  /// Nil unless a guarantee that counts is violated by a loss without a known cause.
  private(set) var unexplainedLoss: SimulatorViolation?

  init(_ result: QueueResult, attribution: LossAttribution, header: HistoryHeader) {
    self.result = result
    guard result.kind == .mirrored else { return }
    var seen: Set<MessageID> = []
    var unexplained: [Witness] = []
    for guarantee in [Guarantee.atLeastOnce, .deadLetters] where result.violates(guarantee) {
      let counts = result.concerns(guarantee)
      guard counts || guarantee == .atLeastOnce else { continue }
      for witness in result.finding(guarantee)?.witnesses ?? [] {
        // The simulator does not follow the messages of churned and bound queues.
        guard let message = witness.message, message.client.rawValue < header.clients.count
        else { continue }
        if let cause = attribution.cause(ofLosing: message, from: result.description.id) {
          guard seen.insert(message).inserted else { continue }
          causes.append(SimulatedComparison.CauseCount(cause: cause.description, messages: 1))
        } else if counts, seen.insert(message).inserted {
          unexplained.append(witness)
        }
      }
    }
    causes = SimulatedComparison.merged(causes)
    guard let first = unexplained.first else { return }
    unexplainedLoss = SimulatorViolation(
      name: SimulatorViolation.unexplainedLoss,
      detail: "\(result.description.name) lost \(Readable.counted(unexplained.count, "message")) "
        + "without a known cause; first: \(first.text)")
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
