import Harness

extension Behaviour {
  /// A limit applies only while its policy is in force, give or take two seconds.
  static let policyChanges = Behaviour(
    "policy-changes-ns",
    "about every #, an operator changes, removes or sets the policy with the limits",
    values: .milliseconds(1_500...4_000), sign: .policyChanges, traits: [.policy], needs: .limit
  ) { interval, combination in
    combination.limitLayer = .policy
    combination.usage.policyInterval = .nanoseconds(interval)
  }
}
