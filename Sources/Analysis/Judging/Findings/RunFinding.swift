package import Harness
import Operations

/// A failure of one run, as commands and nights classify it.
package struct RunFinding: Hashable, Sendable {
  package var signature: FindingSignature
  /// The name of the queue; nil if only its type is known. Not stored.
  package var queue: String?
  /// What happened, in one line.
  package var detail: String
  /// Whether an expectation predicts it, or it is a documented loss.
  package var isExpected: Bool
  /// Why it is expected. Not stored.
  package var exemption: Exemption? {
    didSet { isExpected = exemption != nil }
  }

  package init(
    _ signature: FindingSignature, queue: String? = nil, detail: String, isExpected: Bool = false
  ) {
    self.signature = signature
    self.queue = queue
    self.detail = detail
    self.isExpected = isExpected
  }

  /// The violations that decide the verdict of a run, with the queues that have each. They are per
  /// queue type, or else `perQueue`.
  static func all(in run: RunResult, perQueue: Bool) -> [(RunFinding, [QueueResult])] {
    var found: [(RunFinding, [QueueResult])] = []
    for violation in run.timeline.brokerEvents.compactMap({ SimulatorViolation($0.event) }) {
      let signature = FindingSignature(queueType: nil, guarantee: violation.name)
      if found.contains(where: { $0.0.signature == signature }) { continue }
      found.append(
        (RunFinding(signature, detail: Readable.printable(violation.detail)), []))
    }
    // The simulator's violations count as violations of clean-logs, but have their own names.
    let guarantees = run.guarantees.filter { found.isEmpty || $0 != .cleanLogs }
    let crashes = perQueue ? QueueCrashes(run) : nil
    let subjects =
      perQueue ? run.queues.map { QueueTypeResult(kind: $0.kind, queues: [$0]) } : run.queueTypes
    for subject in subjects where subject.verdict == .invalid {
      let site = perQueue ? crashes?.site(of: subject.queues[0]) : run.crashSite(of: subject.kind)
      for guarantee in guarantees {
        let queues = subject.queues.filter { $0.decides(guarantee) && $0.violates(guarantee) }
        guard !queues.isEmpty, let violation = Violation.of(guarantee, in: subject)
        else { continue }
        let finding = violation.finding
        var detail = violation.clause
        if let timing = violation.timing(among: run.faultSpans) {
          detail += (violation.isLoss ? ", the first published " : " ") + timing
        }
        // A log line is too long for a summary, but any other counterexample is one sentence.
        let limit = guarantee == .cleanLogs ? 160 : 1_000
        let example = finding.witnesses.first.map {
          "first: " + Readable.shortened($0.text, to: limit)
        }
        // The clause of a loss or an added guarantee has its count already.
        let isCounted = violation.isLoss || guarantee.added != nil
        let count = isCounted ? nil : Readable.counted(max(1, finding.violations), "violation")
        let evidence = [count, example].compactMap(\.self)
        if !evidence.isEmpty { detail += " (\(evidence.joined(separator: "; ")))" }
        let signed = RunFinding(
          FindingSignature(queueType: subject.kind, guarantee: guarantee.rawValue, crashSite: site),
          queue: perQueue ? queues[0].description.name : nil, detail: Readable.printable(detail))
        found.append((signed, queues))
      }
    }
    return found
  }

  /// One violation of `clean-logs` for each site at which a channel or a process of a quorum queue
  /// or stream crashed for a reason that faults do not explain. Channels have no queue type.
  static func unexplainedCrashes(in run: RunResult) -> [RunFinding] {
    var violations: [RunFinding] = []
    for (crash, queues) in QueueCrashes(run).crashes {
      guard let signature = crash.signature,
        !violations.contains(where: { $0.signature == signature })
      else { continue }
      let detail = Readable.printable("a crash of " + crash.text)
      violations.append(RunFinding(signature, queue: queues.first, detail: detail))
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
    for record in run.timeline.unexplainedCrashRecords {
      guard let crash = record.crash else { continue }
      let words = record.event.detail.split { !$0.isLetter && !$0.isNumber && !".-".contains($0) }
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

extension RunTimeline {
  /// The log entries of the crashes that the faults do not explain.
  package var unexplainedCrashRecords: [BrokerRecord] {
    let faults = faults.map(\.event).filter { $0.stage == .began }
    let hasDamagedDisk = faults.contains { FaultKind(rawValue: $0.name)?.damagesDisk == true }
    let isDisturbed = !faults.isEmpty || hasOwnTrouble
    return brokerEvents.filter { record in
      guard let crash = record.crash else { return false }
      if let effects { return !crash.isExplained(record, by: effects) }
      return !isDisturbed
        || !crash.isExplainedByFaults(report: record.event.detail, hasDamagedDisk: hasDamagedDisk)
    }
  }
}
