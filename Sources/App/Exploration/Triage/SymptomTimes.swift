import Environment
import Harness
import Judging
import Operations

/// When the violations of one finding occurred, which decides whether a bug can have caused them.
struct SymptomTimes {
  /// Losses that follow each other this closely have one cause.
  private static let gap = Duration.seconds(2)
  /// What replicas that have diverged violate besides losing messages.
  private static let signsOfDivergence: [Guarantee] = [
    .replicasAgree, .stateMachineSafety, .flaggedRedelivery, .exclusiveHold, .noOrphans,
  ]

  /// By when the first violation had occurred.
  private(set) var onset = Instant.never
  /// Whether a message was lost while the cluster was healthy, and nothing shows lasting damage.
  private(set) var hasLossWithoutFailure = false
  /// Whether deliveries were wrong in a queue that shows no other damage.
  private(set) var lacksDivergence = false

  /// `queues` have a witness of every loss.
  init(of signature: FindingSignature, in queues: [QueueResult], under effects: FaultEffects?) {
    for queue in queues {
      let finding = queue.findings.first { $0.guarantee.rawValue == signature.guarantee }
      // The known bugs of streams lose a message when it is written.
      let isOnWrite = signature.isLoss && queue.kind == .stream
      let periods = (finding?.witnesses ?? []).sorted { $0.from < $1.from }.map {
        (from: $0.from, to: isOnWrite ? $0.from + Self.gap : $0.to)
      }
      onset = periods.map(\.to).reduce(onset, min)
      // Without a sign of divergence, no known bug explains a wrong order or a returning ack.
      let isOfDeliveries = [.linearizableFIFO, .linearizableBag, .noResurrection].contains(
        finding?.guarantee)
      if isOfDeliveries, !(Self.signsOfDivergence + [.atLeastOnce]).contains(where: queue.violates)
      {
        lacksDivergence = true
      }
      guard signature.isLoss, !Self.signsOfDivergence.contains(where: queue.violates),
        let failures = effects?.only(.failures, in: EffectScope(consumersOf: queue.description))
      else { continue }
      var previous = Instant.always
      for (from, to) in periods {
        let isInFailure = failures.incidents.contains {
          $0.from <= to && from <= (isOnWrite ? $0.settled : $0.ended)
        }
        if !isInFailure, from > previous + Self.gap { hasLossWithoutFailure = true }
        previous = from
      }
    }
  }

  /// The log has the clock of its host, which may be a little behind.
  init(crashedAt instant: Instant) { onset = instant + Self.gap }
}
