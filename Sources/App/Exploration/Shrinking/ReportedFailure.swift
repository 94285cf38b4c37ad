import Diagnosis
import Environment
import Evidence
package import Harness
package import Judging
import Operations
import Program
import Report
import RunFiles

/// One finding of a stored run, with what a bug report says about it.
package struct ReportedFailure: Sendable {
  /// Where the broker crashed.
  package struct Crash: Hashable, Sendable {
    /// Such as `osiris_log:parse_header`.
    package let function: String
    /// What the log has to contain: that function, or else the atom that a callback returned.
    package let mark: String?
    package let reason: String
  }

  package let evidence: FailingRun
  private let target: ShrinkTarget
  private let finding: TrialFinding?

  package init(_ target: ShrinkTarget, in evidence: FailingRun) {
    (self.target, self.evidence) = (target, evidence)
    finding = target.finding(among: evidence.triaged.findings)
  }

  package var run: RunResult { evidence.result.run }
  package var plan: TestPlan { evidence.plan }
  package var signature: FindingSignature { target.signature }
  /// Whether RabbitMQ documents this loss, which is then no bug.
  package var isDocumented: Bool { target.isDocumented }
  /// The other guarantees that the same queues violated.
  package var otherGuarantees: [String] { finding?.others ?? [] }
  /// The queues that it is about; all of them for a failure of the cluster.
  package var queues: [QueuePlan] {
    let named = plan.queues.filter { finding?.queues.contains($0.name) == true }
    let candidates = named.isEmpty ? plan.queues : named
    return candidates.filter { $0.kind == signature.queueType ?? $0.kind }
  }
  /// The upstream issues and fixes of the known bugs that it matches, such as `rabbitmq/ra#508`.
  package var relatedReports: [String] {
    (finding?.known?.bugs ?? []).flatMap(\.links).uniqued().map { link in
      let path = Array(link.fields(separatedBy: "/").suffix(4))
      return "\(path[0])/\(path[1])\(path[2] == "commit" ? "@" : "#")\(path[3])"
    }
  }
  /// What happened, as sentences.
  package var explanation: [String] {
    guard let finding else { return [] }
    // A finding describes only the most serious of the guarantees that its queues violated.
    guard finding.signature.guarantee != signature.guarantee,
      let witness = evidence.violations(of: target).first?.witnesses.first
    else { return finding.account }
    return ["\(witness.text)"] + finding.account
  }
  package var logExcerpt: [String] { LogExcerpt(of: evidence, about: finding).lines }

  package var crash: Crash? {
    finding?.crash.map {
      // Erlang names an anonymous function after the one around it: `'-create/2-fun-0-'`.
      Crash(function: $0.function.replacing(":'-", with: ":"), mark: $0.origin, reason: $0.reason)
    }
  }

  /// The minimal counterexample, or the checker's witnesses if the history cannot be read.
  package var counterexample: [String] {
    guard let violation = evidence.violations(of: target).first else { return [] }
    let explained = try? explanation(of: violation)
    return explained ?? violation.witnesses.prefix(5).map(\.text)
  }

  private func explanation(of violation: Finding) throws -> [String]? {
    let choices = try CheckerSuite.choices(named: [violation.guarantee.rawValue])
    let check = try HistoryCheck(ofDirectory: evidence.directory)
    let found = try check.explanations(
      of: choices, in: check.judged(for: choices), style: TerminalStyle(colour: false))
    let prefix = "\(violation.guarantee.rawValue)-\(violation.queue)-"
    return found.explanations.first { $0.name.hasPrefix(prefix) }?.briefLines
  }
}
