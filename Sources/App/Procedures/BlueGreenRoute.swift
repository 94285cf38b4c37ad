import CanonicalJSON
import Configurations
import Environment
import Features
import Program

/// Builds the steps that move clients and messages to a second cluster.
///
/// Shovels carry the messages. Federation would need a key in every policy, and moves a backlog
/// only while consumers wait for it.
struct BlueGreenRoute {
  private typealias Step = Procedure.Step

  private(set) var procedure: Procedure
  private let topology: MigrationTopology
  /// One list for each virtual host with durable queues.
  private var queues: [String] = []
  private let vhosts: String
  /// The shovels that take from a queue move with the consumers, and the others afterwards.
  private var consumers = Links()
  private var publishers = Links()

  private struct Links {
    var save: [String] = []
    var list: String?
    var name = ""
    var localEnds = ""

    func stop(on cluster: String) -> [String] {
      list.map { ["clear_parameters \(cluster) \($0)"] } ?? []
    }

    func start(on cluster: String) -> [String] {
      list == nil
        ? [] : ["restore_parameters \(cluster) \(name)" + (cluster == "new" ? localEnds : "")]
    }

    func areStarted(on cluster: String) -> [String] {
      list.map { ["require_parameters \(cluster) \($0)"] } ?? []
    }
  }

  init(_ topology: MigrationTopology, _ empty: Procedure) {
    (self.topology, procedure) = (topology, empty)
    procedure.addExportCheck(of: topology)
    vhosts = procedure.list("vhosts", topology.vhosts)
    let carried = topology.queues.filter { !$0.isTemporary && $0.type != .stream }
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
  }

  private mutating func links(_ links: [MigrationLink], named name: String) -> Links {
    if links.isEmpty { return Links() }
    let list = procedure.list(name, links.words)
    let ends = links.flatMap { link in
      [("src-uri", link.source), ("dest-uri", link.destination)].flatMap { key, end in
        end?.vhost.map { [link.vhost, link.name, key, $0] } ?? []
      }
    }
    return Links(
      save: ["save_parameters old \(name) \(list)"], list: list, name: name,
      localEnds: ends.isEmpty ? "" : " " + procedure.list("ends_of_" + name, ends))
  }

  private func each(_ command: String) -> [String] { queues.map { "\(command) \($0)" } }

  private var build: Step {
    let plugins =
      topology.links.contains { $0.kind != .shovel } ? " rabbitmq_federation" : ""
    let settings = topology.proposal.settings.map(ShellWord.quoted).joined(separator: " ")
    return Step(
      id: "build", title: "Build the new cluster",
      reason: "It runs the shovels, so it must reach the AMQP port of the old one. The settings "
        + "let clients declare their queues as before.",
      commands: [OperatorAction.buildCluster.line(settings)],
      check: [
        "require_cluster new \(procedure.nodes)", "require_version new \(topology.target)",
        "require_plugins new rabbitmq_shovel" + plugins, "require_two_clusters",
      ])
  }

  private mutating func addDefinitions() -> Step {
    let sections = ["vhosts", "parameters", "policies", "queues", "exchanges", "bindings"]
    let file = procedure.file(
      "quorum-definitions.json", sections.map { ($0, topology.proposed($0)) })
    let moving = QueueBatch.perVhost(topology.queues.filter(\.moves)).enumerated().map {
      procedure.list("replaced_\($0 + 1)", $1.words)
    }
    return Step(
      id: "import", title: "Import the definitions",
      reason: "The new cluster gets your topology with quorum queues, and the users of the old "
        + "one, which replace any of the same name. Queues that dead-letter get the "
        + "at-least-once strategy.",
      commands: ["import new \(file)", "copy_users"],
      check: moving.map { "require_type new quorum queue \($0)" }
        + ["require_same_bindings \(vhosts)"])
  }

  private var stop: Step {
    Step(
      id: "stop", title: "Stop the consumers",
      reason: "They would compete with the shovels, which would change the order of messages. "
        + "Publishers go on.",
      commands: [OperatorAction.stopConsumers.line("old")] + consumers.save
        + consumers.stop(on: "old"),
      check: each("require_no_consumers old"),
      wayBack: consumers.start(on: "old") + [OperatorAction.startConsumers.line("old")])
  }

  private var consume: Step {
    Step(
      id: "consume", title: "Start the consumers on the new cluster",
      reason: "They start before the messages arrive, so that no queue expires for lack of use.",
      commands: [OperatorAction.startConsumers.line("new")] + consumers.start(on: "new"),
      check: ["require_cluster new \(procedure.nodes)"] + consumers.areStarted(on: "new"),
      wayBack: [OperatorAction.stopConsumers.line("new")] + consumers.stop(on: "new")
        + each("move_messages new queue old"))
  }

  private var carry: Step {
    Step(
      id: "carry", title: "Start the shovels",
      reason: "They carry the backlog of each durable queue to the new cluster, and then all that "
        + "arrives in the old one, so no queue has to be empty. The check waits until they have "
        + "caught up with the publishers.",
      commands: each("start_shovels new old queue"),
      check: each("require_consumers old queue") + each("await_depth old 100 queue"),
      wayBack: each("stop_shovels new old queue"), movesMessages: true)
  }

  private var publish: Step {
    Step(
      id: "publish", title: "Move the publishers",
      reason: "They need no pause, but may overtake the last few messages in the old cluster. The "
        + "check waits until no client is left there.",
      commands: [OperatorAction.movePublishers.line("new")] + publishers.save
        + publishers.start(on: "new") + publishers.stop(on: "old"),
      check: ["require_no_clients old \(vhosts)"] + publishers.areStarted(on: "new"),
      wayBack: [OperatorAction.movePublishers.line("old")] + publishers.start(on: "old")
        + publishers.stop(on: "new"))
  }

  private var finish: Step {
    Step(
      id: "finish", title: "Stop the shovels",
      reason: "The old cluster is then empty. Keep it for as long as you may want to go back.",
      commands: each("await_depth old 0 queue") + each("stop_shovels new old queue"),
      check: each("await_depth old 0 queue") + each("require_tidy new"),
      wayBack: each("start_shovels new old queue"))
  }
}
