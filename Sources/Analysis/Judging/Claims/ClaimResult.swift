package import CanonicalJSON
package import Harness
package import Operations

/// What one run, or several, say about a claim.
package enum ClaimStatus: String, Hashable, Sendable, CaseIterable {
  /// It was promised, and did not hold.
  case violated
  /// It does not apply to the queue type, or it failed only where it was not promised.
  case notPromised = "not-promised"
  /// It was tested, and never failed.
  case held
  /// Nothing could have violated it, or the evidence does not decide it.
  case notTested = "not-tested"
}

/// What one run says about one claim for one queue type.
package struct ClaimResult: Hashable, Sendable {
  package var kind: QueueKind
  package var claim: Claim
  package var status: ClaimStatus
  /// What it held over; nil if its checker does not say.
  package var tried: Exercise?
  /// The queues that it could not decide, unless another violated it.
  package var undecided: UndecidedQueues?
  /// What happened, the evidence of a rule's situation, or why it was not tested.
  package var detail = ""
  /// The queue of the first counterexample; nil without one, or if that is in the control run.
  package var queue: QueueID?

  package init(_ kind: QueueKind, _ claim: Claim, _ status: ClaimStatus, detail: String = "") {
    self.kind = kind
    self.claim = claim
    self.status = status
    self.detail = detail
  }
}

extension ClaimResult: JSONRecord {
  package static let codec = JSONCodec<Self>.object { field in
    let kind = try field("queue_type", \.kind, .choice)
    let name = try field("claim", \.claim.name, .string)
    let isRule = try field("rule", \.claim.isRule, .bool, omitting: false)
    let promise = try field("promise", \.addedPromise, .string, omitting: "")
    var result = try ClaimResult(
      kind, Claim(stored: name, isRule: isRule, promise: promise),
      field("status", \.status, .choice), detail: field("detail", \.detail, .string, omitting: ""))
    result.tried = try field("tried", \.tried, .optional(exercise), omitting: nil)
    result.undecided = try field(
      "undecided", \.undecided, .optional(UndecidedQueues.codec), omitting: nil)
    result.queue = try field("queue", \.queue, .optional(queueID), omitting: nil)
    return result
  }

  private static let exercise = JSONCodec<Exercise>.object { field in
    try Exercise(
      field("kind", \.kind, .choice), field("count", \.count, .integer(in: 0...1_000_000_000_000)))
  }

  private static let queueID = JSONCodec<QueueID>.converted(.integer(), write: \.rawValue) {
    QueueID($0)
  }

  private var addedPromise: String {
    guard case .guarantee(let guarantee) = claim else { return "" }
    return guarantee.added?.promise ?? ""
  }
}

extension Claim {
  /// A name that this program does not know becomes an added guarantee.
  fileprivate init(stored name: String, isRule: Bool, promise: String) {
    if isRule, let rule = ReplicationRule(rawValue: name) {
      self = .rule(rule)
      return
    }
    let added = Guarantee(
      name, promise: promise.isEmpty ? name : promise, violation: "", violations: "")
    self = .guarantee(Guarantee(rawValue: name) ?? added)
  }
}
