import Harness

extension Behaviour {
  /// Consumers may then receive a message twice, without the `redelivered` flag.
  static let resends = Behaviour(
    "resends", "publishers resend what was not confirmed", sign: .resends,
    excludes: [Exclusion(.noConfirms, because: "a publisher without confirms would resend forever")]
  ) { _, combination in
    combination.traffic.resendsUnconfirmed = true
  }
}
