import Environment
import Features
package import Harness
import Operations
package import YAMLDocuments

/// The values of the options that describe a user's queues.
package struct QueueRequest: Sendable {
  /// `--definitions`.
  package var definitions: NamedText?
  /// `--like`: `QUEUE`, `QUEUE@VHOST` or `VHOST/QUEUE`.
  package var like: String?
  /// Each `--policy`: `key=value` pairs or a JSON object. The last value of a key wins.
  package var policies: [String] = []
  /// A scenario's `operator-policy`, in the same forms.
  package var operatorPolicies: [String] = []
  /// Each `--queue-arg`, in the same forms.
  package var arguments: [String] = []
  /// The `default_policies.operator.*` lines of rabbitmq.conf.
  package var defaultOperatorPolicies: [ConfSetting] = []

  package init() {}
}

/// A user's policies and queue arguments, validated and ready to be given to test queues.
///
/// The user's definitions are never imported into a node: Stoat resolves their policies itself.
package struct QueueProfile: Sendable {
  /// The most unused policies that are listed by name.
  private static let listedPolicies = 20
  /// The backtracking steps that all patterns together may take for one queue name.
  static let patternBudget = 1 << 19

  /// The policies that compete for each test queue by its name; none with `--like`.
  private var policies: [NamedPolicy] = []
  private var operatorPolicies: [NamedPolicy] = []
  /// What every test queue gets. It overrides the policy that its name selects.
  private var policy = QueueSettings()
  private var operatorPolicy = QueueSettings()
  private var arguments = QueueSettings()
  private var omitted: [OmittedSetting] = []
  private var definitionsName = ""
  private var release = BrokerRelease.assumed
  /// What quorum queues get instead, after a migration.
  private var migrated: QueueSetup?
  package private(set) var warnings: [String] = []
  /// The queue that `--like` names, if it is a classic queue without mirrors.
  package private(set) var unmirroredModel: String?

  package var hasPatterns: Bool { !policies.isEmpty || !operatorPolicies.isEmpty }

  /// A profile that changes nothing.
  package init() {}

  init(today: QueueSetup, migrated: QueueSetup) {
    (policy, operatorPolicy, arguments) = (today.policy, today.operatorPolicy, today.arguments)
    self.migrated = migrated
  }

  /// Forgets the policies that test queues would get by their names.
  package mutating func removePatterns() { (policies, operatorPolicies) = ([], []) }

  package init(_ request: QueueRequest) throws(DocumentError) {
    policy = try QueueSettings(options: request.policies, in: .policy)
    arguments = try QueueSettings(options: request.arguments, in: .argument)
    do throws(DocumentError) {
      operatorPolicy = try QueueSettings(options: request.operatorPolicies, in: .policy)
    } catch {
      var renamed = error
      renamed.file = "operator-policy"
      throw renamed
    }
    var model: DefinitionsFile.Queue?
    var vhost = "/"
    if let source = request.definitions {
      let file = try DefinitionsFile(source)
      definitionsName = source.name
      release = file.release ?? release
      if file.isEmpty { warnings.append("\(source.name) has no queues and no policies") }
      if let like = request.like { model = try file.queue(like) }
      if let model { vhost = model.vhost } else { vhost = try file.defaultVhost() }
      policies = try file.policies(ofOperator: false, in: vhost)
      operatorPolicies = try file.policies(ofOperator: true, in: vhost)
      omitted = try file.omitted(vhost: vhost, hasModelQueue: model != nil)
    } else if request.like != nil {
      throw DocumentError(
        file: "--like", line: nil, problem: "needs --definitions with an export that has the queue")
    }
    let defaults = try NamedPolicy.defaults(request.defaultOperatorPolicies, vhost: vhost)
    let exported = operatorPolicies.map(\.label)
    operatorPolicies += defaults.policies.filter { !exported.contains($0.label) }
    omitted += defaults.omitted
    if let model {
      try checkPatterns(for: model.name)
      adopt(model)
    }
    let given = policy
    let bases = policies.map(\.definition) + [QueueSettings()]
    let problems = bases.compactMap { MirroringKeys($0.overridden(by: given)).problem }
    if problems.count == bases.count, let problem = problems.last {
      throw DocumentError(file: "--policy", line: nil, problem: problem)
    }
  }

  /// Throws if matching the policies against a queue name would take too long.
  package func checkPatterns(for name: String) throws(DocumentError) {
    var budget = Self.patternBudget
    for policy in policies + operatorPolicies {
      guard let cost = policy.pattern.cost(of: name, limit: budget) else {
        throw DocumentError(
          file: policy.source == .conf ? "rabbitmq.conf" : definitionsName, line: nil,
          problem:
            "\(policy.label): its pattern backtracks too much on the queue name \(name); all "
            + "patterns share \(Self.patternBudget) steps. Remove nested repetitions such as (.*)*")
      }
      budget -= cost
    }
  }

  /// Takes the arguments of a queue and the policies that RabbitMQ applies to it.
  private mutating func adopt(_ model: DefinitionsFile.Queue) {
    let effective = [policies, operatorPolicies].map { (candidates: [NamedPolicy]) in
      PolicyChoice(
        among: candidates.matching(model.name, model.target), for: model.target, on: release)
    }
    warnings += effective.flatMap(\.warnings).map { "\(model.name): \($0)" }
    let others =
      policies.count + operatorPolicies.count - effective.count(where: { $0.policy != nil })
    policy = effective[0].definition.overridden(by: policy)
    operatorPolicy = effective[1].definition.overridden(by: operatorPolicy)
    arguments = model.arguments.overridden(by: arguments)
    policies = []
    operatorPolicies = []
    omitted += model.omitted
    if model.target == .classic, policy["ha-mode"] == nil, operatorPolicy["ha-mode"] == nil {
      unmirroredModel = model.name
    }
    guard others > 0 else { return }
    omitted.append(
      OmittedSetting(
        .definitions, key: "other policies (\(others))",
        reason: "RabbitMQ does not apply them to the queue that --like names"))
  }

  /// Gives each queue, except a workload's dead-letter queues, what its type supports.
  ///
  /// Policies match by the queues' names. `load` decides whether a queue TTL is long enough to
  /// keep. With `hasSingleMessage`, the workload depends on one message, so no limit may drop it.
  /// The template of an application's queues takes every key that its type supports.
  /// Returns what is left out, without duplicates.
  package func apply(
    to queues: inout [QueuePlan], nodes: Int, load: Duration = .zero,
    hasSingleMessage: Bool = false, isForApplication: Bool = false
  ) -> [OmittedSetting] {
    let deadLetterQueues = queues.compactMap(\.options.deadLetters)
    let hasMirroredQueue = queues.contains { $0.kind == .mirrored }
    var selection = PolicySelection()
    var result: [OmittedSetting] = []
    for index in queues.indices where !deadLetterQueues.contains(queues[index].id) {
      let name = queues[index].name
      let target: NamedPolicy.Target =
        queues[index].kind == .quorum ? .quorum : queues[index].kind == .stream ? .stream : .classic
      let own = selection.choose(among: policies, for: name, target, on: release)
      let operators = selection.choose(among: operatorPolicies, for: name, target, on: release)
      let setup =
        (target == .quorum ? migrated : nil)
        ?? QueueSetup(arguments: arguments, policy: policy, operatorPolicy: operatorPolicy)
      let assignment = QueueAssignment(
        policy: own.overridden(by: setup.policy),
        operatorPolicy: operators.overridden(by: setup.operatorPolicy), arguments: setup.arguments,
        nodes: nodes, load: load, planHasMirroredQueue: hasMirroredQueue,
        hasSingleMessage: hasSingleMessage, isForApplication: isForApplication)
      result += assignment.apply(to: &queues[index])
    }
    let unused = selection.unused(of: policies + operatorPolicies)
    result += selection.unsupported + Array(unused.prefix(Self.listedPolicies))
    if unused.count > Self.listedPolicies {
      result.append(
        OmittedSetting(
          .definitions, key: "other policies (\(unused.count - Self.listedPolicies))",
          reason: "they apply to no test queue; --like QUEUE tests the policy of one of yours"))
    }
    return (result + omitted).uniqued()
  }
}
