import Environment
import Patterns

/// The one policy that applies to a queue or an exchange.
struct AppliedPolicy: Hashable, Sendable {
  var name: String
  var definition: PolicyDefinition
}

/// The policies of the cluster, and the choice among them.
///
/// The matching policy with the highest priority applies, and among equals the first by name. As in
/// RabbitMQ, a policy is skipped for a queue whose type does not support one of its keys. If a
/// queue also has the argument, the smaller limit or TTL wins. The policy wins for
/// `queue-leader-locator` and a quorum queue's `overflow`, and the argument otherwise. A new length
/// limit applies to the messages already queued, and a new TTL only to later ones. A restarted
/// node's policies may be out of date until its metadata is current. Messages that other nodes
/// publish to its classic queues in that time never get the policy's TTL, and `drop-head` trims
/// the queue once the node is ready.
struct PolicySet: Sendable {
  /// A valid policy, parsed.
  struct Rule: Sendable {
    let policy: Policy
    let pattern: RegularExpression
    let definition: PolicyDefinition

    init(_ policy: Policy) throws(PolicyError) {
      guard !policy.name.isEmpty else { throw PolicyError("the policy name is empty") }
      let pattern: RegularExpression
      do throws(RegularExpression.SyntaxError) {
        pattern = try RegularExpression(policy.pattern)
      } catch {
        throw PolicyError("the pattern is an invalid regular expression: \(error.message)")
      }
      self.definition = try PolicyDefinition(parsing: policy.definition)
      self.pattern = pattern
      self.policy = policy
    }
  }

  /// Matching runs on the node's only thread, so a pattern must not stall it.
  private static let backtrackingLimit: UInt32 = 100_000

  /// Sorted by name, including the inactive ones.
  private(set) var all: [Policy] = []
  /// The active policies by descending priority, and then by name.
  private var rules: [Rule] = []

  mutating func set(_ policy: Policy) {
    clear(policy.name)
    all.insert(policy, at: all.firstPlace { $0.name < policy.name })
    guard policy.isActive, let rule = try? Rule(policy) else { return }
    let place = rules.firstPlace { other in
      if other.policy.priority != policy.priority { return other.policy.priority > policy.priority }
      return other.policy.name < policy.name
    }
    rules.insert(rule, at: place)
  }

  mutating func clear(_ name: String) {
    all.removeAll { $0.name == name }
    rules.removeAll { $0.policy.name == name }
  }

  func policy(forQueue name: String, type: QueueType) -> AppliedPolicy? {
    let own: Policy.Target = type == .quorum ? .quorumQueues : .classicQueues
    return firstMatch(of: name) { rule in
      let target = rule.policy.applyTo
      guard target == .all || target == .queues || target == own else { return false }
      return rule.definition.isApplicable(to: type)
    }
  }

  func policy(forExchange name: String) -> AppliedPolicy? {
    firstMatch(of: name) { $0.policy.applyTo == .all || $0.policy.applyTo == .exchanges }
  }

  private func firstMatch(of name: String, where isCandidate: (Rule) -> Bool) -> AppliedPolicy? {
    for rule in rules where isCandidate(rule) {
      guard rule.pattern.matches(name, backtrackingLimit: Self.backtrackingLimit) else { continue }
      return AppliedPolicy(name: rule.policy.name, definition: rule.definition)
    }
    return nil
  }
}
