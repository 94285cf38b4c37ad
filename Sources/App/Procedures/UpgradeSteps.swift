import Configurations
import Environment
import Features

/// The steps of a rolling upgrade through one or more versions.
struct UpgradeSteps {
  private typealias Step = Procedure.Step

  private(set) var steps: [Procedure.Step] = []
  private let nodes: Int

  /// `path` begins with the version that runs. `queues` have no replica on another node.
  init(
    _ path: [BrokerRelease], protecting queues: [MigrationTopology.Queue],
    of topology: MigrationTopology, in procedure: inout Procedure
  ) {
    nodes = procedure.nodes
    var releases: [Step] = []
    // While the only node is down, no publish is confirmed.
    for batch in nodes > 1 ? QueueBatch.perVhost(queues) : [] {
      let number = procedure.lists.count { $0.name.hasBytePrefix("classic_") } + 1
      let list = procedure.list("classic_\(number)", batch.words)
      let shovels = PausedShovels(
        topology.links.filter { batch.mayContain($0.destination) },
        named: "shovels_of_classic_\(number)", in: &procedure)
      steps.append(Self.protect(list, number: number, in: batch.vhost, shovels))
      releases.append(Self.release(list, number: number, in: batch.vhost, shovels))
    }
    for (running, next) in zip(path, path.dropFirst()) {
      // An upgrade before the conversion has enabled these already.
      let flags = Self.flags(of: running)
      if !procedure.steps.contains(where: { $0.id == flags.id }) { steps.append(flags) }
      for node in 1...nodes {
        if nodes > 1 { steps.append(drain(node, for: next)) }
        steps.append(upgrade(node, to: next))
      }
    }
    steps += releases + [Self.flags(of: path[path.count - 1])]
  }

  private static func suffix(_ release: BrokerRelease) -> String {
    release.series.description.replacing(".", with: "-")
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
      commands: [
        "create_holding_queues old \(queues)", OperatorAction.pausePublishers.line(queues),
      ]
        + shovels.stop + ["move_bindings old queue incoming \(queues)"],
      check: ["require_unbound old queue \(queues)"] + shovels.areStopped,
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
      commands: ConversionSteps.catchUp(queues) + ConversionSteps.reconnect(queues)
        + ["delete_holding_queues old \(queues)"] + shovels.start
        + [OperatorAction.resumePublishers.line(queues)],
      check: ["require_tidy old \(queues)"] + shovels.areStarted, wayBack: nil, movesMessages: true)
  }

  private static func flags(of release: BrokerRelease) -> Step {
    let khepri = release.has(.khepriByDefault) ? " This moves the metadata to Khepri." : ""
    return Step(
      id: "flags-\(suffix(release))", title: "Enable the feature flags of \(release)",
      reason: "The next version does not start unless they are enabled. A feature flag cannot be "
        + "disabled again." + khepri,
      approval: [OperatorAction.approve.line("flags-\(suffix(release))")],
      commands: ["run old rabbitmqctl enable_feature_flag all"],
      check: ["require_feature_flags old"], wayBack: nil)
  }

  private func drain(_ node: Int, for release: BrokerRelease) -> Step {
    let find = "find_node \(node)"
    return Step(
      id: "drain-\(node)-\(Self.suffix(release))", title: "Drain node \(node)",
      reason: "Every queue must keep a majority without this node. It then hands over its leaders "
        + "and closes its connections, so clients need another node to connect to.",
      commands: [
        find, "run old rabbitmq-upgrade -n \"$node\" await_online_quorum_plus_one",
        "run old rabbitmq-upgrade -n \"$node\" drain",
      ], check: ["require_drained \"$node\""],
      wayBack: [find, "run old rabbitmq-upgrade -n \"$node\" revive"])
  }

  private func upgrade(_ node: Int, to release: BrokerRelease) -> Step {
    Step(
      id: "upgrade-\(node)-\(Self.suffix(release))", title: "Upgrade node \(node) to \(release)",
      reason: "RabbitMQ does not support downgrades. Do not remove queue members before all nodes "
        + "run the same version.",
      commands: ["find_node \(node)", OperatorAction.upgradeNode.line("\"$node\" \(release)")],
      check: ["require_version old \(release) \(node)", "require_replicas old"], wayBack: nil)
  }
}
