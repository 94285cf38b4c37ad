import AMQP
import CanonicalJSON
import Configurations
import Environment
import Harness
import Operations
import Program
import Sessions
import Workloads

/// The queues and clients of a plan, as statements of a pika script.
struct ScriptClients {
  /// A call of `start`, without its queue and node.
  private struct Call: Hashable {
    var work: String
    var options: [String]
    /// Whether only the progress of all consumers of the queue together counts.
    var sharesName = false
  }

  private struct Client {
    let call: Call
    /// What it is in a control without special behaviour; nil if it is then left out.
    let plain: Call?
    let queue: QueueID
    let node: NodeID
    var isLate = false
  }

  /// The behaviours that a script has. It leaves out or only approximates the others.
  private static let expressedBehaviours: Set<String> = [
    "unroutable-publishes", "pollers", "only-pollers", "unlimited-prefetch", "nack-requeues",
    "crashing-consumers", "consumer-priorities", "message-ttl", "max-length", "max-length-bytes",
    "reject-publish", "delivery-limit", "no-delivery-limit", "single-active-consumer",
    "queue-expiry", "single-replica", "limits-by-policy", "limits-by-operator-policy",
  ]

  private let plan: TestPlan
  private let nodes: [NodeID]
  private let defaults: QueueDefaults
  /// Whether the readers of streams resume at their offsets and fail over, as Stoat's own do.
  private let tracksOffsets: Bool
  private var clients: [Client] = []
  /// Messages per second, over all publishers.
  private(set) var rate = 0.0
  /// The longest that a healthy client goes without a confirm or a delivery.
  private(set) var longestPause = Duration.zero
  /// What the run's clients did and the script's do not.
  private(set) var omissions: [String] = []

  /// Only `nodes` get clients.
  init(_ plan: TestPlan, on nodes: [NodeID], defaults: QueueDefaults, tracksOffsets: Bool = false)
    throws(ScriptRefusal)
  {
    (self.plan, self.nodes) = (plan, nodes)
    self.defaults = defaults
    self.tracksOffsets = tracksOffsets
    guard plan.application == nil, let planned = plan.clients else {
      throw ScriptRefusal("the run's clients are your own programs or workload")
    }
    if plan.queues.contains(where: { $0.options.deadLetters != nil }) {
      throw ScriptRefusal("a script does not follow dead letters")
    }
    for client in planned where !client.consumesOnlyInDrain && client.rounds == nil {
      for churner in client.churners where nodes.contains(churner.node) { add(churner) }
      guard nodes.contains(client.description.node) else { continue }
      switch client.behaviour {
      case .publish: try addPublisher(client)
      case .consume(let consumption): addConsumer(client, consumption)
      }
    }
    let traffic = plan.allGroups.map(\.traffic)
    omissions = [
      ("changes of bindings", planned.contains { !$0.routers.isEmpty }),
      ("exchanges", plan.queues.contains { $0.options.fanOut != nil }),
      ("shared connections", planned.contains { $0.connectionOwner != nil }),
      ("bursts", traffic.contains { $0.bursts != nil }),
      ("stalls of consumers", planned.contains { $0.habits?.stall ?? .zero > .zero }),
      ("resends", traffic.contains(where: \.resendsUnconfirmed)),
      (
        tracksOffsets ? "failover of publishers" : "failover to other nodes",
        traffic.contains(where: \.failsOver)
      ),
      ("transient messages", traffic.contains(where: \.isTransient)),
      ("automatic acks", traffic.contains(where: \.acknowledgesAutomatically)),
    ].filter(\.1).map(\.0)
  }

  /// The behaviours of the plan that the script does not have, in words.
  var omittedBehaviours: [String] {
    let all = plan.queues.compactMap(\.usage).flatMap(\.behaviours)
    return all.filter { !Self.expressedBehaviours.contains($0.name) }.map(\.words).uniqued()
  }

  /// Such as `stream2`. It needs no quotes in a shell or in Erlang.
  static func name(of queue: QueuePlan) -> String {
    queue.kind.displayName + String(queue.id.rawValue + 1)
  }

