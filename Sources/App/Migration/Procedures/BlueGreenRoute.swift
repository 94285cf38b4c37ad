import CanonicalJSON
import Configurations
import Environment
import Features
import Program

/// Builds the steps that move clients and messages to a second cluster.
struct BlueGreenRoute {
  private typealias Step = Procedure.Step

  private static let definitionsFile = "quorum-definitions.json"

  private(set) var procedure: Procedure
  private let topology: MigrationTopology
  /// One list for each virtual host with queues to carry.
  private var queues: [String] = []
  private let vhosts: String
  /// The shovels that take from a queue move with the consumers, and the others afterwards.
  private var consumers = Links()
  private var publishers = Links()

  /// The commands for some of the user's shovels and upstreams.
  private struct Links {
    var save: [String] = []
    var stopOnOld: [String] = []
    var startOnOld: [String] = []
    var startOnNew: [String] = []
    var stopOnNew: [String] = []
  }

  init(_ topology: MigrationTopology, _ empty: Procedure) {
    (self.topology, procedure) = (topology, empty)
    vhosts = procedure.list("vhosts", topology.vhosts)
    // A federation link empties its own queue, and runs until the publishers have moved.
    let carried = topology.queues.filter {
      $0.outlivesClients && $0.type != .stream && !$0.name.hasBytePrefix("federation: ")
    }
    for (index, batch) in QueueBatch.perVhost(carried).enumerated() {
      queues.append(procedure.list("queues_\(index + 1)", batch.words))
    }
    func takesFromQueue(_ link: MigrationLink) -> Bool {
      link.source?.vhost != nil && link.source?.queue != nil
    }
    consumers = links(topology.links.filter(takesFromQueue), named: "consuming_links")
    publishers = links(topology.links.filter { !takesFromQueue($0) }, named: "other_links")
    let definitions = addDefinitions()
    procedure.steps += [build, definitions, stop, consume, carry, publish, finish]
    procedure.lastMove = "finish"
    let checks = [headroom, "[[ -z $old_uri ]] || require_rights \(queues.asBatches)"]
    procedure.addPreflight(of: topology, checks: checks)
  }

  private mutating func links(_ links: [MigrationLink], named name: String) -> Links {
    if links.isEmpty { return Links() }
    let list = procedure.list(name, links.words)
    let ends = links.flatMap { link in
      [("src-uri", link.source), ("dest-uri", link.destination)].flatMap { key, end in
        end?.vhost.map { [link.vhost, link.name, key, $0] } ?? []
      }
    }
    let localEnds = ends.isEmpty ? "" : " " + procedure.list("ends_of_" + name, ends)
    return Links(
      save: ["save_parameters \(name) \(list)"], stopOnOld: ["clear_parameters \(name) \(list)"],
      startOnOld: ["restore_parameters \(name)"],
      startOnNew: ["install_parameters \(name)" + localEnds],
      stopOnNew: ["uninstall_parameters \(list)"])
  }

  /// These commands, each for the queues of all virtual hosts.
  private func each(_ commands: String...) -> [String] {
    commands.map { "\($0) \(queues.asBatches)" }
  }

  private var headroom: String { "require_headroom limited \(queues.asBatches)" }

  private var newClusterChecks: [String] {
    [
      "require_cluster new \(procedure.nodes) \(topology.target)",
      "require_rights \(queues.asBatches)", "require_new_cluster \(queues.asBatches)",
    ]
  }

  private var build: Step {
    let plugins = topology.links.map {
      $0.kind == .shovel ? "rabbitmq_shovel" : "rabbitmq_federation"
    }
    let settings = topology.proposal.settings.map(ShellWord.quoted).joined(separator: " ")
    return Step(
      id: "build", title: "Build the new cluster",
      reason: "It fetches the messages, so it must reach the AMQP port of the old one. The "
        + "settings let clients declare their queues as before.",
      commands: [OperatorAction.buildCluster.line(settings)],
      check: newClusterChecks + ["require_unused \(Self.definitionsFile)"]
        + plugins.uniqued().map { "require_plugins new \($0)" })
  }

