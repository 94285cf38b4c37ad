import CanonicalJSON
import Configurations
import Environment
import Features

/// The steps that replace one batch of queues by quorum queues of the same names.
///
/// Each queue gets two holding queues, so that its backlog stays ahead of what arrives meanwhile.
/// The ways back, last one first, are the same move in the other direction.
struct ConversionSteps {
  private typealias Step = Procedure.Step

  private let number: Int
  private let vhost: String
  /// All queues of the batch, and those of them that are replaced.
  private let queues: String
  private let moving: String
  private let quorumFile: String
  private let classicFile: String
  private let shovels: PausedShovels
  private let replicasCanStall: Bool

  /// `proposed` has the entries of the quorum queues by virtual host and name.
  init(
    _ batch: QueueBatch, number: Int, of topology: MigrationTopology,
    proposed: [[String?]: [JSONValue]], in procedure: inout Procedure
  ) {
    (self.number, vhost) = (number, batch.vhost)
    replicasCanStall = procedure.nodes > 2 && procedure.conversionRelease.has(.stallingReplicas)
    let replaced = QueueBatch(queues: batch.queues.filter(\.moves))
    queues = procedure.list("batch_\(number)", batch.words)
    moving =
      replaced.queues.count == batch.queues.count
      ? queues : procedure.list("replaced_\(number)", replaced.words)
    let entries = replaced.queues.flatMap { proposed[[$0.vhost, $0.name]] ?? [] }
    quorumFile = procedure.file("quorum-\(number).json", [("queues", entries)])
    classicFile = procedure.file(
      "classic-\(number).json", [("queues", replaced.queues.map(\.classicEntry))])
    shovels = PausedShovels(
      topology.links.filter { batch.mayContain($0.source) || batch.mayContain($0.destination) },
      named: "shovels_\(number)", in: &procedure)
  }

  var steps: [Procedure.Step] {
    [hold, pause, divert, empty, replace, consume, refill, publish, rebind]
  }

  private func step(_ id: String, _ title: String, _ reason: String) -> Step {
    Step(id: "\(id)-\(number)", title: "\(title) (batch \(number), in \(vhost))", reason: reason)
  }

  private var hold: Step {
    var step = step(
      "hold", "Create the holding queues",
      "Each queue gets two quorum queues: one for its backlog, and one for what arrives during "
        + "the move. The cluster needs disk space for a second copy of the backlog.")
    step.commands = ["create_holding_queues old \(queues)"]
    step.check = ["backlog", "incoming"].map { "require_type old quorum \($0) \(queues)" }
    step.wayBack = ["delete_holding_queues old \(queues)"]
    return step
  }

  private var pause: Step {
    var step = step(
      "pause", "Pause consumers, and publishers that name a queue",
      "Publishers that use an exchange go on. Those that send to a queue by name, through the "
        + "default exchange, must pause: RabbitMQ confirms and drops their messages while the "
        + "queue is deleted. So must any client that declares or binds these queues."
        + shovels.reason)
    step.commands = [OperatorAction.pauseClients.line(queues)] + shovels.stop
    step.check = ["require_no_consumers old \(queues)"] + shovels.areStopped
    step.wayBack = shovels.start + [OperatorAction.resumeClients.line(queues)]
    return step
  }

  private var divert: Step {
    var step = step(
      "divert", "Divert the bindings",
      "From now on, publishes and dead letters collect in the holding queues, so even a queue "
        + "that never empties can be emptied.")
    step.commands = ["move_bindings old queue incoming \(queues)"]
    step.check = ["require_unbound old queue \(queues)"]
    step.wayBack = Self.catchUp(queues) + Self.reconnect(queues)
    return step
  }

  private var empty: Step {
    var step = step(
      "empty", "Move the backlog out",
      "Shovels empty the queues. This takes as long as the backlog needs.")
    step.commands = ["move_messages old queue backlog \(queues)"]
    step.check = ["await_depth old 0 queue \(queues)"]
    step.wayBack = [
      "stop_shovels old queue backlog \(queues)", OperatorAction.resumeConsumers.line(queues),
      "move_messages old backlog queue \(queues)",
    ]
    step.movesMessages = true
    return step
  }

