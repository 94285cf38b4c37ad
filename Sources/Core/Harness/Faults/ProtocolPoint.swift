/// A moment of the protocol at which `protocol-faults` fails a program.
///
/// They fire in this order. The kills come first, because a restart would cure a hang.
package enum ProtocolPoint: String, Hashable, Sendable, CaseIterable {
  case killAtPublish = "kill-at-publish"
  case killAfterAck = "kill-after-ack"
  case killAfterDelivery = "kill-after-delivery"
  case losePublish = "lose-publish"
  case loseConfirm = "lose-confirm"
  case nackPublish = "nack-publish"
  case loseDelivery = "lose-delivery"
  case loseAck = "lose-ack"
  case resetDeclare = "reset-declare"
  case refuseConnections = "refuse-connections"
}

extension FaultOptionKey where Value == [ProtocolPoint] {
  package static var points: Self {
    .choices(
      "points", default: ProtocolPoint.allCases,
      "The protocol points at which each program fails (default: all).")
  }
}