  private mutating func addDefinitions() -> Step {
    let sections = ["vhosts", "parameters", "policies", "queues", "exchanges", "bindings"]
    let file = procedure.file(
      Self.definitionsFile, sections.map { ($0, topology.proposed($0)) })
    return Step(
      id: "import", title: "Import the definitions",
      reason: "The new cluster gets your topology with quorum queues, and the users of the old "
        + "one, which replace any of the same name. Internal exchanges, which an export lacks, "
        + "and newer bindings are copied from the old cluster.",
      before: ["require_unchanged", "require_unused \(file)"],
      commands: ["import_definitions \(file)", "copy_routes old new \(vhosts)"],
      check: ["verify_queues new"], wayBack: ["leave_new_cluster"])
  }

  private var stop: Step {
    var step = Step(
      id: "stop", title: "Stop the consumers",
      reason: "They would compete with the transfers, which would change the order of messages. "
        + "Publishers go on. A queue that may reach its length limit is emptied into holding "
        + "queues as soon as its consumers stop.")
    step.before = newClusterChecks + ["verify_queues new", "require_unchanged", headroom]
    step.before.append("require_safe_pause \(queues.asBatches)")
    step.commands =
      each("guard_limits") + [OperatorAction.stopConsumers.line("old")] + consumers.stopOnOld
    step.check = each("await_pause old")
    step.wayBack =
      consumers.startOnOld + [OperatorAction.startConsumers.line("old")] + each("release_queues")
    return step
  }

  private var consume: Step {
    var step = Step(
      id: "consume", title: "Start the consumers on the new cluster",
      reason: "They start before the messages arrive, which keeps the queues short.")
    step.commands =
      ["copy_routes old new \(vhosts)", OperatorAction.startConsumers.line("new")]
      + consumers.startOnNew
    var back = [OperatorAction.stopConsumers.line("new")] + consumers.stopOnNew
    back += ["await_no_clients new \(vhosts)", "copy_late_routes new old \(vhosts)"]
    back += each("return_messages")
    step.wayBack = back + ["require_nothing_left new \(vhosts)"]
    return step
  }

  private var carry: Step {
    Step(
      id: "carry", title: "Start the transfers",
      reason: "They carry the backlog of each queue to the new cluster, and then all that "
        + "arrives in the old one. A message leaves the old cluster only after the new one has "
        + "confirmed it. The check waits until they have caught up with the publishers.",
      before: ["verify_queues new"], commands: each("start_carrying"),
      check: each("await_carried 100") + ["verify_queues new"],
      wayBack: each("stop_transfers new"), movesMessages: true)
  }

  private var publish: Step {
    var step = Step(
      id: "publish", title: "Move the publishers",
      reason: "They need no pause, but may overtake the last few messages in the old cluster. The "
        + "check waits until no client is left there.")
    step.before = each("await_carried 100") + ["require_unchanged"]
    step.commands = ["copy_routes old new \(vhosts)", OperatorAction.movePublishers.line("new")]
    step.commands += publishers.save + publishers.startOnNew + publishers.stopOnOld
    step.check = [
      "await_no_clients old \(vhosts)", "copy_late_routes old new \(vhosts)", "verify_queues new",
      "require_same_bindings \(vhosts)",
    ]
    step.wayBack =
      ["copy_routes new old \(vhosts)", OperatorAction.movePublishers.line("old")]
      + publishers.startOnOld + publishers.stopOnNew
    return step
  }

  private var finish: Step {
    var step = Step(
      id: "finish", title: "End the transfers",
      reason: "The check looks at every queue of the old cluster, also at those that the export "
        + "lacks. Keep that cluster for as long as you may want to go back.")
    step.commands = ["await_no_clients old \(vhosts)"] + each("finish_carrying")
    step.check =
      each("require_empty") + [
        "require_nothing_left old", "require_unchanged", "verify_queues new", "leave_new_cluster",
      ]
    step.wayBack = each("recreate_queues", "guard_limits", "await_pause old", "start_carrying")
    return step
  }
}
