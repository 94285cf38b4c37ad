import AMQP
import AMQPServer

/// The type that a queue is declared with. Mirroring is not a type: a policy turns it on and off
/// for a classic queue at run time.
package enum QueueType: String, Hashable, Sendable {
  case classic
  case quorum
}

extension QueueDeclaration {
  /// The type that `x-queue-type` asks for.
  var queueType: QueueType { arguments["x-queue-type"]?.text == "quorum" ? .quorum : .classic }
}
