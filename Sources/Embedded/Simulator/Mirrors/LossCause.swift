/// A way in which mirrored queues lose a confirmed message by design.
package enum LossCause: String, Hashable, Sendable, CaseIterable, CustomStringConvertible {
  case unsynchronisedPromotion = "L1"
  case rollingRestart = "L2"
  case splitBrain = "L3"
  case singleSurvivor = "L4"
  case interruptedSync = "L5"
  case mirrorNotReady = "L6"
  case automaticAck = "L8"
  case deadLettering = "L10"

  package var description: String { "\(rawValue) \(summary)" }

  private var summary: String {
    switch self {
    case .unsynchronisedPromotion: "unsynchronised mirror promoted"
    case .rollingRestart: "mirror promoted after it restarted empty"
    case .splitBrain: "split brain, losing side discarded"
    case .singleSurvivor: "only surviving replica failed"
    case .interruptedSync: "master failed during synchronisation"
    case .mirrorNotReady: "mirror promoted before publishers knew it"
    case .automaticAck: "auto-ack delivery lost in transit"
    case .deadLettering: "dead-lettered without a confirm"
    }
  }
}
