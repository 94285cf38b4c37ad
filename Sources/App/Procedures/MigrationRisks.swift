import Configurations
import Environment
import Features
import Harness

/// What a migration may lose or change although every step passes.
struct MigrationRisks {
  private(set) var sentences: [String] = []

  init(of procedure: Procedure, _ topology: MigrationTopology) {
    let durable = topology.queues.filter { !$0.isTemporary }
    let isInPlace = procedure.route == .inPlace
    let restarts = isInPlace && procedure.path.count > 1
    if restarts || !isInPlace {
      add(
        "Temporary queues lose their messages, and their clients must declare them again",
        topology.queues.filter(\.isTemporary))
      add(
        "These queues stay classic. From RabbitMQ 4 on they have no replica, and a restart of "
          + "their node loses messages that are not persistent",
        durable.filter { $0.isClassic && !$0.moves })
    }
    if !isInPlace {
      add("The messages of streams are not carried over", durable.filter { $0.type == .stream })
    }
    addLimits(of: durable)
    if restarts {
      add(
        "Messages that these queues dead-letter while a node restarts may be lost. To prevent "
          + "that, a queue must be a quorum queue with dead-letter-strategy at-least-once, which "
          + "Stoat sets only if a length limit has overflow reject-publish",
        durable.filter {
          !$0.deadLetterTargets.isEmpty && !$0.getsSafeDeadLetters
            && $0.settings["dead-letter-strategy"] != .string("at-least-once")
        })
    }
    add(
      "These queues get at-least-once dead-lettering, so they keep a dead letter that no queue "
        + "takes instead of dropping it", durable.filter(\.getsSafeDeadLetters))
    addLinks(of: topology, isInPlace: isInPlace)
    addClients(of: procedure, topology)
  }

  private mutating func addLimits(of queues: [MigrationTopology.Queue]) {
    add(
      "The TTL of a message starts again when a shovel moves it, so retries come later",
      queues.filter(\.isRetryQueue))
    add(
      "Messages expire if the consumers pause for longer than the TTL",
      queues.filter { $0.settings["message-ttl"] != nil && !$0.isRetryQueue })
    add(
      "The oldest messages are dropped if the pause fills the queue to its length limit",
      queues.filter(\.dropsAtLimit))
    add(
      "A step waits until the consumers have made room, if the queue is at its length limit",
      queues.filter { $0.hasLengthLimit && !$0.dropsAtLimit })
    add(
      "The queue expires with its messages if it is unused for its expiry time, so do not wait "
        + "that long between steps",
      queues.filter { $0.settings["expires"] != nil })
  }

  private mutating func addLinks(of topology: MigrationTopology, isInPlace: Bool) {
    let links = topology.links
    add(
      "These shovels do not wait for confirms, and lose messages when they stop",
      names: links.filter { $0.kind == .shovel && $0.ackMode != "on-confirm" }.map(\.name))
    add(
      "These shovels read from an exchange, and miss what is published while they are stopped",
      names: links.filter { $0.source?.exchange != nil && $0.source?.queue == nil }.map(\.name))
    add(
      "A URI of these shovels names a host, which Stoat takes to be this cluster because the "
        + "export has its queue. Check that before you begin",
      names: links.filter(\.namesOwnHost).map(\.name))
    add(
      "Messages that an exchange of a plugin holds, such as delayed ones, are not moved",
      names: topology.exchanges.filter(\.isOfPlugin).map(\.name))
    guard !isInPlace else { return }
    add(
      "What these upstreams still hold for the old cluster is not delivered to the new one",
      names: links.filter { $0.kind == .upstream }.map(\.name))
    let copied = ["users", "queues", "virtual-hosts"] + links.map(\.kind.rawValue)
    add(
      "The new cluster lacks these, or has them in another form",
      names: topology.proposal.differences.filter { !copied.contains($0.kind) }.map {
        "\($0.kind) \($0.name)"
      })
  }

  private mutating func addClients(of procedure: Procedure, _ topology: MigrationTopology) {
    sentences.append(
      "Some messages may be delivered twice or out of order. One that a shovel has moved starts "
        + "any TTL of its own again. It keeps its routing key, but names an exchange "
        + "that begins with \"\(Procedure.prefix)\"."
    )
    if !procedure.conversionRelease.has(.relaxedRedeclaration) {
      sentences.append(
        "On RabbitMQ \(procedure.conversionRelease), a client that declares a moved queue must "
          + "pass x-queue-type: quorum, or it gets error 406.")
    } else if procedure.route == .inPlace, !procedure.path[0].has(.relaxedRedeclaration) {
      sentences.append(
        "Add these settings to rabbitmq.conf when a node is upgraded to "
          + "\(procedure.conversionRelease): \(topology.proposal.settings.joined(separator: "; "))."
      )
    }
    if let limit = topology.target.defaultDeliveryLimit {
      sentences.append(
        "On RabbitMQ \(topology.target), a quorum queue drops or dead-letters a message after "
          + "\(limit) redeliveries, unless you set delivery-limit.")
    }
  }

  private mutating func add(_ text: String, _ queues: [MigrationTopology.Queue]) {
    add(text, names: queues.map(\.label))
  }

  private mutating func add(_ text: String, names: [String]) {
    if names.isEmpty { return }
    sentences.append("\(text): \(names.abridged).")
  }
}

extension [String] {
  /// The first few names with commas, and the number of the others.
  package var abridged: String {
    let shown = 12
    return prefix(shown).joined(separator: ", ")
      + (count > shown ? " and \(count - shown) more" : "")
  }
}
