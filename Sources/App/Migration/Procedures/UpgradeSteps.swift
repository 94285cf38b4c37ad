import Configurations
import Environment
import Features

/// The steps of a rolling upgrade through one or more versions.
struct UpgradeSteps {
  private typealias Step = Procedure.Step

  private(set) var steps: [Procedure.Step] = []
  /// The lists of the queues that get holding queues.
  private(set) var batches: [String] = []
  /// All versions of the procedure.
  private let versions: [BrokerRelease]

  /// `path` begins with the version that runs. `queues` have no replica on another node.
  init(
    _ path: [BrokerRelease], protecting queues: [MigrationTopology.Queue],
    of topology: MigrationTopology, in procedure: inout Procedure
  ) {
    let nodes = procedure.nodes
    versions = procedure.path
    var releases: [Step] = []
    // While the only node is down, no publish is confirmed.
    for batch in nodes > 1 ? QueueBatch.perVhost(queues) : [] {
      let number = procedure.lists.count { $0.name.hasBytePrefix("classic_") } + 1
      let list = procedure.list("classic_\(number)", batch.words)
      let shovels = PausedShovels(
        topology.links.filter { batch.mayContain($0.destination) },
        named: "shovels_of_classic_\(number)", in: &procedure)
      batches.append(list)
      steps.append(Self.protect(list, number: number, in: batch.vhost, shovels))
      releases.append(Self.release(list, number: number, in: batch.vhost, shovels))
    }
    for (running, next) in zip(path, path.dropFirst()) {
      let boot = "check_boot stop " + Self.refusals(of: next, in: &procedure)
      var flags = flags(of: running)
      flags.before.append(boot)
      // An upgrade before the conversion has enabled these already.
      if !procedure.steps.contains(where: { $0.id == flags.id }) { steps.append(flags) }
      for node in 1...nodes {
        if nodes > 1 { steps.append(drain(node, for: next, checking: boot)) }
        steps.append(upgrade(node, to: next, checking: nodes > 1 ? [] : [boot]))
      }
    }
    steps += releases + [flags(of: path[path.count - 1])]
  }

  /// What the first step of a procedure checks for its upgrades.
  static func preflight(_ procedure: inout Procedure) -> [String] {
    guard let target = procedure.path.dropFirst().last else { return [] }
    let boot = "check_boot note " + refusals(of: target, in: &procedure)
    return [boot, "name_retry_queues " + ExpectedDefinitions.fileName]
      + (procedure.nodes > 1 ? ["show_node_order"] : [])
  }

  /// The arguments of `check_boot`.
  private static func refusals(of release: BrokerRelease, in procedure: inout Procedure) -> String {
    let name = "refused_by_" + release.description.replacing(".", with: "_")
    let policyKeys = ["ha-mode", "queue-master-locator"].filter {
      MigrationProposal.isRefused(policyKey: $0, on: release)
    }
    let declared = procedure.lists.first { $0.name == name }?.use
    return "\(release) "
      + (declared ?? procedure.list(name, policyKeys + [""] + release.removedConfKeys))
  }

  private static func suffix(_ release: BrokerRelease) -> String {
    release.description.replacing(".", with: "-")
  }

  private static func protect(
    _ queues: String, number: Int, in vhost: String, _ shovels: PausedShovels
  )
    -> Step
  {
    Step(
      id: "protect-\(number)", title: "Divert the classic queues in \(vhost)",
      reason: "A classic queue is down while its node restarts, and RabbitMQ may confirm and drop "
        + "its messages meanwhile. They collect in holding queues, so the consumers "
        + "get no new message until the upgrade is over. "
        + "Publishers that send to these queues by name must pause." + shovels.reason,
      before: ["require_unchanged", "require_headroom all \(queues)"],
      commands: ["create_holding_queues \(queues)", OperatorAction.pausePublishers.line(queues)]
        + shovels.stop + ["divert_bindings \(queues)"],
      wayBack: release(queues, number: number, in: vhost, shovels).commands)
  }

  private static func release(
    _ queues: String, number: Int, in vhost: String, _ shovels: PausedShovels
  )
    -> Step
  {
    Step(
      id: "release-\(number)", title: "Restore the classic queues in \(vhost)",
      reason: "They get the messages that have collected, and their bindings.",
      commands: shovels.start
        + ["release_queues \(queues)", OperatorAction.resumePublishers.line(queues)],
      wayBack: nil, movesMessages: true)
  }

  private func flags(of release: BrokerRelease) -> Step {
    // An upgrade within a series enables flags twice, so the second step names the whole version.
    let isFirst = versions.first { $0.series == release.series } == release
    let id = "flags-" + Self.suffix(isFirst ? release.series : release)
    let before = [OperatorAction.approve.line(id), "require_unchanged"]
    guard release.series < versions[versions.count - 1].series else {
      return Step(
        id: id, title: "Leave the feature flags of \(release) as they are",
        reason: "This migration does not need them. Enable them before your next upgrade.",
        before: before, wayBack: nil)
    }
    let khepri = release.has(.khepriByDefault) ? " This moves the metadata to Khepri." : ""
    return Step(
      id: id, title: "Enable the feature flags of \(release)",
      reason: "The next version does not start unless they are enabled. A feature flag cannot be "
        + "disabled again." + khepri,
      before: before, commands: ["run old rabbitmqctl enable_feature_flag all"],
      check: ["require_feature_flags"], wayBack: nil)
  }

  private func drain(_ node: Int, for release: BrokerRelease, checking boot: String) -> Step {
    let find = "find_node \(node) \(release)"
    return Step(
      id: "drain-\(node)-\(Self.suffix(release.series))", title: "Drain node \(node)",
      reason: "All mirrors are synchronised, and every quorum queue must keep a majority without "
        + "this node. It then hands over its leaders and closes its connections, so clients need "
        + "another node to connect to.",
      before: [boot],
      commands: [
        find, "prepare_stop \"$node\"",
        "run old rabbitmq-upgrade -n \"$node\" await_online_quorum_plus_one",
        "run old rabbitmq-upgrade -n \"$node\" drain",
      ], check: ["require_drained \"$node\""],
      wayBack: [find, "run old rabbitmq-upgrade -n \"$node\" revive"])
  }

  private func upgrade(_ node: Int, to release: BrokerRelease, checking checks: [String]) -> Step {
    Step(
      id: "upgrade-\(node)-\(Self.suffix(release.series))",
      title: "Upgrade node \(node) to \(release)",
      reason: "RabbitMQ does not support downgrades. Do not remove queue members before all nodes "
        + "run the same version.",
      before: ["require_unchanged"] + checks,
      commands: [
        "find_node \(node) \(release)", "prepare_stop \"$node\"",
        OperatorAction.upgradeNode.line("\"$node\" \(release)"),
      ], check: ["require_upgraded \"$node\" \(release)"], wayBack: nil)
  }
}
