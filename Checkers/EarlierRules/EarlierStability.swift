import Environment
import Harness
import Operations

/// Before rules 4, any fault disturbed the whole cluster until it was seen to be healthy.
struct EarlierStability: StabilityModel {
  typealias Disturbance = ClusterStability.Disturbance

  /// How long a poll may take to notice a failure that no fault caused.
  private static let detection = Duration.seconds(5)

  private(set) var periods: [Disturbance] = []
  private(set) var interruptions = NodeInterruptions()
  private let netTick: Duration
  private let partitionsStopNodes: Bool
  private var isDisturbed = false
  /// By then the run has undone some faults without an event.
  private var isDraining = false

  init(_ cluster: ClusterPlan) {
    netTick = cluster.netTick
    partitionsStopNodes = cluster.partitionHandling != .ignore
  }

  mutating func observe(_ event: TimedEvent, in condition: ClusterCondition) {
    switch event.event {
    case .fault(let fault):
      let kind = FaultKind(rawValue: fault.name)
      var period = reopen(at: event.at)
      if kind?.maySplitCluster != false { period.maySplit = true }
      if kind?.disturbsClassicQueues != false { period.failsNodes = true }
      if kind?.destroysData == true { period.destroysData = true }
      if kind == .powerLoss { period.losesPower = true }
      if fault.mayInterruptNodes {
        interruptions.add(
          fault.nodes, from: event.at, maySplit: kind?.maySplitCluster != false,
          isSilent: kind?.has(.resemblesPartition) == true)
      }
      if kind?.stopsNode == true { period.stopped.formUnion(fault.nodes) }
      periods.append(period)
    case .broker(let broker):
      guard broker.kind == .partitioned || (condition.isPolled && !condition.isWhole) else { break }
      let start = event.at + (.zero - Self.detection)
      var period = reopen(at: start)
      period.failsNodes = true
      let down = broker.kind == .nodeDown ? broker.node.map { [$0] } : nil
      interruptions.add(
        down ?? [], from: start, maySplit: broker.kind == .partitioned, isSilent: false)
      if broker.kind == .partitioned { period.maySplit = true }
      periods.append(period)
    case .phase(.drain): isDraining = true
    default: return
    }
    let hasFault = isDraining ? condition.faults.outlastsRun : condition.faults.isActive
    guard isDisturbed, condition.isWhole, !hasFault else { return }
    isDisturbed = false
    periods[periods.count - 1].end = event.at + netTick
    interruptions.end(healthyAt: event.at, netTick: netTick)
  }

  /// Takes out the period that lasts until `start`, or makes one.
  private mutating func reopen(at start: Instant) -> Disturbance {
    isDisturbed = true
    guard let last = periods.last, last.end >= start else { return Disturbance(start: start) }
    var period = periods.removeLast()
    period.end = Instant(nanoseconds: .max)
    return period
  }

  func conclude(for type: QueueKind, gone: [NodeID], powerLosses: [Instant]) {}

  func reach(of home: NodeID?, from node: NodeID, in span: ClosedRange<Instant>)
    -> ClusterStability.Reach
  {
    let isInterrupted = interruptions.during(span).contains { period in
      guard let home else { return true }
      if period.maySplit, home != node || partitionsStopNodes { return true }
      return period.affected.contains(home) || period.affected.contains(node)
    }
    return isInterrupted ? .unreachable : .reachable
  }

  func survival(ofTransientOn home: NodeID, in span: ClosedRange<Instant>) -> ClusterStability.Reach
  {
    interruptions.during(span).isEmpty ? .reachable : .unreachable
  }
}
