package import Harness
import Environment
package import Operations

/// Until when the brokers were undisturbed, for the rules that need an unbroken past, such as
/// dating a delivery by its prefetch. `FaultEffects` decides what a later fault excuses.
///
/// Brokers are disturbed from the first fault on that has one of the `disturbances` as its effect,
/// whatever its stage. If before that
/// fault a node was seen down, out of service, started again or without sight of another one, a
/// partition was reported, several nodes led a queue or its leader changed, nobody knows how long
/// before that it began, so that all of the history counts as disturbed. What is seen before the
/// first publish has taken nothing from anybody; a node down or a partition may last, and disturbs
/// from then on.
package struct BrokerDisturbance: Sendable {
  /// The brokers may be disturbed from then on, in nanoseconds; `.max` if nothing disturbed them,
  /// `.min` if nobody knows since when something did.
  package private(set) var from = Int64.max
  /// Whether a session that had received something was lost before the run was over: what it sent
  /// last may have been lost with it.
  package private(set) var wasConsumerLost = false
  /// How often something was seen that may have made the leader of a queue count anew what its
  /// consumers hold: a fault that began, a change of leaders, a node down, a partition.
  package private(set) var recounts = 0
  private var leaders: [QueueID: NodeID] = [:]
  private var hasFault = false
  private var isInUse = false
  package private(set) var isOver = false
  /// By session: whether it received something.
  private var receiving: [Bool] = []

  private let ignoresClientFaults: Bool
  private let rules: Rules

  /// With `ignoresClientFaults`, it tells only since when the nodes themselves may have failed.
  package init(rules: Rules = Rules(), ignoresClientFaults: Bool = false) {
    self.rules = rules
    self.ignoresClientFaults = ignoresClientFaults
  }

  /// Whether nothing disturbed the brokers, as far as the history goes.
  package var isNone: Bool { from == .max }

  /// Whether something disturbed them that was no fault of the schedule, since nobody knows when.
  package var cameUnplanned: Bool { from == .min }

  /// Whether they were surely undisturbed when something was received.
  package func isAfter(_ instant: Int64) -> Bool { instant < from }

  /// Takes the next event; returns whether `from` has changed.
  @discardableResult
  @inline(__always)
  package mutating func observe(_ event: TimedEvent) -> Bool {
    switch event.event {
    case .invoked(let invocation): observe(invocation)
    case .delivered(let delivery): receive(through: delivery.receipt.session)
    case .completed(_, let outcome): observe(outcome)
    case .sessionLost(let session, _):
      let place = Int(session.rawValue)
      if !isOver, place < receiving.count, receiving[place] { wasConsumerLost = true }
    case .fault(let fault): return begin(fault, at: event.at.nanoseconds)
    case .broker(let seen): return learn(seen, at: event.at.nanoseconds)
    case .phase(.done): isOver = true
    default: break
    }
    return false
  }

  @inline(always)
  package mutating func observe(_ invocation: Invocation) {
    if case .publish = invocation.action { isInUse = true }
  }

  @inline(always)
  package mutating func observe(_ outcome: Outcome) {
    if case .ok(.message(let receipt)) = outcome { receive(through: receipt.session) }
  }

  private mutating func begin(_ fault: FaultEvent, at instant: Int64) -> Bool {
    if fault.stage == .skipped { return false }
    if fault.stage == .began { recounts += 1 }
    if ignoresClientFaults, fault.sparesNodes { return false }
    if rules.ignoresHarmlessFaults, let kind = FaultKind(rawValue: fault.name),
      !kind.effects.contains(where: [FaultEffect].disturbances.contains)
    {
      return false
    }
    let isFirst = !hasFault
    hasFault = true
    // What was seen first stays: it disturbed them before.
    guard isFirst, instant < from else { return false }
    from = instant
    return true
  }

  private mutating func learn(_ seen: BrokerEvent, at instant: Int64) -> Bool {
    if [.leader, .nodeDown, .partitioned].contains(seen.kind) { recounts += 1 }
    guard !hasFault, !isOver, from != .min, let lasts = disturbs(seen) else { return false }
    if isInUse {
      from = .min
    } else if lasts, from == .max {
      from = instant
    } else {
      return false
    }
    return true
  }

  @inline(__always)
  private mutating func receive(through session: SessionID) {
    let place = Int(session.rawValue)
    if place < receiving.count, receiving[place] { return }
    receiveFirst(through: place)
  }

  private mutating func receiveFirst(through place: Int) {
    isInUse = true
    guard place < HistoryIndex.maximumSession else { return }
    receiving.extend(through: place, with: false)
    receiving[place] = true
  }

  /// Whether what was seen may last; nil if it is no sign of a disturbance.
  private mutating func disturbs(_ event: BrokerEvent) -> Bool? {
    switch event.kind {
    case .nodeDown, .partitioned: return true
    case .bootRetried: return false
    case .nodeState:
      guard case .node(let state) = event.evidence, state.isSurelyIll else { return nil }
      return false
    case .leader:
      if case .leaders(let nodes) = event.evidence, nodes.count > 1 { return false }
      guard let queue = event.queue else { return nil }
      let before = leaders[queue]
      leaders[queue] = event.node
      return before != nil && before != event.node ? false : nil
    default: return nil
    }
  }
}

extension NodeState {
  /// Whether something was seen that is not as it should be; what nobody asked is no sign.
  fileprivate var isSurelyIll: Bool {
    hasProcess == false || isPortOpen == false || isServing == false
      || partitioned?.isEmpty == false || unseen?.isEmpty == false
  }
}

extension FaultEvent {
  /// Whether the step cannot by itself begin a failure of a node or of a link between nodes.
  package var sparesNodes: Bool {
    FaultKind(rawValue: name)?.needsOnlyClientLinks ?? false
  }
}
