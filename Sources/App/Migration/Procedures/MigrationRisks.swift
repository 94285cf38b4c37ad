import Configurations
import Environment
import Features
import Harness

/// What a migration may lose or change although every step passes.
struct MigrationRisks {
  private(set) var sentences: [String] = []

  init(of procedure: Procedure, _ topology: MigrationTopology) {
    let durable = topology.queues.filter(procedure.route.covers)
    let isInPlace = procedure.route == .inPlace
    let restarts = isInPlace && procedure.path.count > 1
    if restarts || !isInPlace {
      add(
        "Temporary queues lose their messages, and their clients must declare them again",
        topology.queues.filter { !procedure.route.covers($0) })
      add(
        "These queues stay classic. From RabbitMQ 4 on they have no replica, and a restart of "
          + "their node loses messages that are not persistent",
        durable.filter { $0.isClassic && !$0.moves })
    }
    add(
      "The script treats every queue that matches one of these patterns as temporary. It neither "
        + "moves nor protects their messages", names: topology.ignoredPatterns)
    if !isInPlace {
      add("The messages of streams are not carried over", durable.filter { $0.type == .stream })
      sentences.append("Retained MQTT messages are not carried over.")
    }
    addLimits(of: durable)
    addRoutes(of: procedure, topology)
    add(
      "These queues keep at-most-once dead-lettering, so a dead letter can be lost while its "
        + "target elects a leader or a node restarts. The at-least-once strategy prevents that, "
        + "but then unroutable dead letters stay, and block those behind them",
      durable.filter { !$0.deadLetterTargets.isEmpty && !Self.deadLettersAtLeastOnce($0) })
    addLinks(of: topology, isInPlace: isInPlace)
    addClients(of: procedure, topology)
    sentences.append(
      "Besides the queue types, the script changes only this. Quorum queues get copies of your "
        + "policies, which spread their leaders and turn reject-publish-dlx into reject-publish. "
        + "Arguments and policy keys that the new type or version refuses are removed. Clients "
        + "may redeclare a quorum queue as a classic one; on 3.x that sets the default queue type "
        + "of a virtual host that has none. A rollback keeps those two settings. Unlike a "
        + "classic queue, a quorum queue obeys a policy's delivery-limit and dead-letter-strategy, "
        + "and may accept a few messages beyond a reject-publish limit.")
  }

  /// RabbitMQ ignores the strategy on a classic queue, and with the overflow `drop-head`.
  private static func deadLettersAtLeastOnce(_ queue: MigrationTopology.Queue) -> Bool {
    (queue.moves || !queue.isClassic)
      && queue.settings["dead-letter-strategy"] == .string("at-least-once")
      && queue.settings["overflow"] == .string("reject-publish")
  }

  private mutating func addLimits(of queues: [MigrationTopology.Queue]) {
    add(
      "Messages expire if the consumers pause for longer than the TTL, or need longer for the "
        + "backlog. The TTL of a moved message starts again, so retries come later and together",
      queues.filter { $0.settings["message-ttl"] != nil })
    add(
      "If more messages collect than the length limit allows, a step waits until consumers have "
        + "made room. For a queue without consumers, --overflow lets the limit apply instead",
      queues.filter(\.hasLengthLimit))
    add(
      "These queues can overflow if their consumers pause along with another batch, or if a client "
        + "publishes faster than usual after the pause",
      queues.filter(\.hasLengthLimit))
  }

  /// What the routes of messages lose.
  private mutating func addRoutes(of procedure: Procedure, _ topology: MigrationTopology) {
    let targets = Set(topology.queues.flatMap(\.deadLetterTargets))
    add(
      "The x-death counts of moved messages start again on RabbitMQ 4, and with them any retry "
        + "budget that a client takes from that header",
      topology.queues.filter {
        procedure.conversionRelease >= [4, 0] && targets.contains($0.label)
      })
    let hashing = Set(
      topology.exchanges.filter { ["x-consistent-hash", "x-modulus-hash"].contains($0.type) }
        .map { [$0.vhost, $0.name] })
    add(
      "A hash exchange assigns its keys anew when these queues are bound again, so messages of "
        + "one key may go to another queue, and out of order",
      names: topology.bindings.filter { hashing.contains([$0.vhost, $0.source]) }
        .map(\.destination).uniqued())
    let names = topology.exchanges.map(\.name) + topology.queues.map(\.name)
    add(
      "These names begin like those of the holding queues. The script treats them as yours, but "
        + "a filter of your own for \"\(Procedure.prefix)\" would match both",
      names: names.filter { $0.hasBytePrefix(Procedure.prefix) })
    sentences.append("A binding that a client removes during the move may come back.")
    switch procedure.route {
    case .inPlace:
      sentences.append(
        "A client that binds its queue during the move gets the messages of about the next tenth "
          + "of a second twice.")
    case .blueGreen:
      sentences.append(
        "A queue or binding that a consumer adds in the new cluster, even a temporary one, gets "
          + "no messages until the publishers have moved. Until then, replies to callers in the "
          + "old cluster are lost, so move RPC clients together with the consumers.")
    }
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
    let copied = ["users", "queues", "virtual-hosts", "bindings"] + links.map(\.kind.rawValue)
    add(
      "The new cluster lacks these, or has them in another form",
      names: topology.proposal.differences.filter { !copied.contains($0.kind) }.map {
        "\($0.kind) \($0.name)"
      })
  }

  private mutating func addClients(of procedure: Procedure, _ topology: MigrationTopology) {
    sentences.append(
      "Some messages may be delivered twice or out of order. A moved message keeps its exchange, "
        + "routing key and AMQP 0-9-1 properties. Its expiration and its delivery count start "
        + "again, and its dead letter is no longer routed by its BCC keys.")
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
