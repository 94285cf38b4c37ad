import Harness
import Operations
import Scenarios

/// Draws fault episodes from a random subset of patterns, faults and triggers.
///
/// The patterns are a single fault; an escalation from slowness, partition or pause to a crash;
/// flapping; a cascade at the elections, snapshots or boots that follow a fault; a succession of
/// faults on each new leader; an ambush at one such event; and an outage of all nodes. A fault is
/// brief, or lasts about an election timeout or a net tick.
struct EpisodeGenerator {
  private enum Pattern {
    /// One fault and its end.
    case single
    /// A node is impaired and then crashes, so that it dies with state that its peers lack.
    case escalation
    /// One kind of fault, several times in quick succession.
    case flapping
    /// A fault, and then further ones at the events that each causes.
    case cascade
    /// A fault on the leader, and then on each node that wins an election.
    case succession
    /// One fault at an event, whatever causes that.
    case ambush
    /// All nodes go down at once.
    case outage
    /// Crashes inside an operation of several steps, or just after it.
    case interruption
  }

  private static let crashes = FaultKind.allCases.filter(\.isCrash)
  private static let impairments: [FaultKind] = [.slowLinks, .isolate, .oneWay, .slowDisk, .pause]
  private static let removals: [FaultKind] = [.isolate, .oneWay, .pause] + crashes

  private let target: GenerationTarget
  private let nodes: [NodeID]
  private let netTick: Int
  private let faults: FaultDraws
  private let patterns: [(Pattern, Int)]
  private let occasions: [(Occasion, Int)]
  private let operations: [BrokerOperation]
  /// The earliest start of an episode.
  private let warmUp: Int
  /// The latest start of an episode. A short one makes episodes overlap.
  private let horizon: Int
  private var draws: Draws
  /// The episode that is being drawn.
  private var episode = FaultEpisode()
  /// The nodes that other episodes leave running at its start.
  private var running: [NodeID] = []

  init(for draft: ScenarioDraft, on target: GenerationTarget, seed: UInt64) {
    var draws = Draws(seed: seed, stream: .faults)
    faults = FaultDraws(for: draft, on: target, &draws)
    let known = target.hasMilestones ? Self.occasions(for: draft.kinds, &draws) : []
    occasions = draws.subset(of: known, percent: 60)
    var possible: [(Pattern, Int)] = [(.escalation, 3), (.flapping, 2), (.outage, 1)]
    if target.hasMilestones { possible += [(.cascade, 3), (.ambush, 2)] }
    if target.hasMilestones, draft.kinds.contains(.quorum), draft.nodes > 1 {
      possible.append((.succession, target.isSimulated ? 4 : 1))
    }
    operations = BrokerOperation.allCases.filter { Self.canHappen($0, in: draft, on: target) }
    if !operations.isEmpty { possible.append((.interruption, 3)) }
    let single: (Pattern, Int) = (.single, target.isSimulated ? 2 : 6)
    patterns = [single] + draws.subset(of: possible, percent: 60)
    let length = target.limits.scheduleLength(netTick: draft.netTick)
    horizon =
      target.isSimulated
      ? draws.logarithmic(length / 8, length / 2) : max(length * 2 / 3, length - 12_000)
    nodes = (1...draft.nodes).map { NodeID(UInt32($0)) }
    netTick = draft.netTick.inMilliseconds
    warmUp = draft.simulator?.warmUp.inMilliseconds ?? 0
    self.target = target
    self.draws = draws
  }

  private static func occasions(for kinds: [QueueKind], _ draws: inout Draws) -> [(Occasion, Int)] {
    var known: [(Occasion, Int)] = [(.milestone(.boot), 2)]
    for kind in kinds {
      known.append((.unconfirmed(kind, count: draws.logarithmic(1, 8)), 2))
      if kind.isReplicated { known.append((.leaderChange(kind), 2)) }
    }
    if kinds.contains(.mirrored) { known.append((.unsynchronised(.mirrored), 2)) }
    guard kinds.contains(.quorum) else { return known }
    known += [(.milestone(.electionStarted), 5), (.milestone(.electionWon), 3)]
    known += [(.milestone(.snapshotTaken), 2), (.milestone(.snapshotInstalled), 2)]
    return known
  }

  private static func canHappen(
    _ operation: BrokerOperation, in draft: ScenarioDraft, on target: GenerationTarget
  ) -> Bool {
    guard target.hasMilestones, draft.nodes > 1,
      operation.queueType.map(draft.kinds.contains) != false
    else { return false }
    return switch operation {
    case .mirrorSync, .snapshotTransfer: true
    case .membershipChange:
      target.faults.contains(.removeMember) && Survivability.smallestQuorumGroup(of: draft) >= 3
    case .deadLetter:
      draft.groups.contains {
        target.shape(of: $0, nodes: draft.nodes)?.queues.contains { $0.options.deadLetters != nil }
          == true
      }
    }
  }

