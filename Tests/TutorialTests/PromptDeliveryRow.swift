@testable import Harness

extension Guarantee {
  /// Stands in for the case that the tutorial adds, and that the program does not have.
  static let promptDelivery = Guarantee.boundedUnavailability
}

extension GuaranteeFacts {
  fileprivate static let promptDelivery = GuaranteeFacts(
    promise: "a consumer gets every confirmed message soon",
    violation: "# confirmed message waited too long for a consumer.",
    "# confirmed messages waited too long for a consumer.",
    excerpt: ExcerptRules(.none))
}
