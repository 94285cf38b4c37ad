import Environment
import Harness
import Operations
import Running
import SystemControl

/// The faults of a run, as statements of a pika script.
///
/// The script may run with another net tick time and on another machine, so it does not repeat the
/// run's times. Before each step it waits for what had happened by then, such as a detected
/// partition or a finished boot, and then for as many publishes as there had been since.
struct ScriptFaults {
  /// Packets from `from` that `to` drops.
  private struct Drop: Hashable {
    let from: String
    let to: String
  }

  /// A fault that a later step ends.
  private struct Active {
    let step: InjectedFault
    var drops: [Drop] = []
    /// Those of its nodes that are still affected.
    var nodes: [NodeID] = []
    var isDetected = false
  }

  /// Something that had happened in the run by the time `due`.
  private struct Milestone {
    let due: Duration
    let line: String
    let owner: FaultID
  }

  private static let clients = "client"

  private let plan: TestPlan
  private let rate: Double
  private var active: [Active] = []
  private var milestones: [Milestone] = []
  /// The time in the run that the statements have reached.
  private var now = Duration.zero
  private(set) var statements: [Statement] = []

  /// `rate` is the number of publishes per second. The statements end with a whole cluster, at the
  /// time of the last step.
  init(_ steps: [InjectedFault], of plan: TestPlan, rate: Double) throws(ScriptRefusal) {
    (self.plan, self.rate) = (plan, rate)
    for step in steps {
      if let event = step.nodeEvent {
        throw ScriptRefusal(
          "step \(step.id) (\(step.fault.name)) races with the event '\(event)' inside a node")
      }
      wait(until: step.began)
      let start = statements.count
      try inject(step)
      let owner = statements.dropFirst(start).first?.ingredient
      statements.insert(Statement("# \(step.instruction).", of: owner), at: start)
    }
    if !active.isEmpty {
      // A run undoes what is left a second after its last step.
      wait(until: now + .seconds(1))
      heal(nil)
      for kind in [FaultKind.resume, .revive, .start] {
        restore(plan.nodes, by: kind, finishedAt: now)
      }
    }
    for milestone in milestones { add(milestone.line, of: milestone.owner) }
  }

  /// A wait for the publishes of this time. It ends in any case, because publishers may be cut off.
  static func traffic(of time: Duration, rate: Double) -> [Statement] {
    let count = Int((rate * (time / .seconds(1))).rounded())
    if count == 0 { return [] }
    let limit = (time * 3 / 2).components.seconds + 1
    return [Statement("await_publishes(\(count), at_most=\(limit))")]
  }

  private mutating func add(_ line: String, of step: FaultID?) {
    statements.append(Statement(line, of: step.map(Ingredient.fault)))
  }

  private mutating func run(
    _ command: String, on host: some CustomStringConvertible, of step: FaultID?
  ) {
    add("on(\"\(host)\", \(Python.text(command)))", of: step)
  }

  private mutating func wait(until time: Duration) {
    // Peers notice silence after one net tick, give or take a quarter.
    let tick = plan.cluster.netTick
    for (index, fault) in active.enumerated()
    where !fault.isDetected && time - fault.step.began >= tick * 5 / 4 {
      let links = silentLinks(of: fault)
      if links.isEmpty { continue }
      active[index].isDetected = true
      let all = Self.condition(links, up: false)
      add("assert within(180, lambda: \(all), pause=2)", of: fault.step.id)
      now = max(now, fault.step.began + tick)
    }
    for milestone in milestones where milestone.due <= time {
      add(milestone.line, of: milestone.owner)
      now = max(now, milestone.due)
    }
    milestones.removeAll { $0.due <= time }
    statements += Self.traffic(of: max(.zero, time - now), rate: rate)
    now = max(now, time)
  }

