package import CanonicalJSON
package import Operations

/// What makes two failures the same finding.
package struct FindingSignature: Hashable, Sendable {
  /// Stands for the guarantee when an expectation is not met.
  package static let expectation = "expectation"

  /// Nil if the failure concerns no single queue type.
  package var queueType: QueueKind?
  /// The name of the violated guarantee.
  package var guarantee: String
  /// Where the broker crashed, such as `rabbit_fifo:apply/3`; nil if it did not.
  package var crashSite: String?
  /// Whether it showed in the control run, where no fault can excuse it.
  package var isControl = false

  package init(queueType: QueueKind?, guarantee: String, crashSite: String? = nil) {
    self.queueType = queueType
    self.guarantee = guarantee
    self.crashSite = crashSite
  }

  /// Such as `quorum at-least-once, crash in rabbit_fifo:apply/3`.
  package var text: String {
    let subject = queueType.map { $0.displayName + " " } ?? ""
    let failure = guarantee == Self.expectation ? "expectation not met" : guarantee
    let crash = crashSite.map { ", crash in " + $0 } ?? ""
    return subject + failure + crash + (isControl ? ", in the control run" : "")
  }

  /// Only the queue type and the guarantee.
  package var withoutCrashSite: FindingSignature {
    FindingSignature(queueType: queueType, guarantee: guarantee)
  }
}

extension FindingSignature: JSONRecord {
  package static let codec = JSONCodec<Self>.object { field in
    var signature = try FindingSignature(
      queueType: field("queue_type", \.queueType, .optional(.choice)),
      guarantee: field("guarantee", \.guarantee, .string),
      crashSite: field("crash_site", \.crashSite, .optional(.string)))
    signature.isControl = try field("control", \.isControl, .bool, omitting: false)
    return signature
  }
}
