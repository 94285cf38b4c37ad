import Diagnosis
import Environment
import Program
import Harness
package import Judging
import Operations

/// The failure that shrinking preserves.
///
/// A loss must stay a proved loss, whatever crashes beside it. Any other failure must crash at the
/// same site or, without a crash, violate the same guarantee on the same queue type.
package struct ShrinkTarget: Sendable {
  package let signature: FindingSignature
  /// Whether it is a documented loss, which trials do not list among their findings.
  let isDocumented: Bool
  /// Set if the failure is only a crash. Its site may be a library function that many bugs share.
  let crash: CrashReport?
  /// Whether it matches no known bug, so that a trial which does shows another failure.
  private let isNew: Bool

  /// The finding of `run` that `choice` names, by its signature or an unambiguous part of it; the
  /// first one if `choice` is nil.
  package init(choosing choice: String?, in run: DraftResult, to action: String = "shrink") throws {
    let choices = Self.choices(in: run)
    guard let first = choices.first else {
      let reason = run.inconclusive.map { " (it was inconclusive: \($0))" } ?? ""
      throw CommandFailure.usage(
        "the run has no finding to \(action)\(reason); "
          + "pass a run that violated a required guarantee"
      )
    }
    let selected = run.findings.first { $0.isOnlyCrash && $0.selector == choice }
    let chosen =
      try selected?.signature ?? choice.map { try Self.signature(named: $0, in: run) } ?? first
    signature = chosen.isLoss ? chosen.withoutCrashSite : chosen
    isDocumented = !run.findings.contains { $0.shows(chosen) }
    crash = (selected ?? run.findings.first { $0.isOnlyCrash && $0.signature == chosen })?.crash
    isNew = (selected ?? run.findings.first { $0.shows(chosen) })?.known?.bugs.isEmpty == true
  }

  /// One signature per finding, and then the documented losses.
  package static func choices(in run: DraftResult) -> [FindingSignature] {
    // A violation of clean-logs says less than the crash behind it.
    func isBare(_ signature: FindingSignature) -> Bool {
      signature.guarantee == Guarantee.cleanLogs.rawValue && signature.crashSite == nil
    }
    let all = run.findings.map(\.symptom)
    return all.filter { !isBare($0) } + all.filter(isBare) + run.documented
  }

  private static func signature(named text: String, in run: DraftResult) throws -> FindingSignature
  {
    let wanted = text.lowercased()
    if let exact = run.signatures.first(where: { $0.text.lowercased() == wanted }) { return exact }
    let partial = run.signatures.filter { $0.text.lowercased().contains(wanted) }
    if let only = partial.first, partial.allSatisfy({ $0 == only }) { return only }
    let problem = partial.isEmpty ? "no finding matches" : "several findings match"
    let known = run.signatures.uniqued().map { "\"\($0.text)\"" }.joined(separator: ", ")
    throw CommandFailure.usage("--finding: \(problem) \"\(text)\"; the run has \(known)")
  }

  /// Whether a run tells which of its queues have the failure.
  var isPerQueue: Bool {
    signature.queueType != nil && signature.crashSite == nil
      && signature.guarantee != Guarantee.cleanLogs.rawValue
  }

  func isShown(by run: DraftResult) -> Bool {
    finding(among: run.findings) != nil || (isDocumented && run.documented.contains(where: matches))
  }

  /// The finding that is this failure, if any.
  func finding(among findings: [TrialFinding]) -> TrialFinding? {
    findings.first { found in
      if isNew, found.known?.isComplete == true { return false }
      if let crash { return found.crashIdentities.contains(crash.identity) }
      return found.shows(signature) || found.signatures.contains(where: matches)
    }
  }

  private func matches(_ other: FindingSignature) -> Bool {
    other == signature || (isPerQueue && other.withoutCrashSite == signature)
  }
}
