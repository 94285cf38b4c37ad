import Harness
import Operations

extension Behaviour {
  /// The broker may then close the channel or cancel the consumer, and must requeue what that held.
  /// Before 4.3, RabbitMQ looks once a minute. From 4.3.2 on, classic queues refuse the argument.
  static let consumerTimeout = Behaviour(
    "consumer-timeout-ns", "consumers overrun the queue's consumer timeout of #",
    values: .milliseconds(3_000...6_000), sign: .consumerTimeouts,
    traits: [.manualAcks, .consumerCloses]
  ) { timeout, combination in
    combination.habits.hoarded = max(20, combination.habits.hoarded)
    combination.consumerEdits.append { $0.closesChannelWhenCancelled = true }
    combination.queueEdits.append { queue in
      guard queue.kind != .plain else { return }
      queue.options.arguments["x-consumer-timeout"] = .integer(max(1, timeout / 1_000_000))
    }
  }
}
