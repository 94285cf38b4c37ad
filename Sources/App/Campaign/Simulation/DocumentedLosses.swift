import Harness
package import Judging
import Operations

/// What RabbitMQ documents that a queue type violates under faults.
package enum DocumentedLosses {
  /// The guarantees that a lost message violates.
  private static let losses: [Guarantee] = [
    .atLeastOnce, .deadLetters, .exactlyOnceEffect, .queueLifecycle,
  ]
  /// Those that a mirrored queue also violates with a leader on each side of a partition.
  private static let splits: [Guarantee] = [.singleActive, .linearizableFIFO, .linearizableBag]

  /// Whether a violation of `run` is documented. Only RabbitMQ's classic queues are exempt, not
  /// those of the embedded broker.
  package static func include(
    _ signature: FindingSignature, of run: RunResult, exemptsClassic: Bool
  ) -> Bool {
    guard let guarantee = Guarantee(rawValue: signature.guarantee), let kind = signature.queueType,
      run.timeline.faults.contains(where: { $0.event.stage != .skipped })
    else { return false }
    if guarantee == .queueLifecycle, !lostOnlyMessages(kind, in: run) { return false }
    if kind == .mirrored { return (losses + splits).contains(guarantee) }
    return kind == .plain && exemptsClassic && losses.contains(guarantee)
  }

  /// False if a queue vanished or came back: the checker has already excused the documented cases.
  private static func lostOnlyMessages(_ kind: QueueKind, in run: RunResult) -> Bool {
    let findings = run.queues.filter { $0.kind == kind }.compactMap { $0.finding(.queueLifecycle) }
    return findings.flatMap(\.witnesses).allSatisfy { $0.text.contains(" confirmed messages; ") }
  }
}
