import Harness

extension Behaviour {
  /// A message must be dropped when its requeues exceed the limit, and may not be dropped before.
  static let deliveryLimit = Behaviour(
    "delivery-limit", "a quorum queue has a delivery limit of #",
    values: .count(1...2, atMost: 1_000), sign: .drops, traits: [.limit, .deliveryLimit],
    needs: .requeues
  ) { count, combination in
    combination.limits["delivery-limit"] = .integer(count)
  }
}