  /// The links on which a running node has stopped hearing from a peer. One direction suffices.
  private func silentLinks(of fault: Active) -> [Drop] {
    let absent = active.filter { [.start, .resume].contains($0.step.fault.kind.endedBy) }
    let running = plan.nodes.filter { !absent.flatMap(\.nodes).contains($0) }.map(\.description)
    let paused = fault.step.fault.kind == .pause ? fault.nodes : []
    let links =
      fault.drops + paused.flatMap { node in running.map { Drop(from: "\(node)", to: $0) } }
    let heard = links.filter { running.contains($0.to) && $0.from != Self.clients }
    let targets = fault.step.nodes.map(\.description)
    return heard.grouped { [$0.from, $0.to].sorted() }.map { ways in
      ways.first { targets.contains($0.from) } ?? ways[0]
    }
  }
}

// MARK: - Injecting

extension ScriptFaults {
  private mutating func inject(_ step: InjectedFault) throws(ScriptRefusal) {
    let (id, nodes) = (step.id, step.nodes)
    let (names, all) = (nodes.map(\.description), plan.nodes.map(\.description))
    switch step.fault {
    case .partition(let partition) where step.fault.kind != .oneWayStream:
      let layout = PartitionLayout(nodes: plan.nodes, draws: TargetDraws(seed: plan.seed, step: id))
      let drops = layout.ways(of: partition, target: nodes).compactMap { way -> Drop? in
        guard case .node(let from) = way.from, case .node(let to) = way.to else { return nil }
        return Drop(from: "\(from)", to: "\(to)")
      }
      cut(drops, by: step)
    case .cutLink: cut(Self.links(between: names, names), by: step)
    case .cutClients: cut(Self.links(between: names, [Self.clients]), by: step)
    case .heal(let earlier): heal(earlier)
    // If the node dropped a connection first, a client that only receives would not notice.
    case .resetClients: reset(names.map { Drop(from: $0, to: Self.clients) }, by: id)
    case .resetLinks(_, let options):
      reset(Self.links(between: names, options[.peers] == .targets ? names : all), by: id)
    case .kill, .killForever: stop(step, with: "KILL")
    case .killHost:
      cut(Self.links(between: names, all + [Self.clients]), by: step)
      signal("KILL", nodes, of: id)
    case .stop, .restart:
      for node in nodes { run("rabbitmqctl shutdown", on: node, of: id) }
      active.append(Active(step: step, nodes: nodes))
      if step.fault.kind == .restart { restore(nodes, by: .start, finishedAt: step.ended) }
    case .pause: stop(step, with: "STOP")
    case .start, .resume, .revive: restore(nodes, by: step.fault.kind, finishedAt: step.ended)
    case .atCall: arm(step)
    default: try operate(step)
    }
  }

  /// The node acts by itself at the call, which may take longer to come than in the run.
  private mutating func arm(_ step: InjectedFault) {
    guard var trap = CallTrap(step.fault, step: step.id) else { return }
    trap.timeout = max(trap.timeout, .seconds(180))
    let arguments = "\(trap.function.term), \(trap.action.rawValue), \(trap.erlangOptions)"
    add("failpoint(\"\(step.nodes[0])\", \(Python.text(arguments)))", of: step.id)
    let line = "assert within(60, lambda: was_called(\"\(trap.label)\")), \"no such call came\""
    milestones.append(Milestone(due: step.began + step.waitForCall, line: line, owner: step.id))
    if trap.action == .kill { active.append(Active(step: step, nodes: step.nodes)) }
  }

  /// What an operator does with RabbitMQ's tools.
  private mutating func operate(_ step: InjectedFault) throws(ScriptRefusal) {
    let id = step.id
    switch step.fault {
    case .transferLeader(let kind, _) where kind.usesMajority:
      let names = plan.queues.filter { $0.kind == kind }.map(ScriptClients.name)
      for name in names { add("move_leader(\"\(name)\", \"\(step.nodes[0])\")", of: id) }
    case .addMember, .removeMember: changeMembers(step)
    case .drain, .memoryAlarm, .diskAlarm:
      for node in step.nodes { run(Self.commands(of: step.fault.kind).begin, on: node, of: id) }
      active.append(Active(step: step, nodes: step.nodes))
    case .crash(let process, _):
      let queue = plan.queues.first { $0.id == step.queue }.map(ScriptClients.name) ?? ""
      if queue.isEmpty, process.queueType != nil, process.registeredName == nil {
        throw ScriptRefusal("faults.jsonl does not say which queue step \(id) has hit")
      }
      for node in step.nodes {
        run("rabbitmqctl eval '\(Self.kill(process, of: queue)).'", on: node, of: id)
      }
    default:
      throw ScriptRefusal(
        "step \(id) is \(step.fault.name), which nft, kill and rabbitmqctl cannot do")
    }
    now = max(now, step.ended)
  }

