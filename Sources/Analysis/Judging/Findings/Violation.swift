import Environment
package import Harness
package import Operations

/// A violated guarantee of one queue or queue type, as summaries and reports show it.
package struct Violation {
  /// The most serious first; guarantees that are not listed follow.
  private static let ranking: [Guarantee] = [
    .atLeastOnce, .deadLetters, .clusterRecovers, .progress, .singleActive, .stateMachineSafety,
    .replicasAgree,
    .integrity, .noResurrection, .linearizableBag,
    .linearizableFIFO, .exactlyOnceEffect, .eventualDrain, .noOrphans, .exclusiveHold,
    .channelOrder, .flaggedRedelivery,
  ]

  package let queues: [QueueResult]
  /// The finding that stands for the problem; it counts the violations of all its queues.
  package let finding: Finding
  /// The finding's guarantee, then those that only restate it.
  package private(set) var guarantees: [Guarantee]
  /// Whether the verdict depends on it.
  package private(set) var isRequired: Bool

  /// The first of its queues.
  package var queue: QueueResult { queues[0] }
  package var kind: QueueKind { queue.kind }

  package init(queue: QueueResult, finding: Finding) {
    self.init(queues: [queue], finding: finding, isRequired: queue.decides(finding.guarantee))
  }

  private init(queues: [QueueResult], finding: Finding, isRequired: Bool) {
    self.queues = queues
    self.finding = finding
    guarantees = [finding.guarantee]
    self.isRequired = isRequired
  }

  /// The violations of a run: required ones first, then by seriousness. The broker logs, which all
  /// queues share, appear once.
  package static func all(in run: RunResult) -> [Violation] {
    let unranked = run.guarantees.filter { !ranking.contains($0) && $0 != .cleanLogs }
    let order: [Guarantee] = ranking + unranked + [.cleanLogs]
    let types = run.queueTypes
    var found: [Violation] = []
    for guarantee in order {
      for type in types {
        guard let finding = type.finding(guarantee), finding.judgement == .violated else {
          continue
        }
        let isRequired = type.queues.contains { $0.decides(guarantee) && $0.violates(guarantee) }
        if let place = found.firstIndex(where: { $0.covers(guarantee, of: type) }) {
          if guarantee != found[place].finding.guarantee {
            found[place].guarantees.append(guarantee)
          }
          if isRequired { found[place].isRequired = true }
        } else {
          found.append(
            Violation(queues: type.queues, finding: finding, isRequired: isRequired))
        }
      }
    }
    return found.filter(\.isRequired) + found.filter { !$0.isRequired }
  }

  /// One guarantee's violation by itself; nil if the queues have none.
  package static func of(_ guarantee: Guarantee, in type: QueueTypeResult) -> Violation? {
    guard let finding = type.finding(guarantee), finding.judgement == .violated else { return nil }
    return Violation(queues: type.queues, finding: finding, isRequired: true)
  }

  /// Whether a violation of `guarantee` only restates this one.
  private func covers(_ guarantee: Guarantee, of type: QueueTypeResult) -> Bool {
    if guarantee == .cleanLogs { return isAboutLogs }
    if guarantee == .clusterRecovers { return finding.guarantee == .clusterRecovers }
    guard type.kind == kind else { return false }
    if guarantee == .replicasAgree { return finding.guarantee == .stateMachineSafety }
    if guarantee == .linearizableFIFO, guarantees.contains(.linearizableBag) { return true }
    // A queue that loses or resurrects messages is not linearizable either.
    if guarantee == .linearizableBag {
      return [.atLeastOnce, .integrity, .noResurrection].contains(finding.guarantee)
        && !type.queues.contains { $0.decides(.linearizableBag) || $0.decides(.linearizableFIFO) }
    }
    // A lost message is never processed; one that is processed twice is another problem.
    return guarantee == .exactlyOnceEffect && finding.guarantee == .atLeastOnce
      && (type.count(.effectsAfterSettledAck) ?? 0) == 0
  }

  package var isLoss: Bool {
    finding.guarantee == .atLeastOnce || finding.guarantee == .deadLetters
  }
  package var isAboutLogs: Bool { finding.guarantee == .cleanLogs }

  /// Whether it concerns the whole cluster rather than one queue type.
  package var isAboutCluster: Bool { isAboutLogs || finding.guarantee == .clusterRecovers }
  package var isAlwaysReported: Bool {
    Guarantee.alwaysReported.contains(finding.guarantee) || finding.guarantee == .diskReclaimed
  }

  /// What happened, as a short clause.
  package var clause: String {
    guard let failure = finding.witnesses.first?.raftFailure else { return symptomClause }
    return finding.guarantee == .stateMachineSafety
      ? failure.clause : "\(failure.clause), and \(symptomClause)"
  }

  private var symptomClause: String {
    let count = max(1, finding.violations)
    return switch finding.guarantee {
    case .atLeastOnce: "\(Readable.counted(count, "confirmed message")) lost"
    case .deadLetters: "\(Readable.counted(count, "dead letter")) lost"
    case .replicasAgree, .stateMachineSafety: "replicas diverged"
    case .diskReclaimed: "disk space or dead letters were kept"
    case .integrity where kind == .stream: "phantom, corrupt or duplicate messages were stored"
    case .integrity: "phantom or corrupt messages were delivered"
    case .noResurrection: "acked messages were delivered again"
    case .linearizableBag, .linearizableFIFO: "operations were not linearizable"
    case .exactlyOnceEffect: "messages were processed twice or never"
    case .eventualDrain:
      finding.isOutage
        ? "nobody was served in a healthy cluster" : "the final drain did not complete"
    case .noInternalErrors: "the broker closed connections or channels with an internal error"
    case .noOrphans: "messages were stuck unacked"
    case .exclusiveHold: "two consumers held the same message"
    case .channelOrder: "messages were delivered out of order"
    case .flaggedRedelivery: "the redelivered flag was wrong"
    case .prefetch: "the prefetch limit was exceeded"
    case .boundedUnavailability: "an outage exceeded the limit"
    case .emptyWhileReady: "ready messages were not returned"
    case .requeuePosition: "deliveries overtook ready messages"
    case .oldestPromoted: "the wrong mirror was promoted"
    case .queueLifecycle: "queues vanished, lost messages or came back"
    case .stableOffsets: "offsets changed their messages"
    case .noSkips: "readers skipped messages"
    case .routing: "messages were not routed by their bindings"
    case .clusterRecovers: LivenessSymptom.clause(of: finding) ?? "the cluster did not recover"
    case .progress: LivenessSymptom.clause(of: finding) ?? "clients made no progress"
    case .singleActive: "two consumers were active at once"
    case .cleanLogs: "the broker logged a crash or an inconsistency"
    default: addedClause ?? "\(finding.guarantee.rawValue) was violated"
    }
  }

  /// An added guarantee's own sentence, without its full stop.
  private var addedClause: String? {
    guard finding.guarantee.added != nil else { return nil }
    let count = max(1, finding.violations)
    let sentence = Readable.printable(
      finding.guarantee.violationSentence(count, undelivered: false))
    if sentence.isEmpty { return nil }
    return sentence.hasSuffix(".") ? String(sentence.dropLast()) : sentence
  }

  /// How the first counterexample relates to the verified faults, such as `during fault "kill n1"`;
  /// nil if it does not. For a loss this is when the message was published.
  package func timing(among faults: [FaultSpan]) -> String? {
    guard let witness = finding.witnesses.first else { return nil }
    let looksAhead = isLoss || [.boundedUnavailability, .routing].contains(finding.guarantee)
    let instant = looksAhead ? witness.from : witness.to
    let verified = faults.filter(\.isProved).sorted { $0.from < $1.from }
    if let fault = verified.last(where: { $0.overlaps(instant, instant) }) {
      return "during fault \"\(fault.label)\""
    }
    if looksAhead, let fault = verified.first(where: { $0.overlaps(instant, witness.to) }) {
      let isClose = fault.from - instant < .seconds(1)
      return "\(isClose ? "at the start of" : "before") fault \"\(fault.label)\""
    }
    return verified.last(where: { $0.from <= instant }).map { "after fault \"\($0.label)\"" }
  }
}

extension QueueResult {
  package func violates(_ guarantee: Guarantee) -> Bool {
    finding(guarantee)?.judgement == .violated
  }
}

extension Guarantee {
  /// What `count` violations of it mean, as a whole sentence in plain words; `undelivered` says
  /// whether all of them are messages that no consumer ever got.
  package func violationSentence(_ count: Int, undelivered: Bool) -> String {
    let sentence = (undelivered ? facts.undelivered : nil) ?? facts.violation
    return (count == 1 ? sentence.one : sentence.many)
      .split(separator: "#", omittingEmptySubsequences: false)
      .joined(separator: Readable.count(count))
  }
}
