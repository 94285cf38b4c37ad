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
  /// The list of all queues of the batch, including those that are not replaced.
  let queues: String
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
    step.before = ["require_headroom all \(queues)"]
    step.commands = ["create_holding_queues \(queues)"]
    step.wayBack = ["release_queues \(queues)"]
    return step
  }

  private var pause: Step {
    var step = step(
      "pause", "Pause consumers, and publishers that name a queue",
      "Publishers that use an exchange go on. Those that send to a queue by name, through the "
        + "default exchange, must pause: RabbitMQ confirms and drops their messages while the "
        + "queue is deleted. A queue with a length limit is emptied as soon as its consumers "
        + "stop, so that it cannot overflow." + shovels.reason)
    step.before = [
      "require_unchanged", "require_headroom all \(queues)", "require_safe_pause \(queues)",
    ]
    step.commands =
      ["guard_limits \(queues)", OperatorAction.pauseClients.line(queues)] + shovels.stop
    step.check = ["await_pause old \(queues)"]
    step.wayBack =
      shovels.start + [OperatorAction.resumeClients.line(queues), "restore_queues \(queues)"]
    return step
  }

  private var divert: Step {
    var step = step(
      "divert", "Divert the bindings",
      "From now on, publishes and dead letters collect in the holding queues, so even a queue "
        + "that never empties can be emptied. A binding that a client adds is diverted too. The "
        + "rollback of the pause restores the bindings.")
    step.commands = ["divert_bindings \(queues)"]
    step.restart = pause.id
    return step
  }

  private var empty: Step {
    var step = step(
      "empty", "Move the backlog out",
      "A message leaves its queue only after the holding queue has confirmed it, and both are "
        + "counted before and after. This takes as long as the backlog needs.")
    step.commands = ["empty_queues \(queues)"]
    step.wayBack =
      ["stop_transfers old \(queues)", OperatorAction.resumeConsumers.line(queues)] + shovels.start
      + ["refill_queues \(queues)"]
    step.restart = pause.id
    step.movesMessages = true
    return step
  }

  private var replace: Step {
    var step = step(
      "replace", "Replace the queues",
      "A queue cannot change its type, so each is deleted and created again. Stray messages are "
        + "moved first, and nothing is deleted until all queues are empty and unused.")
    step.before = ["verify_queues old"]
    step.commands = ["replace_queues \(quorumFile) \(queues)"]
    step.wayBack = ["replace_queues \(classicFile) \(queues)"]
    return step
  }

  private var consume: Step {
    var step = step(
      "consume", "Resume the consumers",
      "They start before the messages return, which keeps their pause and the queues short.")
    step.commands = [OperatorAction.resumeConsumers.line(queues)] + shovels.start
    step.wayBack = [OperatorAction.pauseConsumers.line(queues)] + shovels.stop
    return step
  }

  private var refill: Step {
    var step = step(
      "refill", "Move the messages back",
      "The backlog returns first, and then what has arrived since, which keeps their order. A "
        + "queue with a length limit gets only as many as it has room for.")
    step.commands = ["refill_queues \(queues)"]
    step.wayBack = ["stop_transfers old \(queues)"]
    step.movesMessages = true
    return step
  }

  private var publish: Step {
    var step = step(
      "publish", "Resume the publishers that name a queue", "The backlog is now ahead of them.")
    step.commands = [OperatorAction.resumePublishers.line(queues)]
    step.wayBack = [OperatorAction.pausePublishers.line(queues)]
    return step
  }

  private var rebind: Step {
    var step = step(
      "rebind", "Restore the bindings",
      "Publishes reach the quorum queues directly again, and may overtake the last few messages "
        + "in the holding queues, which are then deleted.")
    step.commands = ["release_queues \(queues)"]
    if replicasCanStall {
      step.commands.append("replace_stalled_replicas")
      step.reason +=
        " If a partition has stalled a replica of any quorum queue, it is removed and added again."
    }
    step.wayBack = ["require_headroom all", "create_holding_queues", "divert_bindings"].map {
      "\($0) \(queues)"
    }
    return step
  }
}

/// The commands that take the user's own shovels away for some steps.
struct PausedShovels {
  private(set) var stop: [String] = []
  private(set) var start: [String] = []
  private(set) var reason = ""

  init(_ shovels: [MigrationLink], named name: String, in procedure: inout Procedure) {
    if shovels.isEmpty { return }
    stop = ["clear_parameters \(name) \(procedure.list(name, shovels.words))"]
    start = ["restore_parameters \(name)"]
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
