import Harness
import Operations
import Scenarios

/// Draws single faults that apply to a cluster, from a random subset of their kinds.
struct FaultDraws {
  /// The kinds that are enabled, with their weights; empty if the cluster supports none.
  let enabled: [(FaultKind, Int)]
  private let target: GenerationTarget
  private let nodes: Int
  private let netTick: Int
  private let queueKinds: [QueueKind]
  private let restart: OperatorRestart
  /// The only node that may be cut off, if that needs an operator's restart.
  private let splitNode: NodeID

  init(for draft: ScenarioDraft, on target: GenerationTarget, _ draws: inout Draws) {
    let restart = OperatorRestart(for: draft, on: target)
    let applicable = target.faults.filter { Self.applies($0, to: draft, restart: restart) }
    let major = draws.subset(
      of: applicable.filter { Self.weight(of: $0, on: target) >= 4 }, percent: 55)
    let minor = draws.subset(
      of: applicable.filter { Self.weight(of: $0, on: target) < 4 }, percent: 25)
    enabled = (major + minor).map { ($0, Self.weight(of: $0, on: target)) }
    let anyNode = NodeID(UInt32(draws.uniform(1, draft.nodes)))
    splitNode = restart.node(after: draft.steps) ?? anyNode
    nodes = draft.nodes
    netTick = draft.netTick.inMilliseconds
    queueKinds = draft.kinds
    self.target = target
    self.restart = restart
  }

  /// Faults that cause elections and recoveries are drawn most often.
  private static func weight(of kind: FaultKind, on target: GenerationTarget) -> Int {
    switch kind {
    case .isolate, .kill: 12
    case .killHost, .powerLoss: 7
    case .pause, .slowLinks, .oneWay: 4
    case .transferLeader, .slowDisk, .setMirroring, .removeMember, .upgrade: 3
    case .diskFull, .diskError, .memoryAlarm, .diskAlarm: target.isSimulated ? 3 : 1
    case .enableFeatureFlags: 1
    default: 2
    }
  }

  private static func applies(
    _ kind: FaultKind, to draft: ScenarioDraft, restart: OperatorRestart
  ) -> Bool {
    let form = kind.form
    guard !kind.isRestoring, !kind.destroysData, !kind.staysInsideNode, !kind.has(.waitsForCall),
      form.fewestNodes <= draft.nodes, form.queues.allSatisfy({ draft.kinds.contains($0) })
    else { return false }
    switch kind {
    case .transferLeader: return draft.nodes > 1 && draft.kinds != [.plain]
    case .removeMember: return Survivability.smallestQuorumGroup(of: draft) >= 3
    case .addMember: return Survivability.smallestQuorumGroup(of: draft) < draft.nodes
    case .drain: return draft.nodes > 1
    case .bridge, .ring, .cutLink: return !restart.causes.contains(kind)
    default: return true
    }
  }

  /// An enabled kind, from `preferred` if any of those is enabled.
  func kind(preferring preferred: [FaultKind] = [], _ draws: inout Draws) -> FaultKind {
    let matching = enabled.filter { preferred.contains($0.0) }
    return draws.weighted(matching.isEmpty ? enabled : matching)
  }

  /// One node, by its role or as one of `running`.
  func node(among running: [NodeID], _ draws: inout Draws) -> FaultTarget {
    let kind = draws.pick(queueKinds)
    let named = FaultTarget.node(draws.pick(running))
    guard target.hasMilestones else { return named }
    // With many groups, every node leads some queues and follows others.
    let namedWeight = target.isSimulated ? 3 : 12
    let followerWeight = !kind.isReplicated || nodes == 1 ? 0 : 2
    let choices: [(FaultTarget, Int)] = [
      (named, namedWeight), (.leader(kind), 5), (.mirror(kind), followerWeight),
    ]
    return draws.weighted(choices)
  }

  /// A fault of this kind against `node`, or sometimes against several nodes.
  func fault(_ kind: FaultKind, on node: FaultTarget, _ draws: inout Draws) -> Fault? {
    let aim = self.aim(kind, on: node, &draws)
    return fault(kind, exactlyOn: aim, &draws)
  }

