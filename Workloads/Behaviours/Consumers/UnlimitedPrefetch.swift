import Harness

extension Behaviour {
  /// The queue may assign its whole backlog to one consumer.
  static let unlimitedPrefetch = Behaviour(
    "unlimited-prefetch", "consumers have no prefetch limit", sign: .deliveries,
    excludes: [
      Exclusion(.backlog, because: "a consumer without a prefetch limit leaves no backlog")
    ]
  ) { _, combination in
    combination.prefetch = 0
  }
}