  private var replace: Step {
    var step = step(
      "replace", "Replace the queues",
      "A queue cannot change its type, so each is deleted and created again. Only an empty queue "
        + "without consumers and bindings is deleted.")
    step.commands = ["delete_queues old classic \(moving)", "import old \(quorumFile)"]
    step.check = ["require_type old quorum queue \(moving)"]
    step.wayBack = [
      "move_messages old queue backlog \(queues)", "delete_queues old quorum \(moving)",
      "import old \(classicFile)", "require_type old classic queue \(moving)",
    ]
    return step
  }

  private var consume: Step {
    var step = step(
      "consume", "Resume the consumers",
      "They start before the messages return, which keeps their pause and the queues short.")
    step.commands = [OperatorAction.resumeConsumers.line(queues)] + shovels.start
    step.check = ["require_type old quorum queue \(moving)"] + shovels.areStarted
    step.wayBack =
      [OperatorAction.pauseConsumers.line(queues)] + shovels.stop
      + ["require_no_consumers old \(queues)"]
    return step
  }

  private var refill: Step {
    var step = step(
      "refill", "Move the messages back",
      "The backlog returns first, and then what has arrived since, which keeps their order.")
    step.commands = ["move_messages old backlog queue \(queues)"] + Self.catchUp(queues).dropLast()
    step.check = Self.catchUp(queues).suffix(1)
    step.wayBack = ["incoming", "backlog"].map { "stop_shovels old \($0) queue \(queues)" }
    step.movesMessages = true
    return step
  }

  private var publish: Step {
    var step = step(
      "publish", "Resume the publishers that name a queue", "The backlog is now ahead of them.")
    step.commands = [OperatorAction.resumePublishers.line(queues)]
    step.check = ["require_type old quorum queue \(moving)"]
    step.wayBack = [OperatorAction.pausePublishers.line(queues)]
    return step
  }

  private var rebind: Step {
    var step = step(
      "rebind", "Restore the bindings",
      "Publishes reach the quorum queues directly again, and may overtake the last few messages "
        + "in the holding queues, which are then deleted.")
    step.commands = Self.reconnect(queues) + ["delete_holding_queues old \(queues)"]
    if replicasCanStall {
      step.commands.append("replace_stalled_replicas old")
      step.reason +=
        " If a partition has stalled a replica of any quorum queue, it is removed and added again."
    }
    step.check = ["require_tidy old \(queues)"]
    step.wayBack = [
      "stop_shovels old incoming queue \(queues)", "create_holding_queues old \(queues)",
      "move_bindings old queue incoming \(queues)",
    ]
    return step
  }

  /// Lets the queues catch up with their holding queues, which publishers keep filling.
  static func catchUp(_ queues: String) -> [String] {
    ["start_shovels old incoming queue \(queues)", "await_depth old 100 incoming \(queues)"]
  }

  /// Returns the bindings to the queues, and the last messages.
  static func reconnect(_ queues: String) -> [String] {
    ["move_bindings old incoming queue \(queues)", "move_messages old incoming queue \(queues)"]
  }
}

/// The commands that take the user's own shovels away for some steps.
struct PausedShovels {
  private(set) var stop: [String] = []
  private(set) var start: [String] = []
  private(set) var areStopped: [String] = []
  private(set) var areStarted: [String] = []
  private(set) var reason = ""

  init(_ shovels: [MigrationLink], named name: String, in procedure: inout Procedure) {
    if shovels.isEmpty { return }
    let list = procedure.list(name, shovels.words)
    stop = ["save_parameters old \(name) \(list)", "clear_parameters old \(list)"]
    start = ["restore_parameters old \(name)"]
    areStopped = ["require_no_parameters old \(list)"]
    areStarted = ["require_parameters old \(list)"]
    reason =
      " These shovels are saved and removed, because a shovel creates a missing queue as a "
      + "classic one and drops messages for one that is down: "
      + shovels.map(\.name).joined(separator: ", ") + "."
  }
}

extension MigrationTopology.Queue {
  /// The entry that creates it again, whatever the default queue type is.
  fileprivate var classicEntry: JSONValue {
    guard case .object(let arguments)? = entry["arguments"] else { return entry }
    let kept = JSONValue.object(arguments.filter { !$0.isSecret })
    return [
      "vhost": .string(vhost), "name": .string(name), "durable": true, "auto_delete": false,
      "arguments": kept.replacing("x-queue-type", with: "classic"),
    ]
  }
}
