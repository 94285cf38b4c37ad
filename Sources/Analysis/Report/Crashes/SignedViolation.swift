import Harness
package import Judging
import Operations

/// A guarantee that one queue violated, with the crash site of that queue.
package struct SignedViolation: Hashable, Sendable {
  package var signature: FindingSignature
  /// The name of the queue; nil if only its type is known.
  package var queue: String?
  package var detail: String

  package init(_ signature: FindingSignature, queue: String?, detail: String) {
    self.signature = signature
    self.queue = queue
    self.detail = detail
  }

  /// The violations that decide the verdict of a run, queue by queue.
  package static func all(in run: RunResult) -> [SignedViolation] {
    let crashes = QueueCrashes(run)
    var violations: [SignedViolation] = []
    for queue in run.queues {
      for guarantee in queue.deciding {
        guard let finding = queue.finding(guarantee), finding.judgement == .violated else {
          continue
        }
        let violation = DistinctViolation(
          kind: queue.kind, finding: finding, guarantees: [guarantee], isRequired: true)
        let signature = FindingSignature(
          queueType: queue.kind, guarantee: guarantee.rawValue, crashSite: crashes.site(of: queue))
        violations.append(
          SignedViolation(
            signature, queue: queue.description.name, detail: Readable.printable(violation.clause)))
      }
    }
    return violations
  }

  /// One violation of `clean-logs` for each site at which a quorum queue process or a channel
  /// crashed for a reason that faults do not explain. Channels have no queue type.
  package static func unexplainedCrashes(in run: RunResult) -> [SignedViolation] {
    var violations: [SignedViolation] = []
    for (crash, queues) in QueueCrashes(run).crashes {
      guard let signature = crash.signature,
        !violations.contains(where: { $0.signature == signature })
      else { continue }
      let detail = Readable.printable("a crash of " + crash.text)
      violations.append(SignedViolation(signature, queue: queues.first, detail: detail))
    }
    return violations
  }
}

/// The crashes of a run that its faults do not explain, each with the queues that its log entry
/// names.
private struct QueueCrashes {
  private(set) var crashes: [(crash: BrokerCrash, queues: [String])] = []

  init(_ run: RunResult) {
    let names = run.queues.map(\.description.name)
    let damaging: [FaultKind] = [.diskFull, .diskError, .wipe]
    let hasDamagedDisk = run.timeline.faults.contains { record in
      record.event.stage == .began && damaging.contains { $0.rawValue == record.event.name }
    }
    for record in run.timeline.brokerEvents {
      let report = record.event.detail
      guard let crash = BrokerCrash(record.event),
        !crash.isExplainedByFaults(report: report, hasDamagedDisk: hasDamagedDisk)
      else { continue }
      let words = report.split { !$0.isLetter && !$0.isNumber && !".-".contains($0) }
      crashes.append((crash: crash, queues: names.filter { words.contains($0[...]) }))
    }
  }

  /// A crash that names no queue may belong to any classic or mirrored queue; in a quorum queue it
  /// is a finding of its own. Of several sites the alphabetically first is chosen, because the
  /// order of crashes differs between equal runs.
  func site(of queue: QueueResult) -> String? {
    let own = crashes.filter { $0.queues.contains(queue.description.name) }
    let anonymous = crashes.filter { $0.queues.isEmpty && queue.kind != .quorum }
    return own.compactMap { $0.crash.site(in: queue.kind) }.min()
      ?? anonymous.compactMap { $0.crash.site(in: queue.kind) }.min()
  }
}
