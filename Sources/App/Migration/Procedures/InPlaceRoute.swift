import CanonicalJSON
import Configurations
import Environment
import Features
import Program

/// Builds the steps that convert the queues of a running cluster and upgrade it.
struct InPlaceRoute {
  private typealias Step = Procedure.Step

  private(set) var procedure: Procedure
  private let topology: MigrationTopology
  /// The lists of queues that have holding queues at the same time.
  private var batches: [String] = []

  init(_ topology: MigrationTopology, _ empty: Procedure) {
    (self.topology, procedure) = (topology, empty)
    let conversion = procedure.conversionRelease
    let before = procedure.path.prefix { $0 != conversion }.count
    let classic = topology.queues.filter { $0.isClassic && !$0.isTemporary }
    addPreparation()
    addUpgrades(
      Array(procedure.path[...before]), protecting: classic.filter { $0.type == .classic })
    addPolicies()
    let proposed = Dictionary(grouping: topology.proposed("queues")) {
      [$0.text("vhost"), $0.text("name")]
    }
    for (index, batch) in QueueBatch.conversions(in: topology).enumerated() {
      let conversion = ConversionSteps(
        batch, number: index + 1, of: topology, proposed: proposed, in: &procedure)
      procedure.steps += conversion.steps
      batches.append(conversion.queues)
    }
    procedure.lastMove = procedure.steps[procedure.steps.count - 1].id
    addPolicyRemoval()
    addUpgrades(Array(procedure.path[before...]), protecting: classic.filter { !$0.moves })
    let checks = ["name_bystanders", "require_headroom all"].map { "\($0) \(batches.asBatches)" }
    let upgradeChecks = UpgradeSteps.preflight(&procedure)
    // A finding of the last check ends the step, so the notes about the upgrade come first.
    procedure.addPreflight(of: topology, checks: upgradeChecks + checks)
  }

  private mutating func addPreparation() {
    // An older node would not start with the setting.
    let settings = procedure.path[0].has(.relaxedRedeclaration) ? topology.proposal.settings : []
    procedure.steps.append(
      Step(
        id: "prepare", title: "Prepare the nodes",
        reason: "The settings let clients declare their queues as before, also after a restart.",
        commands: [
          OperatorAction.prepareNodes.line(settings.map(ShellWord.quoted).joined(separator: " "))
        ]))
  }

  /// The proposed policies that the export does not have.
  private var addedPolicies: [JSONValue] {
    func name(_ entry: JSONValue) -> [String] {
      [entry.text("vhost") ?? "/", entry.text("name") ?? ""]
    }
    let own = Set(topology.policies(ofOperator: false).map(name))
    return topology.proposed("policies").filter { !own.contains(name($0)) }
  }

  private mutating func addPolicies() {
    let kept = ["vhosts", "parameters"].map { ($0, topology.proposed($0)) }
    let file = procedure.file("policies.json", kept + [("policies", addedPolicies)])
    let isRelaxed = procedure.conversionRelease.has(.relaxedRedeclaration)
    procedure.steps.append(
      Step(
        id: "policies", title: "Add the policies for quorum queues",
        reason: "A quorum queue ignores a policy with ha-mode, including its limits, so each gets "
          + "a copy. No classic queue changes.",
        before: ["require_unchanged"],
        commands: (isRelaxed ? ["allow_redeclaration \(file)"] : [])
          + ["set_policies new_policies \(file)"],
        wayBack: ["restore_parameters new_policies"]))
  }

  /// The copies of the mirroring policies, without the key that makes classic queues ignore them
  /// before 4.0. An empty one still has to hide the policies below it, so it sets a default.
  private var classicPolicies: [JSONValue] {
    addedPolicies.filter { $0.text("apply-to") == "classic_queues" }.map { policy in
      guard case .object(let members)? = policy["definition"] else { return policy }
      let kept = members.filter { $0.name != "queue-leader-locator" }
      return policy.replacing(
        "definition", with: kept.isEmpty ? ["overflow": "drop-head"] : .object(kept))
    }
  }

  /// The policies with keys that the target version has removed.
  private mutating func addPolicyRemoval() {
    var words: [String] = []
    for (component, isOperator) in [("policy", false), ("operator_policy", true)] {
      for policy in topology.policies(ofOperator: isOperator) {
        guard case .object(let keys)? = policy["definition"],
          keys.contains(where: {
            MigrationProposal.isRefused(policyKey: $0.name, on: topology.target)
          })
        else { continue }
        words += [component, policy.text("vhost") ?? "/", policy.text("name") ?? ""]
      }
    }
    guard !words.isEmpty else { return }
    let list = procedure.list("old_policies", words)
    let file = procedure.file("classic-policies.json", [("policies", classicPolicies)])
    procedure.steps.append(
      Step(
        id: "unmirror", title: "Remove the mirroring policies",
        reason: "RabbitMQ \(topology.target) has no mirrored queues. The queues that stay classic "
          + "lose their mirrors, and keep the rest of their policies through copies.",
        before: ["require_unchanged"], commands: ["set_policies old_policies \(file) \(list)"],
        wayBack: ["restore_parameters old_policies"]))
  }

  /// `path` begins with the version that runs.
  private mutating func addUpgrades(
    _ path: [BrokerRelease], protecting queues: [MigrationTopology.Queue]
  ) {
    guard path.count > 1 else { return }
    let upgrade = UpgradeSteps(path, protecting: queues, of: topology, in: &procedure)
    procedure.steps += upgrade.steps
    batches += upgrade.batches
  }
}
