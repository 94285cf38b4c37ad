import Environment
import Harness
import Operations

/// When one queue may release the messages of its consumers; instants in nanoseconds.
struct QueueFailures {
  /// A period in which something may happen up to `count` times.
  struct Period {
    var from: Int64
    var to: Int64
    var count = 1
    /// It concerns no delivery that arrived earlier.
    var receivedFrom = Int64.min
  }

  /// The failures that reached the queue. They can lose or reorder the acks of a channel.
  let reaching: FaultEffects
  /// When it may release the messages of sessions that stay open.
  let interruptions: [Period]
  /// When it may flag its backlog, and subscribe its consumers again.
  let recoveries: [Period]
  /// Nil unless consumers stay connected after a consumer timeout.
  let consumerTimeout: Int64?
  private let isQuorum: Bool
  private let hasInstants: Bool
  private let disturbances: [Period]
  /// How long an undisturbed queue may take to notice that a consumer has gone.
  private let noticeTime: Duration
  private let stops: FaultEffects
  private let disconnections: FaultEffects

  /// For the channels of one node, or of any.
  init(
    of queue: QueueDescription, from node: NodeID? = nil, in reach: FailureReach,
    _ record: HistoryRecord
  ) {
    let (netTick, consumerTimeout) = (
      record.criteria.cluster(of: record.header).netTick, record.criteria.consumerTimeouts[queue.id]
    )
    isQuorum = queue.kind == .quorum
    let effects = reach.effects(on: queue, from: node)
    reaching = reach.failures(of: queue, from: node)
    hasInstants = record.criteria.rules.releasesAreInstants
    // A node's absence counts until it returns, even after the queue has failed over. A blocked
    // connection does not notice that its client has gone.
    let delays = effects.only(.disturbances + [.publishersBlocked]).incidents.filter {
      EffectScope(consumersOf: queue).includes($0) || $0.queue == nil && $0.settled < .never
    }
    disturbances = Self.periods(of: FaultEffects(delays), netTick: netTick)
    noticeTime = reach.isPolled ? FaultEffects.transit : QueueDrops.heartbeatTimeout
    stops = isQuorum ? effects.only([.nodeStopped]) : FaultEffects()
    disconnections = effects.only([.nodeStopped, .connectionBroken])
    recoveries = isQuorum ? [] : Self.periods(of: reaching, netTick: netTick)
    // The broker's clock starts before the client has the message.
    self.consumerTimeout = consumerTimeout.map { ($0 - min($0 / 2, .seconds(1))).nanoseconds }
    if consumerTimeout != nil {
      // Any disturbance can hold acks back until they time out.
      interruptions = disturbances.map { Period(from: $0.from, to: $0.to, count: .unlimited) }
    } else if isQuorum {
      let cuts =
        reaching.only([.linkCut, .unrecordedCut]).incidents + Self.electionsAfterBoots(in: reaching)

      let periods = Self.periods(of: FaultEffects(cuts), netTick: netTick, merging: !hasInstants)
      interruptions = (periods + Self.reconnections(in: reaching)).sorted { $0.from < $1.from }
    } else {
      interruptions = recoveries
    }
  }

  /// Until when the queue may deliver to a consumer that its client gave up at `instant`.
  func deadline(after instant: Int64) -> Int64 {
    let due = Instant(nanoseconds: instant) + noticeTime
    return disturbances.reduce(due.nanoseconds) { $1.from <= $0 ? max($0, $1.to) : $0 }
  }

  /// Whether a channel's settlements took effect in their order, between two instants.
  ///
  /// A failure can lose some, which a channel of a quorum queue resends in order. Only a second
  /// failure can stop it after a later one has taken effect.
  func keepsOrder(from start: Int64, to end: Int64) -> Bool {
    let starts = reaching.incidents.lazy.filter {
      $0.overlaps(from: start.instant, to: end.instant)
    }
    .map(\.from)
    return starts.isEmpty || isQuorum && hasInstants && starts.min() == starts.max()
  }

  /// When a connection to a node can have ended, if it was open at `aliveAt`; nil if it cannot. A
  /// client may not notice that before the run is over.
  func disconnection(from node: NodeID?, aliveAt: Int64) -> Int64? {
    disconnections.during(from: Instant(nanoseconds: aliveAt)).filter { $0.mayInvolve(node) }.map {
      max($0.from.nanoseconds, aliveAt)
    }.min()
  }

  /// When a node stopped that a session was lost with. A quorum queue serves the consumers of a
  /// node that returns, until it learns that they are gone.
  func stop(of node: NodeID?, lostAt: Int64) -> Int64? {
    let end = Instant(nanoseconds: lostAt)
    return stops.during(
      from: end.earlier(by: QueueDrops.heartbeatTimeout), to: end + FaultEffects.transit
    )
    .filter { $0.mayInvolve(node) }
    .map(\.from.nanoseconds).min()
  }

  /// After a heal, a connection attempt that the cut had delayed can replace the new connection.
  private static func reconnections(in failures: FaultEffects) -> [Period] {
    failures.only([.linkCut]).incidents.compactMap { cut -> Period? in
      guard let span = cut.verified, span.lowerBound < span.upperBound, cut.ended < .never else {
        return nil
      }
      let heal = min(span.upperBound, cut.ended).nanoseconds
      return Period(from: heal, to: cut.settled.nanoseconds, receivedFrom: heal)
    }.grouped(by: \.to).map { $0[0] }
  }

  /// A node that has just started serves clients before it has reached every peer, so a new leader
  /// may find it unreachable.
  private static func electionsAfterBoots(in failures: FaultEffects) -> [Incident] {
    let boots = failures.only([.nodeStopped]).incidents
    return failures.only([.leaderMoved]).incidents.compactMap { election in
      guard let seenAt = election.verified?.lowerBound,
        let boot = boots.first(where: { $0.ended <= seenAt && seenAt <= $0.settled })
      else { return nil }
      var cut = election
      (cut.from, cut.settled) = (max(election.from, boot.from), boot.settled)
      return cut
    }
  }

  /// Incidents with one start have one cause, and count once. `merging` also joins those that
  /// overlap.
  private static func periods(of effects: FaultEffects, netTick: Duration, merging: Bool = true)
    -> [Period]
  {
    var periods: [Period] = []
    var lastStart: Instant?
    for incident in effects.incidents.sorted(by: { $0.from < $1.from }) {
      var period = Period(from: incident.from.nanoseconds, to: incident.settled.nanoseconds)
      period.count = (incident.from == lastStart ? 0 : 1) + repeats(of: incident, netTick: netTick)
      lastStart = incident.from
      if let last = periods.last, period.from <= (merging ? last.to : last.from) {
        periods[periods.count - 1].to = max(last.to, period.to)
        periods[periods.count - 1].count = min(.unlimited, last.count + period.count)
      } else {
        periods.append(period)
      }
    }
    return periods
  }

  /// In a partial partition, nodes reconnect and lose each other again.
  private static func repeats(of incident: Incident, netTick: Duration) -> Int {
    if incident.effect == .unrecordedCut { return .unlimited }
    guard incident.effect == .linkCut, incident.nodes.isEmpty else { return 0 }
    let ticks =
      (incident.settled - max(incident.from, .zero)).nanoseconds / max(1, netTick.nanoseconds)
    return min(.unlimited, Int(ticks))
  }
}

extension Incident {
  fileprivate func mayInvolve(_ node: NodeID?) -> Bool {
    nodes.isEmpty || node.map(nodes.contains) ?? true
  }
}

extension Int {
  /// More than any history has messages, and safe to multiply once.
  static let unlimited = 1 << 30
}
