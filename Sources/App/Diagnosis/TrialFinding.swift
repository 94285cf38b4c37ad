package import Harness
package import Judging
import Operations

/// One cause of failure in a run, with all the guarantees that it broke.
///
/// If one queue violates several guarantees, the signature names the one closest to the cause: an
/// invariant of the simulator, then diverged replicas, then safety, then liveness. Violations with
/// the same crash site are one finding.
package struct TrialFinding: Hashable, Sendable {
  /// Names the guarantee or invariant that is closest to the cause.
  package var signature: FindingSignature
  /// The further guarantees that the same queues violated.
  package var others: [String] = []
  /// The names of the affected queues; empty if only their type is known.
  package var queues: [String] = []
  package var detail: String
  /// The first crash at the signature's site. `Triage` sets this and what follows.
  package var crash: CrashReport?
  /// Of all its crashes, including those that it caused.
  package var crashIdentities: Set<String> = []
  /// The crashes that it caused.
  package var consequences: [FindingSignature] = []
  /// The ways in which its queues violated `progress`.
  package var stalls: Set<LivenessSymptom> = []
  /// Whether a client saw an internal error while its node logged no crash.
  var hasErrorWithoutCrash = false
  /// Nil unless the broker is RabbitMQ.
  package var known: KnownMatch?

  /// Most bugs end in these failures, so they say the least about a cause.
  package static let symptoms: [String] = [
    Guarantee.clusterRecovers.rawValue, Guarantee.eventualDrain.rawValue,
    Guarantee.progress.rawValue, Guarantee.boundedUnavailability.rawValue,
    Guarantee.cleanLogs.rawValue, Guarantee.noInternalErrors.rawValue,
    SimulatorViolation.runCompletes,
    SimulatorViolation.blockedPublisher,
  ]

  package init(_ signature: FindingSignature, detail: String) {
    self.signature = signature
    self.detail = detail
  }

  /// The signatures of all its guarantees.
  package var signatures: [FindingSignature] {
    var all = [signature]
    for guarantee in others {
      var other = signature
      other.guarantee = guarantee
      all.append(other)
    }
    return all + consequences
  }

  /// Whether no client saw anything wrong.
  package var isOnlyCrash: Bool {
    signature.crashSite != nil && signature.guarantee == Guarantee.cleanLogs.rawValue
  }

  /// The value of `--finding` that selects it. Several crashes can share a signature.
  package var selector: String { (isOnlyCrash ? crash?.identity : nil) ?? symptom.text }

  package var isOnlyStall: Bool { Self.symptoms.contains(signature.guarantee) }

  /// Nil if it has no other violations than those of a queue that does not drain.
  var withoutStalls: TrialFinding? {
    let stalls = [Guarantee.progress, .eventualDrain, .noOrphans].map(\.rawValue)
    var rest = self
    rest.others = ([signature.guarantee] + others).filter { !stalls.contains($0) }
    if rest.others.isEmpty, crash != nil { rest.others = [Guarantee.cleanLogs.rawValue] }
    guard !rest.others.isEmpty else { return nil }
    rest.signature.guarantee = rest.others.removeFirst()
    return rest
  }

  /// A loss if there is one, because that matters more than its cause; otherwise the signature.
  package var symptom: FindingSignature { signatures.first(where: \.isLoss) ?? signature }

  /// Whether it says nothing beyond a known finding: a loss at the site of a known crash does.
  package func repeats(_ known: TrialFinding) -> Bool {
    if let crash, let other = known.crash {
      // Different bugs can end in the same library function, and one bug in several callers.
      if crash.identity != other.identity { return false }
      if isOnlyCrash { return true }
    }
    if let match = known.known {
      // A known bug must not hide another one with the same signature.
      if match.isComplete, self.known?.isComplete == false { return false }
      if symptom.isLoss, !known.symptom.isLoss { return false }
    }
    return known.signature.hasSameCause(as: signature)
      && (Self.symptoms.contains(signature.guarantee) || known.signatures.contains(signature))
  }

  /// Whether a run with this finding reproduces `wanted`.
  package func shows(_ wanted: FindingSignature) -> Bool {
    let isGeneral = wanted.queueType == nil && wanted.crashSite == nil
    if isGeneral, others.contains(wanted.guarantee) { return true }
    return signatures.contains { $0.hasSameCause(as: wanted) }
  }

  /// Makes one finding of the violations of each queue, and merges the queues with the same cause.
  /// `guarantees` are those of the run, in order; any other name is an invariant of the simulator.
  package static func grouping(
    _ violations: [RunFinding],
    among guarantees: [Guarantee] = Guarantee.all(including: [Guarantee]())
  ) -> [TrialFinding] {
    func rank(of signature: FindingSignature) -> Int { position(of: signature, among: guarantees) }
    var findings: [TrialFinding] = []
    var pending = violations.sorted { rank(of: $0.signature) < rank(of: $1.signature) }
    while let first = pending.first {
      func isOfSameQueue(_ other: RunFinding) -> Bool {
        other.queue == first.queue && other.signature.queueType == first.signature.queueType
      }
      let names = pending.filter(isOfSameQueue).map(\.signature.guarantee)
      pending.removeAll(where: isOfSameQueue)
      var signature = first.signature
      // A cluster that does not recover fails the queues of every type.
      if signature.guarantee == Guarantee.clusterRecovers.rawValue {
        signature.queueType = nil
        signature.crashSite = nil
      }
      let index = findings.firstIndex { $0.signature.hasSameCause(as: signature) } ?? findings.count
      if index == findings.count { findings.append(TrialFinding(signature, detail: first.detail)) }
      findings[index].add(names, of: first.queue)
    }
    // A violated invariant ends a simulated run, so that no queue recovers or drains.
    guard findings.contains(where: { rank(of: $0.signature) == 0 }) else { return findings }
    return findings.filter { !symptoms.contains($0.signature.guarantee) }
  }

  private mutating func add(_ guarantees: [String], of queue: String?) {
    for guarantee in guarantees
    where guarantee != signature.guarantee && !others.contains(guarantee) {
      others.append(guarantee)
    }
    if let queue { queues.append(queue) }
  }

  /// The simulator's invariants come first, then diverged replicas, safety and liveness.
  private static func position(of signature: FindingSignature, among all: [Guarantee]) -> Int {
    if let index = symptoms.firstIndex(of: signature.guarantee) { return 2 + all.count + index }
    guard let index = all.firstIndex(where: { $0.rawValue == signature.guarantee }) else {
      return 0
    }
    return all[index] == .replicasAgree ? 1 : 2 + index
  }
}

extension FindingSignature {
  package var isLoss: Bool {
    [Guarantee.atLeastOnce, .deadLetters].map(\.rawValue).contains(guarantee)
  }

  /// A crash site identifies a cause, whichever guarantee it breaks in a particular run.
  package func hasSameCause(as other: FindingSignature) -> Bool {
    queueType == other.queueType && crashSite == other.crashSite
      && (crashSite != nil || guarantee == other.guarantee)
  }
}