  private static func commands(of kind: FaultKind) -> (begin: String, end: String) {
    switch kind {
    case .memoryAlarm:
      ("rabbitmqctl set_vm_memory_high_watermark 0", "rabbitmqctl set_vm_memory_high_watermark 0.6")
    case .diskAlarm:
      ("rabbitmqctl set_disk_free_limit 1000000GB", "rabbitmqctl set_disk_free_limit 50MB")
    default: ("rabbitmq-upgrade drain", "rabbitmq-upgrade revive")
    }
  }

  private static func kill(_ process: ErlangProcess, of queue: String) -> String {
    switch process {
    case .leader, .member: "exit(whereis(list_to_atom(\"%2F_\(queue)\")), kill)"
    case .streamWriter:
      "{ok, Q} = rabbit_amqqueue:lookup({resource, <<\"/\">>, queue, <<\"\(queue)\">>}), "
        + "exit(amqqueue:get_pid(Q), kill)"
    case .channel: "[exit(Pid, kill) || Pid <- rabbit_channel:list_local()]"
    case .logWriter, .segmentWriter, .streamCoordinator:
      "exit(whereis(\(process.registeredName ?? "")), kill)"
    }
  }

  private mutating func changeMembers(_ step: InjectedFault) {
    let (isAdded, node) = (step.fault.kind == .addMember, step.nodes[0])
    let removal = active.firstIndex { $0.step.fault.kind == .removeMember && $0.nodes == [node] }
    var owner = step.id
    if !isAdded {
      active.append(Active(step: step, nodes: [node]))
    } else if let removal {
      owner = active.remove(at: removal).step.id
    }
    let absent = active.flatMap(\.nodes)
    let peer = plan.nodes.first { $0 != node && !absent.contains($0) } ?? node
    for queue in plan.queues where queue.kind.usesMajority {
      let (tool, noun) = queue.kind.isLog ? ("streams", "replica") : ("queues", "member")
      let command = "rabbitmq-\(tool) \(isAdded ? "add" : "delete")_\(noun)"
      run("\(command) \(ScriptClients.name(of: queue)) rabbit@\(node)", on: peer, of: owner)
    }
  }

  private mutating func signal(_ name: String, _ nodes: [NodeID], of step: FaultID) {
    let files = nodes.map { "\($0).pid" }.joined(separator: " ")
    run("kill -\(name) $(cat \(files))", on: nodes[0], of: step)
  }

  private mutating func stop(_ step: InjectedFault, with name: String) {
    signal(name, step.nodes, of: step.id)
    active.append(Active(step: step, nodes: step.nodes))
    // These nodes will not finish a boot.
    milestones.removeAll { milestone in step.nodes.contains { milestone.line == Self.boot(of: $0) }
    }
  }

  private static func boot(of node: NodeID) -> String {
    "assert within(180, lambda: holds(\"\(node)\", \"rabbit:is_booted()\"), pause=1)"
  }

