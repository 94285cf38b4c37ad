public import Harness
public import Operations

/// The nodes that a fault targets.
public typealias FaultTarget = FaultTargetOf<QueueKind>
/// The links that a partition cuts.
public typealias Partition = PartitionOf<QueueKind>
/// An event for which a step can wait.
public typealias Occasion = OccasionOf<QueueKind>
/// When a step begins.
public typealias Trigger = TriggerOf<QueueKind>

extension FaultStep {
  /// When it begins.
  public var trigger: Trigger {
    get { plannedTrigger.map(QueueKind.init) }
    set { plannedTrigger = newValue.map(\.planned) }
  }
}

extension TargetDraws {
  /// The nodes of a target; nil for a list, and if they depend on the state of the cluster.
  public func resolve(_ target: FaultTarget, among nodes: [NodeID]) -> [NodeID]? {
    resolve(target.map(\.planned), among: nodes)
  }
}

extension FaultTargetOf {
  func map<Other>(_ convert: (QueueKind) -> Other) -> FaultTargetOf<Other> {
    switch self {
    case .node(let node): .node(node)
    case .leader(let kind): .leader(convert(kind))
    case .mirror(let kind): .mirror(convert(kind))
    case .oldestMirror(let kind): .oldestMirror(convert(kind))
    case .random: .random
    case .minority: .minority
    case .half: .half
    case .all: .all
    case .sameAs(let step): .sameAs(step)
    case .trigger: .trigger
    case .list(let targets): .list(targets.map { $0.map(convert) })
    }
  }
}

extension PartitionOf {
  func map<Other>(_ convert: (QueueKind) -> Other) -> PartitionOf<Other> {
    switch self {
    case .isolate(let target): .isolate(target.map(convert))
    case .bridge(let target): .bridge(target.map(convert))
    case .ring: .ring
    case .oneWay(let target, let onlyStream): .oneWay(target.map(convert), onlyStream: onlyStream)
    }
  }
}

extension TriggerOf {
  func map<Other>(_ convert: (QueueKind) -> Other) -> TriggerOf<Other> {
    guard case .on(let occasion, let delay, let bound) = self else { return .at(latest) }
    let converted: OccasionOf<Other> =
      switch occasion {
      case .leaderChange(let kind): .leaderChange(convert(kind))
      case .unsynchronised(let kind): .unsynchronised(convert(kind))
      case .unconfirmed(let kind, let count): .unconfirmed(convert(kind), count: count)
      case .proved(let step): .proved(step)
      case .milestone(let milestone): .milestone(milestone)
      }
    return .on(converted, delay: delay, bound: bound)
  }
}
