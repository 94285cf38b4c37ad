import Harness

extension Behaviour {
  /// A message must be dropped when its requeues exceed the limit, and may not be dropped before.
  /// Consumers reject enough deliveries to reach it.
  static let deliveryLimit = Behaviour(
    "delivery-limit", "a quorum queue has a delivery limit of #",
    values: .count(1...2, atMost: 1_000), sign: .drops,
    traits: [.limit, .deliveryLimit, .manualAcks, .requeues]
  ) { count, combination in
    combination.limits["delivery-limit"] = .integer(count)
    combination.answers.rejected = max(300, combination.answers.rejected)
  }
}