  /// A start time for an episode, after the clients have built up some state.
  mutating func startTime() -> Int {
    max(warmUp, draws.uniform(target.isSimulated ? 300 : 3_000, horizon))
  }

  /// An episode to add to `others`; it has no steps if no fault applies.
  mutating func next(beside others: [FaultEpisode]) -> FaultEpisode {
    episode = FaultEpisode()
    guard !faults.enabled.isEmpty else { return episode }
    let start = startTime()
    let bootTime = target.limits.bootTime
    running = nodes.filter { node in
      !others.contains { $0.stops(node, at: start, bootTime: bootTime) }
    }
    if running.isEmpty { running = nodes }
    switch draws.weighted(patterns) {
    case .single: inject(faults.kind(&draws), .at(start))
    case .escalation: escalate(from: start)
    case .flapping: flap(from: start)
    case .cascade: cascade(from: start)
    case .succession: depose(from: start)
    case .ambush: ambush(armedFrom: .time(.milliseconds(start)), until: start + netTick + 3_000)
    case .outage: stopAll(at: start)
    case .interruption: interrupt(draws.pick(operations), from: start)
    }
    return episode
  }

  /// An episode that destroys the data of `victim`; it has no steps if no such fault is allowed.
  mutating func destruction(of victim: NodeID) -> FaultEpisode {
    episode = FaultEpisode()
    let allowed = target.faults
    let kinds = FaultKind.allCases.filter { $0.destroysData && allowed.contains($0) }
    guard !kinds.isEmpty else { return episode }
    let kind = draws.pick(kinds)
    guard let fault = faults.fault(kind, exactlyOn: .node(victim), &draws) else { return episode }
    var start = startTime()
    if Survivability.needsQuietCluster(kind, on: target) {
      let length = target.limits.scheduleLength(netTick: .milliseconds(netTick))
      start = length * (target.isSimulated ? 3 : 5) / 6
    }
    let timing = StepTiming.at(start)
    let step = episode.add(fault, timing)
    episode.end(step, timing.later(by: draws.logarithmic(500, 3_000)))
    return episode
  }

  /// Adds a fault and its end, and returns the fault's step and duration.
  @discardableResult
  private mutating func inject(
    _ kind: FaultKind, _ timing: StepTiming, on node: FaultTarget? = nil
  ) -> (step: FaultID, duration: Int)? {
    let drawn = faults.node(among: running, &draws)
    guard let fault = faults.fault(kind, on: node ?? drawn, &draws) else { return nil }
    let duration = faults.duration(of: fault, &draws)
    let step = episode.add(fault, timing)
    episode.end(step, timing.later(by: duration))
    return (step, duration)
  }

  private mutating func escalate(from start: Int) {
    let first = faults.kind(preferring: Self.impairments, &draws)
    let second = faults.kind(preferring: Self.crashes, &draws)
    guard let impaired = inject(first, .at(start)), Self.impairments.contains(first),
      Self.crashes.contains(second),
      let crash = faults.fault(second, exactlyOn: .sameAs(impaired.step), &draws)
    else { return }
    let timing = StepTiming.at(start + draws.uniform(impaired.duration / 4, impaired.duration))
    let step = episode.add(crash, timing)
    episode.end(step, timing.later(by: faults.duration(of: crash, &draws)))
  }

  private mutating func flap(from start: Int) {
    let kind = faults.kind(&draws)
    let same: FaultTarget? = draws.percent(60) ? faults.node(among: running, &draws) : nil
    let repeats = draws.uniform(2, target.isSimulated ? 5 : 3)
    var time = start
    for _ in 0..<repeats {
      guard let injected = inject(kind, .at(time), on: same) else { return }
      time += injected.duration + draws.logarithmic(target.limits.shortestFault * 2, 3_000)
    }
  }

  private mutating func cascade(from start: Int) {
    let kind = faults.kind(preferring: Self.removals, &draws)
    guard let first = inject(kind, .at(start)) else { return }
    let rounds = draws.uniform(1, target.isSimulated ? 3 : 1)
    let bound = start + first.duration + netTick + 1_000 * rounds
    var previous = first.step
    for _ in 0..<rounds {
      guard let step = ambush(armedFrom: .step(previous), until: bound) else { return }
      previous = step
    }
  }

