import Environment
import Harness
import Operations

/// The periods in which the nodes of a cluster need not agree on its bindings.
struct ClusterStability: Sendable {
  /// From a fault or a failure until one net tick after the cluster is healthy again.
  struct Disturbance: Sendable {
    var start: Instant
    var end = Instant(nanoseconds: .max)
    var maySplit = false
    var failsNodes = false
    var destroysData = false
    var losesPower = false
    var stopped: Set<NodeID> = []
  }

  enum Reach {
    case reachable, uncertain, unreachable
  }

  /// How long a healthy cluster may take to apply a change on all nodes. Khepri answers a client
  /// before its followers have applied the change.
  private static let propagation = Duration.seconds(2)
  /// Mnesia's log is buffered for two seconds, and never synced.
  private static let writeDelay = Duration.seconds(5)

  private let nodes: Int
  private let usesKhepri: Bool
  /// The embedded broker commits a binding to a Raft log before it answers, and never undoes it.
  let keepsBindings: Bool
  private var condition: ClusterCondition
  private(set) var model: any StabilityModel
  private(set) var powerLosses: [Instant] = []

  init(header: HistoryHeader, criteria: Criteria) {
    nodes = header.nodes.count
    let plan = criteria.liveness ?? LivenessPlan(assumingNodes: nodes)
    model = FaultModels(header: header, criteria: criteria).stability
    condition = ClusterCondition(plan, nodes: header.nodes)
    usesKhepri = criteria.usesKhepri(on: header.system)
    keepsBindings =
      criteria.rules.knowsEmbeddedMetadata
      && ["stoat-node", "simulated"].contains(SystemLabel(header.system).name)
  }

  var gone: [NodeID] { condition.faults.gone }

  /// Whether the faults are over and the cluster has settled.
  func hasRecovered(by now: Instant) -> Bool {
    condition.faults.lastEvent ?? .zero <= now && disturbances(in: now...now).isEmpty
  }

  /// The stability for queues of one type, after the last event.
  func concluded(for type: QueueKind) -> ClusterStability {
    var stability = self
    stability.model.conclude(for: type, gone: gone, powerLosses: powerLosses)
    return stability
  }

  mutating func observe(_ event: TimedEvent) {
    switch event.event {
    case .fault, .broker: condition.observe(event)
    case .phase: break
    default: return
    }
    if case .fault(let fault) = event.event, fault.completesPowerLoss {
      powerLosses.append(event.at)
    }
    model.observe(event, in: condition)
  }

  func disturbances(in span: ClosedRange<Instant>) -> [Disturbance] {
    model.periods.filter { $0.start <= span.upperBound && $0.end >= span.lowerBound }
  }

  /// Whether every node has applied a change that succeeded at `completed`.
  func hasSpread(_ completed: Instant, by now: Instant) -> Bool {
    let due = completed + Self.propagation
    return (disturbances(in: due...due).first?.end ?? due) < now
  }

  /// Whether Mnesia may have discarded a change. It does so on the losing side of a partition, and
  /// when all nodes stop, because it answers before it has written to disk.
  func mayUndo(_ change: ClosedRange<Instant>, by now: Instant) -> Bool {
    if usesKhepri, !condition.hasReportedPartition { return false }
    return disturbances(in: change.lowerBound...max(change.upperBound, now)).contains {
      let mayBeUnwritten = $0.losesPower || $0.start <= change.upperBound + Self.writeDelay
      return ($0.stopped.count >= nodes && mayBeUnwritten)
        || ($0.maySplit && $0.start <= change.upperBound)
    }
  }
}
