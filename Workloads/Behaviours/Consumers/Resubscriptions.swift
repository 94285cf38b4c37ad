import Harness

extension Behaviour {
  /// The consumer keeps what it holds, and must get none of that again. Half of the resubscriptions
  /// send the cancel and the consume together, with `no-wait`.
  static let resubscriptions = Behaviour(
    "resubscriptions", "consumers cancel, and consume again at once under the same tag",
    values: .weight, sign: .cancels
  ) { weight, combination in
    combination.departures.append((.resubscribe, Int(weight)))
    combination.usage.needsOwnClient = true
  }
}
