import Harness

extension Behaviour {
  /// A cancelled consumer can still settle what it holds. The queue may requeue the deliveries that
  /// were in flight to it.
  static let cancels = Behaviour(
    "cancels", "consumers cancel, settle what they hold, and return under the same or a new tag",
    values: .weight, sign: .cancels
  ) { weight, combination in
    combination.departures.append((.cancel, Int(weight)))
  }
}
