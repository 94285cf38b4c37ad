import Environment
import Harness
import Operations

/// Under rules before 4, the periods in which a quorum queue may lose an ack, or take a node for
/// unreachable and requeue the messages of sessions that stay open.
///
/// A period begins with a fault, a leader change or an observed failure. It ends `settlingTime`
/// after the last of them, once every fault is undone and every node is back.
struct DisturbedPeriods: Sendable {
  private static let settlingTime = Duration.seconds(30)

  /// In order; `to` is nil while the period has no known end.
  private var periods: [(from: Instant, to: Instant?)] = []
  private var faults: [FaultEvent] = []
  private var downNodes: [NodeID] = []
  private var isPartitioned = false
  private var leaders: [QueueID: NodeID] = [:]
  private let ignoresClientFaults: Bool
  /// Whether a fault other than a client fault may be in force.
  private var hasNodeFault = false

  init(ignoresClientFaults: Bool) {
    self.ignoresClientFaults = ignoresClientFaults
  }

  @inline(__always)
  mutating func observe(_ event: TimedEvent) {
    switch event.event {
    case .fault(let fault) where fault.stage != .skipped:
      track(fault)
      if !ignoresClientFaults || !fault.sparesNodes { hasNodeFault = true }
      if hasNodeFault { extend(at: event.at) }
      // A heal does not name its fault, so a node fault may last as long as any other.
      if faults.isEmpty { hasNodeFault = false }
    case .broker(let seen):
      if track(seen) { extend(at: event.at) }
    default: break
    }
  }

  /// The first disturbed instant from `start` on; nil if there is none.
  func firstInstant(from start: Instant) -> Instant? {
    periods.first(where: { start <= ($0.to ?? start) }).map { max($0.from, start) }
  }

  private mutating func extend(at now: Instant) {
    let lasts = (hasNodeFault && !faults.isEmpty) || !downNodes.isEmpty || isPartitioned
    let end: Instant? = lasts ? nil : now + Self.settlingTime
    if let last = periods.last, now <= (last.to ?? now) {
      periods[periods.count - 1].to = end
    } else {
      periods.append((from: now, to: end))
    }
  }

  private mutating func track(_ fault: FaultEvent) {
    let kind = FaultKind(rawValue: fault.name)
    faults.removeAll { $0.fault == fault.fault }
    if fault.stage == .began || kind?.lasts != false { faults.append(fault) }
    guard let kind, kind.isRestoring, fault.stage == .proved else { return }
    func isEnded(_ other: FaultEvent) -> Bool { FaultKind(rawValue: other.name)?.endedBy == kind }
    if kind == .heal {
      // The history does not say which faults a heal ends, so it counts for one.
      if let index = faults.firstIndex(where: isEnded) { faults.remove(at: index) }
      return
    }
    for index in faults.indices.reversed() where isEnded(faults[index]) {
      faults[index].nodes.removeAll { fault.nodes.contains($0) }
      if faults[index].nodes.isEmpty { faults.remove(at: index) }
    }
  }

  /// Returns whether the event is a failure or the end of one.
  private mutating func track(_ event: BrokerEvent) -> Bool {
    switch event.kind {
    case .nodeDown:
      if let node = event.node, !downNodes.contains(node) { downNodes.append(node) }
      return true
    case .nodeUp:
      let wasDown = downNodes.contains { $0 == event.node }
      downNodes.removeAll { $0 == event.node }
      return wasDown
    case .partitioned:
      isPartitioned = true
      return true
    case .healed:
      isPartitioned = false
      downNodes = []
      return !periods.isEmpty
    case .leader:
      guard let queue = event.queue else { return false }
      let before = leaders[queue]
      leaders[queue] = event.node
      return before != nil && before != event.node
    case .nodeState, .bootRetried, .booting: return !periods.isEmpty
    default: return false
    }
  }
}
