import Environment
import Harness
package import Judging

/// Finds the causes of the violations of a run and of its control run, from their files.
package struct RunDiagnosis {
  private let run: RunResult
  private let failures: RunFailures
  private let controlFailures: RunFailures?

  package init(_ result: CompareResult, in directory: String) {
    run = result.run
    failures = RunFailures(of: run, in: directory)
    controlFailures = result.control.map { RunFailures(of: $0, in: directory + "/control") }
  }

  /// One for each violation that decides the verdict.
  package static func causes(of result: CompareResult, in directory: String) -> [ViolationCause] {
    guard result.verdict == .invalid else { return [] }
    let diagnosis = RunDiagnosis(result, in: directory)
    let found = RunFindings(result, for: .test(isExpectationExplicit: false))
    return found.violations.map(\.signature).uniqued().map(diagnosis.cause)
  }

  package func match(of signature: FindingSignature) -> FindingCause {
    FindingCause(of: signature, in: signature.isControl ? controlFailures ?? failures : failures)
  }

  package func cause(of signature: FindingSignature) -> ViolationCause {
    let match = match(of: signature)
    // RabbitMQ documents losses only under faults.
    let isDocumented = match.isDocumented && !signature.isControl
    var cause = ViolationCause(
      of: signature, isDocumented ? .documented : match.bugs.isEmpty ? .unexplained : .knownBug)
    cause.bugs = match.bugs.map(\.scenario).uniqued()
    guard cause.kind == .unexplained else { return cause }
    cause.lead =
      match.lead.map(ViolationCause.lead(to:))
      ?? (signature.isControl ? nil : run.nearDocumentedLoss(signature))
    return cause
  }
}
