/// A way in which mirrored queues lose a confirmed message by design.
///
/// Each lost message is attributed by the first master that lacked it.
package enum LossCause: String, Hashable, Sendable, CaseIterable, CustomStringConvertible {
  /// The promoted mirror joined after the publish and was not synchronised.
  case unsynchronisedPromotion = "L1"
  /// The same, and that mirror had discarded an earlier replica.
  case rollingRestart = "L2"
  /// A partition, a power loss or a peer not yet connected gave the queue two masters, and the one
  /// with the message lost.
  case splitBrain = "L3"
  /// The replicas that confirmed the message failed or stopped, and the next master was cut off.
  case singleSurvivor = "L4"
  /// The promoted mirror had purged the message for a synchronisation that did not finish.
  case interruptedSync = "L5"
  /// The promoted mirror had just joined, and the publisher's node may not have known it.
  case mirrorNotReady = "L6"
  /// A master removed the message for an automatic ack.
  case automaticAck = "L8"
  /// A master removed the message as a dead letter.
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