  /// A fault of this kind against `aim`, which is ignored if the kind takes no target.
  func fault(_ kind: FaultKind, exactlyOn aim: FaultTarget, _ draws: inout Draws) -> Fault? {
    let parameter = self.parameter(kind.form.parameter, &draws)
    var options = FaultOptions()
    if kind == .powerLoss {
      options = options.setting(.unsynced, to: draws.pick(UnsyncedData.allCases))
    } else if kind == .slowDisk {
      options = options.setting(.syncDelay, to: Duration.milliseconds(draws.logarithmic(10, 1_500)))
    } else if kind == .diskError {
      let choices: [[DiskOperation]] = [[.write], [.sync], [.write, .sync]]
      options = options.setting(.operations, to: draws.pick(choices))
    } else if kind == .corruptFile {
      options = options.setting(.damage, to: draws.pick(FileDamage.allCases))
    } else if kind.form.tries == [.clocks] {
      // A jump delays the expiry of messages, which must stay within the deadline of `progress`.
      options = options.setting(.offset, to: Duration.milliseconds(draws.logarithmic(500, 15_000)))
        .setting(.direction, to: draws.pick(ClockDirection.allCases))
    }
    return kind.form.fault(aim, parameter, options: options)
  }

  /// How long a fault lasts, in milliseconds: briefly, about an election timeout, or about the time
  /// in which peers detect it. A simulated alarm may block publishers until they time out.
  func duration(of fault: Fault, _ draws: inout Draws) -> Int {
    let isAlarm = fault.kind.form.tries == [.alarms]
    if isAlarm, target.isSimulated, draws.percent(40) {
      return Scenario.defaultDeadlines.confirm.inMilliseconds + draws.uniform(1_000, 3_000)
    }
    var least = target.limits.shortestFault
    if case .slowLinks(_, let conditions) = fault {
      least = 500 + 4 * conditions.delay.inMilliseconds + 2 * conditions.stallEvery.inMilliseconds
    }
    if fault.kind == .clockStrobe { least = 3_000 }
    let brief = draws.logarithmic(least, 500)
    let election = draws.uniform(500, 3_000)
    let detection = draws.uniform(netTick * 3 / 4, netTick * 3)
    let isCheap = target.isSimulated
    let choices = [(brief, isCheap ? 3 : 1), (election, 3), (detection, isCheap ? 4 : 9)]
    return max(least, draws.weighted(choices))
  }

  private func aim(_ kind: FaultKind, on node: FaultTarget, _ draws: inout Draws) -> FaultTarget {
    if restart.causes.contains(kind) { return .node(splitNode) }
    // The run picks a node that is not a member yet.
    if kind == .addMember { return .random }
    if kind.form.aim == .pair {
      let first = draws.uniform(1, nodes - 1)
      let second = draws.uniform(first + 1, nodes)
      return .list([.node(NodeID(UInt32(first))), .node(NodeID(UInt32(second)))])
    }
    if kind == .resetClients, draws.percent(30) { return .all }
    let hitsSeveral: [FaultKind] = [.isolate, .oneWay, .slowLinks, .kill, .killHost, .powerLoss]
    guard hitsSeveral.contains(kind), node != .trigger, draws.percent(nodes > 3 ? 35 : 10) else {
      return node
    }
    let leavesOthers = nodes > 3 || (nodes == 3 && kind.form.aim == .anyone)
    guard leavesOthers else { return node }
    if case .leader(let queue) = node, queue.isReplicated { return .list([node, .mirror(queue)]) }
    return .minority
  }

  private func parameter(_ kind: FaultParameter.Kind?, _ draws: inout Draws) -> FaultParameter? {
    switch kind {
    case nil, .step, .program, .function: return nil
    case .queues: return .queues(draws.pick(queueKinds.filter(\.isReplicated)))
    case .mirroring: return .mirroring(draws.mirroring(nodes: nodes))
    case .conditions: return .conditions(conditions(&draws))
    }
  }

  /// Conditions under which peers still hear each other within the net tick.
  private func conditions(_ draws: inout Draws) -> LinkConditions {
    let delay = draws.logarithmic(10, min(1_200, netTick / 4))
    var conditions = LinkConditions(delay: .milliseconds(delay))
    if draws.percent(50) { conditions.jitter = .milliseconds(delay / 2) }
    if target.hasNetem, draws.percent(40) {
      conditions.packets.lost = draws.logarithmic(10, 100)
    } else if draws.percent(20) {
      let stall = draws.logarithmic(50, min(1_000, netTick / 4))
      conditions.stallFor = .milliseconds(stall)
      conditions.stallEvery = .milliseconds(stall * 2)
    }
    return conditions
  }
}
