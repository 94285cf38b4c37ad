import Harness

extension Behaviour {
  /// The queue must serve one consumer at a time, and the next when that one is gone.
  static let singleActiveConsumer = Behaviour(
    "single-active-consumer", "the queue has a single active consumer", sign: .deliveries,
    traits: [.singleActiveConsumer],
    excludes: [
      Exclusion(.gets, because: "a quorum queue with a single active consumer refuses basic.get")
    ]
  ) { _, combination in
    combination.queueEdits.append { $0.options.singleActiveConsumer = true }
  }
}