  @discardableResult
  private mutating func ambush(armedFrom: TriggerStart, until bound: Int) -> FaultID? {
    var occasion = draws.weighted(occasions)
    var start: TriggerStart? = armedFrom
    if case .step(let step) = armedFrom, draws.percent(15) {
      occasion = .proved(step)
      start = nil
    }
    let timing = self.timing(on: occasion, armedFrom: start, bound: bound)
    var node: FaultTarget?
    if case .milestone = occasion, draws.percent(60) { node = .trigger }
    let preferred = draws.percent(70) ? Self.removals : []
    return inject(faults.kind(preferring: preferred, &draws), timing, on: node)?.step
  }

  /// Each leader is removed soon after its election, when its log differs most from the others.
  /// Its predecessor returns at about that time, so that a majority can elect the next.
  private mutating func depose(from start: Int) {
    let rounds = draws.uniform(1, target.isSimulated ? 5 : 2)
    let bound = start + netTick + 2_000 * rounds
    var timing = StepTiming.at(start)
    var node = FaultTarget.leader(.quorum)
    for _ in 0..<rounds {
      let kind = faults.kind(preferring: Self.removals, &draws)
      guard let fault = faults.fault(kind, on: node, &draws) else { return }
      let step = episode.add(fault, timing)
      let next = self.timing(on: .milestone(.electionWon), armedFrom: .step(step), bound: bound)
      // An operator's restart must find every fault ended, even if no election has happened.
      if target.usesMnesia || draws.percent(25) {
        episode.end(step, timing.later(by: faults.duration(of: fault, &draws)))
      } else {
        episode.end(step, next.later(by: draws.logarithmic(1, 500)))
      }
      timing = next
      node = .trigger
    }
    inject(faults.kind(preferring: Self.removals, &draws), timing, on: node)
  }

  /// Provokes the operation, crashes its sender or its receiver, and then perhaps the other, so
  /// that what the first one recovers has to serve.
  private mutating func interrupt(_ operation: BrokerOperation, from start: Int) {
    let crashes = Self.crashes.filter(target.faults.contains)
    guard !crashes.isEmpty else { return }
    let receiver = FaultTarget.node(draws.pick(running))
    var armed = start
    var bound = start + target.limits.bootTime + 4_000
    if operation != .deadLetter {
      // A node that has missed messages needs a snapshot or a synchronisation.
      let absence = draws.uniform(1_000, 6_000)
      let step = episode.add(
        operation == .membershipChange ? .removeMember(receiver) : .kill(receiver), .at(start))
      episode.end(step, .at(start + absence))
      if draws.percent(50) { armed += absence }
      bound += absence
    }
    if operation == .mirrorSync { episode.add(.synchronise, .at(bound - 1_500)) }
    var timing = self.timing(
      on: .operation(operation), armedFrom: .time(.milliseconds(armed)), bound: bound)
    let victims = draws.percent(50) ? [.trigger, receiver] : [receiver, .trigger]
    for victim in victims.prefix(draws.uniform(1, 2)) {
      guard let crash = faults.fault(draws.pick(crashes), exactlyOn: victim, &draws) else { return }
      let step = episode.add(crash, timing)
      episode.end(step, timing.later(by: draws.logarithmic(target.limits.shortestFault, 2_000)))
      timing = timing.later(by: draws.logarithmic(1, 3_000))
    }
  }

  private mutating func stopAll(at start: Int) {
    let allowed = target.faults
    let weights: [(FaultKind, Int)] = [(.powerLoss, 6), (.kill, 2), (.killHost, 1), (.stop, 1)]
    let choices = weights.filter { allowed.contains($0.0) }
    guard !choices.isEmpty else { return }
    let kind = draws.weighted(choices)
    guard let fault = faults.fault(kind, exactlyOn: .all, &draws) else { return }
    let step = episode.add(fault, .at(start))
    var time = start + draws.logarithmic(target.limits.shortestFault, 2_000)
    // A bare majority has to recover alone. Mnesia would wait for the last node that stopped.
    if !target.usesMnesia, nodes.count > 2, draws.percent(50) {
      var majority = nodes
      while (majority.count - 1) * 2 > nodes.count {
        majority.remove(at: draws.uniform(0, majority.count - 1))
      }
      episode.add(.start(.list(majority.map { FaultTarget.node($0) })), .at(time))
      time += draws.uniform(1_000, 4_000)
    }
    episode.end(step, .at(time))
  }

  /// Delays range from none, over a network round trip, to a heartbeat.
  private mutating func timing(
    on occasion: Occasion, armedFrom: TriggerStart?, bound: Int
  ) -> StepTiming {
    let delay = draws.percent(25) ? 0 : draws.logarithmic(1, target.isSimulated ? 255 : 2_000)
    return StepTiming(
      trigger: .on(occasion, delay: .milliseconds(delay), bound: .milliseconds(bound)),
      armedFrom: armedFrom)
  }
}
