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

  init(_ topology: MigrationTopology, _ empty: Procedure) {
    (self.topology, procedure) = (topology, empty)
    let conversion = procedure.conversionRelease
    let before = procedure.path.prefix { $0 != conversion }.count
    let classic = topology.queues.filter { $0.isClassic && !$0.isTemporary }
    procedure.addExportCheck(of: topology)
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
    }
    procedure.lastMove = procedure.steps[procedure.steps.count - 1].id
    addPolicyRemoval()
    addUpgrades(Array(procedure.path[before...]), protecting: classic.filter { !$0.moves })
  }

  private mutating func addPreparation() {
    // An older node would not start with the setting.
    let settings = procedure.path[0].has(.relaxedRedeclaration) ? topology.proposal.settings : []
    procedure.steps.append(
      Step(
        id: "prepare", title: "Prepare the nodes",
        reason: "Shovels move the messages. The settings let clients declare their queues as "
          + "before, also after a restart.",
        commands: [
          OperatorAction.prepareNodes.line(settings.map(ShellWord.quoted).joined(separator: " "))
        ], check: ["require_plugins old rabbitmq_shovel"]))
  }

  private mutating func addPolicies() {
    func name(_ entry: JSONValue) -> [String] {
      [entry.text("vhost") ?? "/", entry.text("name") ?? ""]
    }
    let (own, operators) = (
      Set(topology.policies(ofOperator: false).map(name)),
      Set(topology.policies(ofOperator: true).map(name))
    )
    let added = topology.proposed("policies").filter { !own.contains(name($0)) }
    let parameters = topology.proposed("parameters")
    let file = procedure.file(
      "policies.json",
      [("vhosts", topology.proposed("vhosts")), ("parameters", parameters), ("policies", added)])
    let all =
      added.flatMap { ["policy"] + name($0) }
      + parameters.filter { !operators.contains(name($0)) }.flatMap {
        ["operator_policy"] + name($0)
      }
    let list = all.isEmpty ? nil : procedure.list("new_policies", all)
    let isRelaxed = procedure.conversionRelease.has(.relaxedRedeclaration)
    procedure.steps.append(
      Step(
        id: "policies", title: "Add the policies for quorum queues",
        reason: "A quorum queue ignores a policy with ha-mode, including its limits, so each gets "
          + "a copy. Queues that dead-letter get the at-least-once strategy. No classic "
          + "queue changes.",
        commands: (isRelaxed ? ["relax_redeclaration old"] : []) + ["import old \(file)"],
        check: [
          list.map { "require_parameters old \($0)" } ?? "require_cluster old \(procedure.nodes)"
        ],
        wayBack: list.map { ["clear_parameters old \($0)"] } ?? []))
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
    procedure.steps.append(
      Step(
        id: "unmirror", title: "Remove the mirroring policies",
        reason: "RabbitMQ \(topology.target) has no mirrored queues. The replacements from the "
          + "step policies take over, and the queues that stay classic lose their mirrors.",
        commands: ["save_parameters old policies \(list)", "clear_parameters old \(list)"],
        check: ["require_no_parameters old \(list)"], wayBack: ["restore_parameters old policies"]))
  }

  /// `path` begins with the version that runs.
  private mutating func addUpgrades(
    _ path: [BrokerRelease], protecting queues: [MigrationTopology.Queue]
  ) {
    guard path.count > 1 else { return }
    let upgrade = UpgradeSteps(path, protecting: queues, of: topology, in: &procedure)
    procedure.steps += upgrade.steps
  }
}
