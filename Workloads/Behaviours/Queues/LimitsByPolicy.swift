import Harness

extension Behaviour {
  /// The limits mean the same as in arguments.
  static let limitsByPolicy = Behaviour(
    "limits-by-policy", "the limits are set by a policy", sign: .confirms, traits: [.policy],
    needs: .limit
  ) { _, combination in
    combination.limitLayer = .policy
  }
}
