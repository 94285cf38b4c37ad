import Program
import Harness
package import Judging
import Operations

/// The failure that shrinking preserves.
///
/// A simulated trial must show the same signature. On a real cluster one bug has different symptoms
/// in different runs, so a trial must show the same crash site or, if there is none, violate one of
/// the guarantees that the original scenario violated on that queue type.
package struct ShrinkTarget: Sendable {
  package let signature: FindingSignature
  /// The guarantees whose violation counts as this failure.
  package private(set) var symptoms: [String]

  private let isExact: Bool
  /// Whether it is a documented loss, which trials do not list among their findings.
  private let isDocumented: Bool

  /// The finding of `run` that `choice` names, by its signature or an unambiguous part of it; the
  /// first one if `choice` is nil.
  package init(choosing choice: String?, in run: DraftResult, isExact: Bool) throws {
    let choices = Self.choices(in: run)
    guard let first = choices.first else {
      let reason = run.inconclusive.map { " (it was inconclusive: \($0))" } ?? ""
      throw CommandFailure(
        ExitStatus.usage,
        "the run has no finding to shrink\(reason); pass a run that violated a required guarantee")
    }
    let chosen = try choice.map { try Self.signature(named: $0, in: run) } ?? first
    signature = chosen
    symptoms = [chosen.guarantee]
    self.isExact = isExact
    isDocumented = !run.findings.contains { $0.shows(chosen) }
    learnSymptoms(from: run)
  }

  /// One signature per finding, and then the documented losses.
  package static func choices(in run: DraftResult) -> [FindingSignature] {
    run.findings.map(\.signature) + run.documented
  }

  private static func signature(named text: String, in run: DraftResult) throws -> FindingSignature
  {
    let wanted = text.lowercased()
    if let exact = run.signatures.first(where: { $0.text.lowercased() == wanted }) { return exact }
    let partial = run.signatures.filter { $0.text.lowercased().contains(wanted) }
    if let only = partial.first, partial.allSatisfy({ $0 == only }) { return only }
    let problem = partial.isEmpty ? "no finding matches" : "several findings match"
    let known = run.signatures.map { "\"\($0.text)\"" }.joined(separator: ", ")
    throw CommandFailure(
      ExitStatus.usage, "--finding: \(problem) \"\(text)\"; the run has \(known)")
  }

  /// Takes a run of the original scenario. Changed scenarios must not add symptoms: the search
  /// could drift to another bug.
  mutating func learnSymptoms(from run: DraftResult) {
    guard !isExact, !isDocumented, signature.crashSite == nil else { return }
    let related = run.findings.filter { $0.signature.queueType == signature.queueType }
    // Several findings on one queue type have several causes.
    let same = related.count == 1 ? related : related.filter { matches($0) }
    for name in same.flatMap({ [$0.signature.guarantee] + $0.others }) {
      // Any crash violates clean-logs.
      if name != Guarantee.cleanLogs.rawValue, !symptoms.contains(name) { symptoms.append(name) }
    }
  }

  func isShown(by run: DraftResult) -> Bool {
    isDocumented ? run.shows(signature) : finding(in: run) != nil
  }

  /// The finding of `run` that is this failure, if any.
  func finding(in run: DraftResult) -> TrialFinding? {
    run.findings.first { matches($0) }
  }

  private func matches(_ finding: TrialFinding) -> Bool {
    if finding.shows(signature) { return true }
    guard !isExact, signature.crashSite == nil, finding.signature.queueType == signature.queueType
    else { return false }
    return ([finding.signature.guarantee] + finding.others).contains { symptoms.contains($0) }
  }
}
