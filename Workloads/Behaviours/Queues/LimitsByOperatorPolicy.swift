import Harness

extension Behaviour {
  /// The limits mean the same as in arguments.
  static let limitsByOperatorPolicy = Behaviour(
    "limits-by-operator-policy", "the limits are set by an operator policy", sign: .confirms,
    needs: .limit, excludes: [Exclusion(.policy, because: "each limit is set in one place")]
  ) { _, combination in
    combination.limitLayer = .operatorPolicy
  }
}
