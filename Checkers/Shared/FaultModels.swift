import Environment
import Harness
import Operations

/// Says what the faults of a history did. Today's is `FaultEffectTracker`.
protocol EffectModel: Sendable {
  /// Returns whether the event can have changed the effects.
  mutating func observe(_ event: TimedEvent) -> Bool
  var effects: FaultEffects { get }
  func scope(of queue: QueueDescription, from peers: [NodeID]?) -> EffectScope
}

extension FaultEffectTracker: EffectModel {}

/// Feeds a model the events of the cluster, and those of clients up to the first publish.
struct FaultView: Sendable {
  private(set) var model: any EffectModel
  private var hasPublish = false

  init(_ model: any EffectModel) { self.model = model }

  var effects: FaultEffects { model.effects }

  @discardableResult
  @inline(__always)
  mutating func observe(_ event: TimedEvent) -> Bool {
    switch event.event {
    case .fault, .broker, .phase: break
    case _ where hasPublish: return false
    case .invoked(let invocation): if case .publish = invocation.action { hasPublish = true }
    default: break
    }
    return model.observe(event)
  }
}

/// The models of faults that the checkers ask. Today they all derive from `FaultEffects`.
struct FaultModels {
  var confirms: FaultView
  var singleActive: FaultView
  var streamWriters: FaultView
  var promotions: FaultView
  var possibleDrops: FaultView
  var drops: any DropFaults = EffectDropFaults()

  var metadata: any MetadataHazards
  var stability: any StabilityModel

  init(header: HistoryHeader, criteria: Criteria) {
    let tracker = FaultEffectTracker(header: header, plan: criteria.liveness)
    let view = FaultView(tracker)
    (confirms, singleActive, streamWriters) = (view, view, view)
    (promotions, possibleDrops) = (view, view)
    metadata = EffectMetadataHazards(tracker)
    stability = EffectStability(tracker, netTick: criteria.cluster(of: header).netTick)
    applyEarlierRules(header: header, criteria: criteria)
  }
}

extension Criteria {
  /// The planned cluster, or one with RabbitMQ's defaults.
  func cluster(of header: HistoryHeader) -> ClusterPlan {
    (liveness ?? LivenessPlan(assumingNodes: header.nodes.count)).cluster
  }
}
