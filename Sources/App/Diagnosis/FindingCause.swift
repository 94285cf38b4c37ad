import Environment
import Harness
package import Judging

/// What is known about the cause of one finding of a run.
package struct FindingCause: Sendable {
  package let isDocumented: Bool
  /// The known bugs that explain all of it, the most specific first.
  package let bugs: [KnownBug]
  /// The closest bug that does not explain all of it.
  package let lead: KnownBug?
  /// The value of `shrink --finding` that selects it; nil if there is none.
  package let selector: String?
  /// Empty unless several queues show it.
  package let queues: [QueueCause]

  /// `run` has been through `Triage`. A run has one finding for the queues of a type, so whatever
  /// explains it has to explain each of them.
  package init(of signature: FindingSignature, in run: RunFailures) {
    let bare = signature.withoutCrashSite
    let isOfCluster = [Guarantee.clusterRecovers, .cleanLogs].map(\.rawValue)
      .contains(signature.guarantee)
    let related = run.findings.filter { cause in
      cause.signatures.contains { $0.withoutCrashSite == bare }
        || isOfCluster && cause.signatures.contains { $0.guarantee == signature.guarantee }
    }
    let own = related.filter {
      $0.signature.queueType == signature.queueType
        && !($0.isOnlyCrash && $0.crash?.isOfChannel == true)
    }
    let isOwnCrash = signature.guarantee == Guarantee.cleanLogs.rawValue && !run.requiresCleanLogs
    let causes = isOwnCrash && !own.isEmpty ? own : related
    // The simulator knows the cause of each loss, and reports one that its faults did not cause.
    let hasUnexplainedLoss = run.findings.flatMap(\.signatures).contains {
      $0.guarantee == SimulatorViolation.unexplainedLoss
    }
    isDocumented =
      causes.isEmpty && !hasUnexplainedLoss
      && run.documented.contains { $0.withoutCrashSite == bare }
    let isKnown = causes.allSatisfy { $0.known?.isComplete == true }
    bugs = isKnown ? causes.flatMap { $0.known?.causes ?? [] }.uniqued() : []
    lead = isKnown ? nil : causes.lazy.compactMap { $0.known?.leads.first }.first
    let failed = causes.flatMap { $0.known?.byQueue ?? [] }
    queues = failed.count > 1 ? failed : []
    let suspects = causes.isEmpty && hasUnexplainedLoss ? run.findings : causes
    selector = (suspects.first { $0.known?.isComplete != true } ?? suspects.first)?.selector
  }
}
