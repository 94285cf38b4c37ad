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
}

/// The crashes of a run, each with the queues that its log entry names.
private struct QueueCrashes {
  private var crashes: [(crash: BrokerCrash, queues: [String])] = []

  init(_ run: RunResult) {
    let names = run.queues.map(\.description.name)
    for record in run.timeline.brokerEvents {
      guard let crash = BrokerCrash(record.event) else { continue }
      let words = record.event.detail.split { !$0.isLetter && !$0.isNumber && !".-".contains($0) }
      crashes.append((crash: crash, queues: names.filter { words.contains($0[...]) }))
    }
  }

  /// A crash that names no queue may belong to any queue of its type. Of several sites the
  /// alphabetically first is chosen, because the order of crashes differs between equal runs.
  func site(of queue: QueueResult) -> String? {
    let own = crashes.filter { $0.queues.contains(queue.description.name) }
    let anonymous = crashes.filter { $0.queues.isEmpty }
    return own.compactMap { $0.crash.site(in: queue.kind) }.min()
      ?? anonymous.compactMap { $0.crash.site(in: queue.kind) }.min()
  }
}