  /// Ends the faults on these nodes that a step of this kind ends.
  private mutating func restore(_ nodes: [NodeID], by kind: FaultKind, finishedAt: Duration) {
    for (index, fault) in active.enumerated() {
      let ending = fault.step.fault.kind == .restart ? .start : fault.step.fault.kind.endedBy
      let (id, restored) = (fault.step.id, fault.nodes.filter(nodes.contains))
      guard ending == kind, !restored.isEmpty else { continue }
      active[index].nodes.removeAll(where: restored.contains)
      let names = restored.map(\.description)
      lift(fault.drops.filter { names.contains($0.from) || names.contains($0.to) }, of: index)
      if kind == .resume { signal("CONT", restored, of: id) }
      for node in restored where kind == .revive {
        run(Self.commands(of: .drain).end, on: node, of: id)
      }
      for node in restored where kind == .start {
        if fault.step.fault.kind == .killAtCall {
          run("while kill -0 $(cat \(node).pid) 2>/dev/null; do sleep 0.2; done", on: node, of: id)
        }
        run("rabbitmq-server >>log/\(node).out 2>&1 &", on: node, of: id)
        milestones.append(Milestone(due: finishedAt, line: Self.boot(of: node), owner: id))
      }
    }
    active.removeAll { $0.nodes.isEmpty && $0.drops.isEmpty }
  }
}

// MARK: - The network

extension ScriptFaults {
  private static func links(between side: [String], _ other: [String]) -> [Drop] {
    side.flatMap { one in
      other.filter { $0 != one }.flatMap { [Drop(from: one, to: $0), Drop(from: $0, to: one)] }
    }.uniqued()
  }

  private static func condition(_ links: [Drop], up isUp: Bool) -> String {
    links.map { "link(\"\($0.to)\", \"\($0.from)\", up=\(isUp ? "True" : "False"))" }
      .joined(separator: " and ")
  }

  /// Adds the peers of each host to one of the sets that run.sh has created.
  private mutating func filter(_ drops: [Drop], by set: String, of step: FaultID) {
    let peers = drops.grouped(by: \.to).map { ($0[0].to, $0.map(\.from).joined(separator: ", ")) }
    for alike in peers.grouped(by: \.1) {
      let hosts = alike.map(\.0).joined(separator: " ")
      run("nft add element ip faults \(set) { \(alike[0].1) }", on: hosts, of: step)
    }
  }

  private mutating func cut(_ drops: [Drop], by step: InjectedFault) {
    filter(drops, by: "dropped", of: step.id)
    let stopsNodes = step.fault.kind.stopsNode
    active.append(Active(step: step, drops: drops, nodes: stopsNodes ? step.nodes : []))
  }

  /// Lets these packets pass again, unless another fault drops them too.
  private mutating func lift(_ drops: [Drop], of index: Int) {
    active[index].drops.removeAll(where: drops.contains)
    let hosts = drops.map(\.to).uniqued()
    if hosts.isEmpty { return }
    run("nft flush set ip faults dropped", on: hosts.sorted().joined(separator: " "), of: nil)
    for fault in active {
      filter(fault.drops.filter { hosts.contains($0.to) }, by: "dropped", of: fault.step.id)
    }
  }

  private mutating func heal(_ step: FaultID?) {
    for (index, fault) in active.enumerated()
    where fault.step.fault.kind.endedBy == .heal && (step ?? fault.step.id) == fault.step.id {
      let links = fault.isDetected ? silentLinks(of: fault) : []
      lift(fault.drops, of: index)
      for node in fault.nodes {
        run(Self.commands(of: fault.step.fault.kind).end, on: node, of: fault.step.id)
      }
      active[index].nodes = []
      if links.isEmpty { continue }
      // The nodes may fail to reconnect, and that may be the bug.
      let all = Self.condition(links, up: true)
      let line = "within(90, lambda: \(all), pause=1)"
      milestones.append(Milestone(due: now + .seconds(2), line: line, owner: fault.step.id))
    }
    active.removeAll { $0.nodes.isEmpty && $0.drops.isEmpty }
  }

  /// A connection is reset when it next sends.
  private mutating func reset(_ links: [Drop], by step: FaultID) {
    filter(links, by: "rejected", of: step)
    let pairs = links.filter { $0.from > $0.to && $0.to != Self.clients }
    let all = Self.condition(pairs, up: false)
    if pairs.isEmpty {
      add("await_publishes(\(Int(rate) + 1), at_most=2)", of: step)
    } else {
      add("assert within(90, lambda: \(all))", of: step)
    }
    let hosts = links.map(\.to).uniqued().sorted().joined(separator: " ")
    run("nft flush set ip faults rejected", on: hosts, of: step)
  }
}
