import Harness
import Operations

extension Behaviour {
  /// A quorum queue then puts a requeued message behind all others.
  static let noDeliveryLimit = Behaviour(
    "no-delivery-limit", "a quorum queue has the delivery limit -1, which is none", sign: .requeues,
    needs: .requeues,
    excludes: [Exclusion(.deliveryLimit, because: "a queue has one delivery limit")]
  ) { _, combination in
    combination.queueEdits.append { queue in
      if queue.kind == .quorum { queue.options.arguments["x-delivery-limit"] = .integer(-1) }
    }
  }
}
