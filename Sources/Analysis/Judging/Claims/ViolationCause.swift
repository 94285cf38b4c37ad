package import CanonicalJSON
import Harness
import Operations

/// What is known about the cause of a violation.
package struct ViolationCause: Hashable, Sendable {
  /// From the best explained to the least.
  package enum Kind: String, CaseIterable, Sendable {
    case documented
    case knownBug = "known-bug"
    case unexplained = "new"
  }

  package var signature: FindingSignature
  package var kind: Kind
  /// The names of the known bugs that explain it.
  package var bugs: [String] = []
  /// What it resembles, as a sentence.
  package var lead: String?

  package init(of signature: FindingSignature, _ kind: Kind) {
    self.signature = signature
    self.kind = kind
  }

  package static func lead(to bug: KnownBug) -> String {
    "It resembles \(bug.reference), but the run has no evidence that this bug explains all of it."
  }

  /// The key `causes` of results.json.
  package static let listCodec = JSONCodec<[Self]>.object { field in
    _ = try field("version", { _ in 1 }, .integer(in: 1...1))
    return try field("items", \.self, .list(codec))
  }

  private static let codec = JSONCodec<Self>.object { field in
    var cause = try ViolationCause(
      of: field("signature", \.signature, .record), field("kind", \.kind, .choice))
    cause.bugs = try field("bug_names", \.bugs, .list(.string))
    cause.lead = try field("lead", \.lead, .optional(.string))
    return cause
  }
}

extension CompareResult {
  /// The stored causes. For a result without them, it is what results.json alone can tell: whether
  /// a violation is documented, and which known bug it resembles.
  package var knownCauses: [ViolationCause] {
    guard causes.isEmpty, verdict == .invalid else { return causes }
    let searched = RunFindings(CompareResult(run: run), for: .search).violations
    return RunFindings(self, for: .test(isExpectationExplicit: false)).violations.map { violation in
      let signature = violation.signature
      let same = searched.filter { $0.signature.withoutCrashSite == signature.withoutCrashSite }
      let isDocumented =
        !signature.isControl && !same.isEmpty && same.allSatisfy { $0.exemption == .documentedLoss }
      var cause = ViolationCause(of: signature, isDocumented ? .documented : .unexplained)
      guard !isDocumented, let failed = signature.isControl ? control : run else { return cause }
      cause.lead = failed.bug(resembling: signature).map(ViolationCause.lead(to:))
      return cause
    }
  }
}

extension RunResult {
  /// A bug of this version that crashes in the same way, or with the same broken step of Raft.
  fileprivate func bug(resembling signature: FindingSignature) -> KnownBug? {
    if let known = signature.crashSite.flatMap({ bugs(crashingAt: $0).first }) { return known }
    guard !identity.isOwnBroker, signature.guarantee == Guarantee.stateMachineSafety.rawValue
    else { return nil }
    let failures = queues.flatMap { $0.finding(.stateMachineSafety)?.witnesses ?? [] }
      .compactMap(\.raftFailure)
    let signs: [KnownBug.Sign] = failures.map {
      $0 == .outdatedAck ? .outdatedAck : .brokenStep($0)
    }
    return KnownBug.labelled.first {
      $0.affects(identity.systemVersion) && $0.signs.contains(where: signs.contains)
    }
  }
}
