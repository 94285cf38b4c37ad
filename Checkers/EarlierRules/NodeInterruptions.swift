import Environment
import Harness
import Operations

/// Under rules before 4, the periods in which a node or a queue may have been out of reach.
///
/// Unlike a disturbance, one does not begin with an alarm, a clock fault or a fault of client
/// connections. It lasts a further net tick only if nodes have to notice a silent peer.
struct NodeInterruptions: Sendable {
  struct Period: Sendable {
    var start: Instant
    var end = Instant(nanoseconds: .max)
    var maySplit = false
    var hasSilentPeer = false
    /// The targets of its faults, and the nodes that were seen down.
    var affected: Set<NodeID> = []
  }

  /// How long the queues of a node that is up again may take to serve.
  private static let recovery = Duration.seconds(5)

  private var periods: [Period] = []

  /// Begins a period at `start`, or extends the one that lasts until then.
  mutating func add(_ nodes: [NodeID], from start: Instant, maySplit: Bool, isSilent: Bool) {
    if periods.last.map({ $0.end < start }) ?? true { periods.append(Period(start: start)) }
    let last = periods.count - 1
    periods[last].end = Instant(nanoseconds: .max)
    periods[last].affected.formUnion(nodes)
    if maySplit { periods[last].maySplit = true }
    if maySplit || isSilent { periods[last].hasSilentPeer = true }
  }

  /// Ends the open period, if there is one, a while after the cluster is seen to be healthy.
  mutating func end(healthyAt now: Instant, netTick: Duration) {
    guard let last = periods.last, last.end == Instant(nanoseconds: .max) else { return }
    periods[periods.count - 1].end =
      now + (last.hasSilentPeer ? netTick : min(netTick, Self.recovery))
  }

  func during(_ span: ClosedRange<Instant>) -> [Period] {
    periods.filter { $0.start <= span.upperBound && $0.end >= span.lowerBound }
  }
}

extension FaultEvent {
  /// Whether it can keep a node from reaching a queue, or move the queue's leader.
  var mayInterruptNodes: Bool {
    guard let kind = FaultKind(rawValue: name) else { return true }
    return !kind.needsOnlyClientLinks && kind.form.tries != [.alarms]
      && kind.form.tries != [.clocks]
  }
}