  private func queue(_ id: QueueID) -> QueuePlan { plan.queues[Int(id.rawValue)] }

  private mutating func addPublisher(_ client: ClientPlan) throws(ScriptRefusal) {
    let workload = plan.group(of: client.description.queue).workload
    func setting(_ name: String) -> Int64? {
      workload.settings.entries.first { $0.name == name }?.value
    }
    guard let nanoseconds = setting("publish-interval-ns"),
      let smallest = setting("payload-min-bytes"), let largest = setting("payload-max-bytes")
    else { throw ScriptRefusal("the workload \(workload.name) has no steady publishers") }
    let interval = max(.milliseconds(2), Duration.nanoseconds(nanoseconds))
    rate += .seconds(1) / interval
    longestPause = max(longestPause, interval)
    var call = Call(
      work: "publish",
      options: ["interval=\(Python.seconds(interval))", "size=\((smallest + largest) / 2)"])
    if client.unroutableEvery > 0 {
      call.options.append("unroutable_every=\(client.unroutableEvery)")
    }
    let description = client.description
    clients.append(
      Client(call: call, plain: call, queue: description.queue, node: description.node))
  }

  private mutating func addConsumer(_ client: ClientPlan, _ consumption: Consumption) {
    let (id, node) = (client.description.queue, client.description.node)
    let hold = "hold=\(Python.seconds(consumption.hold))"
    longestPause = max(longestPause, consumption.hold)
    switch consumption.supply {
    case .get(let pause):
      let call = Call(work: "poll", options: ["pause=\(Python.seconds(pause))", hold])
      clients.append(Client(call: call, plain: call, queue: id, node: node))
    case .push(let prefetch) where tracksOffsets && queue(id).kind.isLog:
      var call = Call(work: "read_stream", options: ["prefetch=\(prefetch)"])
      if !client.failoverNodes.isEmpty { call.options.append("failover=" + Python.list(nodes)) }
      clients.append(Client(call: call, plain: call, queue: id, node: node))
    case .push(let prefetch):
      let answers = consumption.answers
      let shares = [
        ("requeues", answers.requeued + answers.rejected), ("disconnects", answers.dropped),
      ]
      var plain = Call(work: "consume", options: ["prefetch=\(prefetch)", hold])
      plain.options += shares.filter { $0.1 > 0 }.map { "\($0)=\(Double($1) / 1_000)" }
      plain.options += offset(of: queue(id))
      plain.sharesName = queue(id).deliversToOneConsumer
      var call = plain
      if let churn = client.lifecycle?.churn {
        call.work = "resubscribe"
        call.options.insert("lifetime=\(Python.seconds(churn.lifetime))", at: 0)
      }
      if let priority = client.lifecycle?.priority, priority != 0, !queue(id).kind.isLog {
        call.options.append("arguments=" + Python.dictionary(["x-priority": .int32(priority)]))
      }
      let isLate = client.lifecycle?.joinDelay ?? .zero > .zero
      clients.append(Client(call: call, plain: plain, queue: id, node: node, isLate: isLate))
    }
  }

  private mutating func add(_ churner: ChurnPlan) {
    let id = churner.template.id
    let options = [
      "interval=\(Python.seconds(churner.interval * churner.queues))",
      "arguments=" + Python.dictionary(arguments(of: queue(id))),
    ]
    longestPause = max(longestPause, churner.interval * churner.queues)
    let client = Client(
      call: Call(work: "churn", options: options), plain: nil, queue: id, node: churner.node)
    clients += Array(repeating: client, count: churner.queues)
  }

  private func offset(of queue: QueuePlan) -> [String] {
    queue.kind.isLog ? ["arguments=" + Python.dictionary(["x-stream-offset": "first"])] : []
  }

  private func arguments(of queue: QueuePlan) -> FieldTable {
    let target = queue.options.deadLetters.map { Self.name(of: self.queue($0)) }
    return QueueDeclaration(queue, deadLetters: target, defaults: defaults).arguments
  }

