import Environment
import Exploration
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
    let triaged = (try? FailingRun(result, in: directory).triaged) ?? DraftResult(result)
    let control = result.control.flatMap { control -> DraftResult? in
      guard findings.contains(where: \.signature.isControl) else { return nil }
      let alone = CompareResult(run: control)
      return (try? FailingRun(alone, in: directory + "/control").triaged) ?? DraftResult(alone)
    }
    let isSelfContained = !run.isAttached && run.hosts.isEmpty && run.judgement.application == nil
    var explained = self
    explained.explanations = findings.map { finding in
      var explanation = FindingExplanation(
        signature: finding.signature, kind: .unexplained,
        sentence: RunSummary.sentence(about: finding, in: result))
      let isControl = finding.signature.isControl
      let cause = FindingCause(of: finding.signature, in: isControl ? control ?? triaged : triaged)
      // RabbitMQ documents losses only under faults.
      explanation.kind =
        cause.isDocumented && !isControl
        ? .documented : cause.bugs.isEmpty ? .unexplained : .knownBug
      explanation.bugs = cause.bugs.map { "\($0.reference): \($0.title)" }
      explanation.bugNames = cause.bugs.map(\.scenario).uniqued()
      if cause.queues.contains(where: { !$0.bugNames.isEmpty }) {
        explanation.queues = cause.queues
      }
      if explanation.kind == .unexplained {
        explanation.lead =
          cause.lead.map {
            "It resembles \($0.reference), but the run has no evidence that this bug explains all "
              + "of it."
          }
          ?? (isControl ? nil : run.nearDocumentedLoss(finding.signature))
      }
      // `shrink` and `replay` take the run with faults.
      if isSelfContained, !isControl {
        explanation.selector = cause.selector
        explanation.fixedVersion = Self.version(without: cause.bugs, for: run)
      }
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
