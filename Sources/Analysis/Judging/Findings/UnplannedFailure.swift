import Environment
import Harness
import Operations

/// A partition or an unresponsive node at a time when no step can have caused it.
struct UnplannedFailure {
  /// How long after a fault has ended its nodes may still report it, besides two net ticks.
  fileprivate static let aftermath = Duration.seconds(20)

  let at: Instant
  let isPartition: Bool
  /// The nodes that stopped serving clients.
  let nodes: [NodeID]
}

extension RunResult {
  /// The simulator has failures that its history does not record as steps.
  var unplannedFailure: UnplannedFailure? {
    if identity.isSimulated { return nil }
    let disturbing = faultCourses.filter { course in
      FaultKind(rawValue: course.step.name)?.effects.contains {
        $0 == .delayed || $0 == .clockChanged || [FaultEffect].failures.contains($0)
      } != false
    }.map(\.step.id)
    let spans = faultSpans.filter { disturbing.contains($0.fault) }
    let aftermath = UnplannedFailure.aftermath + cluster.netTick * 2
    let unplanned = timeline.brokerEvents.filter { record in
      [.partitioned, .nodeDown].contains(record.event.kind) && record.at >= timeline.loadBegan
        && !spans.contains { $0.overlaps(record.at.earlier(by: aftermath), record.at) }
    }
    guard let first = unplanned.first else { return nil }
    return UnplannedFailure(
      at: first.at, isPartition: unplanned.contains { $0.event.kind == .partitioned },
      nodes: unplanned.filter { $0.event.kind == .nodeDown }.compactMap(\.event.node).uniqued())
  }
}