  /// The ingredients of the queues and clients that a control could leave out.
  var ingredients: [Ingredient] {
    (plan.queues.contains { !$0.options.arguments.isEmpty } ? [.queueArguments] : [])
      + (clients.contains { $0.call != $0.plain } ? [.clientBehaviour] : [])
  }

  /// A queue's first leader is on the node that declares it.
  var declarations: [Statement] {
    func lines(of queues: [QueuePlan], like queue: QueuePlan) -> [String] {
      let node = plan.group(of: queue.id).leader
      let table = Python.dictionary(arguments(of: queue))
      return [
        "with pika.BlockingConnection(pika.ConnectionParameters(\"\(node)\")) as connection:"
      ]
        + queues.map {
          "    connection.channel().queue_declare(\"\(Self.name(of: $0))\", durable=True, "
            + "arguments=\(table))"
        }
    }
    return plan.queues.compactMap(policy)
      + plan.queues.grouped { lines(of: [plan.queues[0]], like: $0) }.map { alike in
        var (statement, plain) = (Statement(), alike[0])
        statement.lines = lines(of: alike, like: plain)
        if plain.options.arguments.isEmpty { return statement }
        plain.options.arguments = QueueSettings()
        (statement.ingredient, statement.alternative) = (
          .queueArguments, lines(of: alike, like: plain)
        )
        return statement
      }
  }

  private func policy(of queue: QueuePlan) -> Statement? {
    let name = Self.name(of: queue)
    let policies = [
      ("set_policy", PlannedPolicy.policy(of: queue) { "rabbit@\($0)" }),
      ("set_operator_policy", queue.operatorPolicy),
    ]
    var statement = Statement()
    statement.lines = policies.filter { !$0.1.isEmpty }.map { command, keys in
      let words = "rabbitmqctl \(command) \(name) '^\(name)$' \(ShellWord.quoted(keys.json.text()))"
      return "on(\"n1\", \(Python.text(words)))"
    }
    return statement.lines.isEmpty ? nil : statement
  }

  /// Starts the clients that join at once, or the others.
  func starts(late: Bool) -> [Statement] {
    // One loop starts the clients that differ only in their queue and their node.
    let byCall = clients.filter { $0.isLate == late }.grouped { [$0.call, $0.plain] }
    return byCall.flatMap { alike in
      alike.grouped(by: \.queue).grouped { $0.map(\.node) }.map { queues in
        let (client, ids, nodes) = (alike[0], queues.map { $0[0].queue }, queues[0].map(\.node))
        var statement = Statement()
        statement.lines = loop(client.call, ids, nodes)
        if client.call != client.plain {
          statement.ingredient = .clientBehaviour
          statement.alternative = client.plain.map { loop($0, ids, nodes) } ?? []
        }
        return statement
      }
    }
  }

  /// Whether each of these queues has a consumer.
  func consume(fromAll queues: [QueuePlan]) -> Bool {
    queues.allSatisfy { queue in
      clients.contains { $0.queue == queue.id && !["publish", "churn"].contains($0.call.work) }
    }
  }

  /// Further consumers that take at once whatever the queues and their replicas still have.
  func drain(_ queues: [QueuePlan]) -> [Statement] {
    queues.grouped(by: offset).map { alike in
      let call = Call(work: "consume", options: ["prefetch=1000", "hold=0"] + offset(of: alike[0]))
      var statement = Statement()
      statement.lines = loop(call, alike.map(\.id), nodes)
      return statement
    }
  }

  private func loop(_ call: Call, _ queues: [QueueID], _ nodes: [NodeID]) -> [String] {
    let names = Python.list(queues.map { Self.name(of: queue($0)) })
    let name = call.sharesName ? ["name=f\"{queue}: the consumers\""] : []
    let arguments = ([call.work, "queue", "node"] + name + call.options).joined(separator: ", ")
    return [
      "for queue, node in itertools.product(\(names), \(Python.list(nodes))):",
      "    start(\(arguments))",
    ]
  }
}
