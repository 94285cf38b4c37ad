import Environment
import Harness
import Operations

/// Before rules 6, most hazards lasted from the first fault on; instants in nanoseconds.
struct EarlierDropFaults: DropFaults {
  /// A moment at which nodes may have lost their memory.
  private struct Stop: Sendable {
    var at: Int64
    /// Empty for any node.
    var nodes: [NodeID] = []
    /// Whether nodes stop only if the partition handling says so.
    var isPartition = false
  }

  private let today = EffectDropFaults()
  private let hasEffects: Bool
  private var disturbance: BrokerDisturbance
  private var nodeDisturbance: BrokerDisturbance
  private var stops: [Stop] = []
  private var recoveredAt: Int64?

  init(_ rules: Rules) {
    hasEffects = rules.version >= .effects
    disturbance = BrokerDisturbance(rules: rules)
    nodeDisturbance = BrokerDisturbance(rules: rules, ignoresClientFaults: true)
  }

  mutating func observe(_ event: TimedEvent, quietFrom: Instant) {
    disturbance.observe(event)
    nodeDisturbance.observe(event)
    switch event.event {
    case .fault(let fault) where !hasEffects || event.at <= quietFrom:
      note(fault, at: event.at.nanoseconds)
    case .broker(let seen) where !disturbance.isOver: note(seen, at: event.at.nanoseconds)
    default: break
    }
  }

  func recovery(under effects: FaultEffects) -> Int64? {
    hasEffects ? today.recovery(under: effects) : recoveredAt
  }

  func hazards(for allowance: QueueAllowance, in scope: EffectScope, of log: DropLog, grace: Int64)
    -> DropHazards
  {
    var hazards = today.hazards(for: allowance, in: scope, of: log, grace: grace)
    let skew = hasEffects ? log.effects.only([.clockChanged]).incidents.first : nil
    hazards.clockDoubts = .anything(from: min(disturbance.from, skew?.from.nanoseconds ?? .max))
    hazards.mayExpireEarly = !disturbance.isNone || allowance.clockSkew > .zero && hasEffects
    hazards.nodeFailures = .anything(from: nodeDisturbance.from)
    hazards.splits = FaultEffects()
    if scope.type == .mirrored, stops.contains(where: \.isPartition), let last = stops.last,
      !hasEffects || !log.effects.only([.linkCut, .unrecordedCut, .leaderMoved]).incidents.isEmpty
    {
      hazards.splits = .anything(from: min(disturbance.from, .max - 1), to: last.at + grace)
    }
    if hasEffects { return hazards }
    let holders = scope.nodes
    let stops = stops.filter { stop in
      if stop.isPartition { return allowance.partitionsStopNodes }
      return holders.isEmpty || stop.nodes.isEmpty || stop.nodes.contains(where: holders.contains)
    }
    let last = stops.map { $0.at + ($0.isPartition ? allowance.detectionTime.nanoseconds : 0) }
    hazards.memoryLosses = .anything(from: disturbance.from, to: last.max() ?? .min)
    hazards.certainStops = FaultEffects(
      stops.filter { $0.nodes.contains(where: holders.contains) }
        .flatMap { FaultEffects.anything(from: $0.at, to: $0.at).incidents })
    return hazards
  }

  func handover(from source: QueueAllowance, between scopes: [EffectScope], of log: DropLog) -> (
    failures: FaultEffects, delays: FaultEffects
  ) {
    if hasEffects { return today.handover(from: source, between: scopes, of: log) }
    let settledAt = recoveredAt.map { $0 + source.detectionTime.nanoseconds } ?? .max
    return (.anything(from: nodeDisturbance.from, to: settledAt), FaultEffects())
  }

  private mutating func note(_ fault: FaultEvent, at: Int64) {
    recoveredAt = nil
    let kind = FaultKind(rawValue: fault.name)
    // Only classic and mirrored queues lose transient messages.
    if kind?.sparesClassicProcesses == true { return }
    if let kind, kind.mayStopQueues || kind.stopsNode || kind.startsNode {
      stops.append(Stop(at: at, nodes: fault.nodes))
    } else if kind?.affectsOnlyClients != true, kind?.has(.administrative) != true {
      stops.append(Stop(at: at, isPartition: true))
    }
  }

  private mutating func note(_ seen: BrokerEvent, at: Int64) {
    let nodes = seen.node.map { [$0] } ?? []
    switch seen.kind {
    case .leader: if seen.queue == nil { return }
    case .nodeDown: stops.append(Stop(at: at, nodes: nodes))
    case .nodeState:
      guard case .node(let state) = seen.evidence, state.hasProcess == false else { return }
      stops.append(Stop(at: at, nodes: nodes))
    case .partitioned: stops.append(Stop(at: at, isPartition: true))
    case .nodeUp, .healed:
      recoveredAt = at
      // Autoheal restarts nodes some time after the links are back.
      if seen.kind == .healed, stops.contains(where: \.isPartition) {
        stops.append(Stop(at: at, isPartition: true))
      }
      return
    default: return
    }
    if !disturbance.isNone { recoveredAt = nil }
  }
}
