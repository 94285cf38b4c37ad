@testable import Harness

extension Guarantee {
  /// Stands in for the case that the tutorial adds, and that the program does not have.
  static let promptDelivery = Guarantee.boundedUnavailability
}
