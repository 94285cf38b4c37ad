import Harness

extension Behaviour {
  /// A quorum queue ignores the flag. The others refuse the consumer until its predecessor is gone.
  static let exclusiveConsumer = Behaviour(
    "exclusive-consumer", "there is one subscriber, with the flags exclusive and no-local",
    sign: .deliveries,
    excludes: [
      Exclusion(.singleActiveConsumer, because: "RabbitMQ refuses an exclusive consumer there")
    ]
  ) { _, combination in
    combination.consumerStyle.consumesExclusively = true
  }
}
