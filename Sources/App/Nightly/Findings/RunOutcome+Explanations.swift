import Diagnosis
import Environment
import Features
import Harness
import Installation
import Judging
import Operations
import Report

extension RunOutcome {
  func explanation(of signature: FindingSignature) -> FindingExplanation? {
    explanations.first { $0.signature == signature }
  }

  /// An expectation, like an entry without `cause`, may have been written for the documented loss
  /// or known bug that an unexplained finding only resembles.
  func isExcused(_ finding: RunFinding) -> Bool {
    finding.isExpected && explanation(of: finding.signature)?.lead == nil
  }

  /// Looks its findings up in the documented behaviour and the known bugs, for which it reads the
  /// run's directory.
  func explained(by result: CompareResult, in directory: String) -> RunOutcome {
    if findings.isEmpty { return self }
    let run = result.run
    let diagnosis = RunDiagnosis(result, in: directory)
    let isReplayable = !run.isAttached && run.judgement.application == nil
    var explained = self
    explained.explanations = findings.map { finding in
      let signature = finding.signature
      let (match, cause) = (diagnosis.match(of: signature), diagnosis.cause(of: signature))
      var explanation = FindingExplanation(
        signature: signature, kind: cause.kind,
        sentence: RunSummary.sentence(about: finding, in: result))
      explanation.bugs = match.bugs.map { "\($0.reference): \($0.title)" }
      (explanation.bugNames, explanation.lead) = (cause.bugs, cause.lead)
      if match.queues.contains(where: { !$0.bugNames.isEmpty }) {
        explanation.queues = match.queues
      }
      // `shrink` and `replay` take the run with faults.
      guard isReplayable, !signature.isControl else { return explanation }
      if run.hosts.isEmpty { explanation.selector = match.selector }
      explanation.fixedVersion = Self.version(without: match.bugs, for: run)
      return explanation
    }
    return explained
  }

  /// The first later version that has the fixes and the run's queue types.
  private static func version(without bugs: [KnownBug], for run: RunResult) -> String? {
    let isUpgrade = run.schedule.steps.contains { FaultKind(rawValue: $0.name) == .upgrade }
    guard !bugs.isEmpty, !isUpgrade else { return nil }
    let current = BrokerRelease(numbersIn: run.identity.systemVersion)
    return RabbitMQRelease.catalogue.map(\.version).first { version in
      let release = BrokerRelease(numbersIn: version)
      return release > current && !bugs.contains { $0.affects(version) }
        && (release.has(.mirroredQueues) || !run.kinds.contains(.mirrored))
    }
  }
}
