import Environment
import Harness
import Operations

/// What faults can have done to the messages of a queue that may drop some.
struct DropHazards: Sendable {
  /// A message's age may be taken from another clock.
  var clockDoubts: FaultEffects
  /// Messages may be lost or delayed, so that timing is no evidence of a drop.
  var nodeFailures: FaultEffects
  /// A mirrored queue may have two masters.
  var splits = FaultEffects()
  /// Transient messages may be lost.
  var memoryLosses: FaultEffects
  /// The only node of a classic queue definitely stopped.
  var certainStops: FaultEffects
  /// Whether any message may have expired before its TTL.
  var mayExpireEarly: Bool
}

/// Derives the hazards for `DropAnalysis`.
protocol DropFaults: Sendable {
  /// `quietFrom` is when the last disturbance settles, this event included.
  mutating func observe(_ event: TimedEvent, quietFrom: Instant)
  /// When the cluster had recovered for good, in nanoseconds; nil if it never did.
  func recovery(under effects: FaultEffects) -> Int64?
  /// `grace` is how long after a failure the broker may still act on it.
  func hazards(for allowance: QueueAllowance, in scope: EffectScope, of log: DropLog, grace: Int64)
    -> DropHazards
  /// What can lose and what can delay a dead letter between these queues.
  func handover(from source: QueueAllowance, between scopes: [EffectScope], of log: DropLog) -> (
    failures: FaultEffects, delays: FaultEffects
  )
}

struct EffectDropFaults: DropFaults {
  /// The log has the effects.
  func observe(_ event: TimedEvent, quietFrom: Instant) {}

  func recovery(under effects: FaultEffects) -> Int64? {
    let settled = effects.only(.disturbances).incidents.map(\.settled).max()
    return settled.flatMap { $0 == .never ? nil : $0.nanoseconds }
  }

  func hazards(for allowance: QueueAllowance, in scope: EffectScope, of log: DropLog, grace: Int64)
    -> DropHazards
  {
    let effects = log.effects
    let anyNode = EffectScope(type: scope.type, queue: scope.queue)
    // A node loses its memory once, so its absence explains no later loss.
    var memoryLosses = effects.only(Exemption.transientMessages.causes, in: scope)
    var certainStops: [Incident] = []
    for (place, stop) in memoryLosses.incidents.enumerated() where stop.effect == .nodeStopped {
      guard let down = stop.verified?.lowerBound else { continue }
      memoryLosses.incidents[place].settled = down
      if stop.nodes.contains(where: scope.nodes.contains) {
        certainStops.append(memoryLosses.incidents[place])
      }
    }
    let skews = effects.only([.clockChanged]).incidents.map { Incident($0.effect, from: $0.from) }
    let clockDoubts = effects.only(.failures, in: anyNode).incidents + skews
    var hazards = DropHazards(
      clockDoubts: FaultEffects(clockDoubts),
      nodeFailures: effects.only(.failures + [.delayed], in: anyNode), memoryLosses: memoryLosses,
      certainStops: FaultEffects(certainStops), mayExpireEarly: !clockDoubts.isEmpty)
    let cuts: [FaultEffect] = [.linkCut, .unrecordedCut]
    if scope.type == .mirrored, effects.only(cuts).occur(from: .always) {
      hazards.splits = effects.only(cuts + [.leaderMoved], in: anyNode)
    }
    return hazards
  }

  func handover(from source: QueueAllowance, between scopes: [EffectScope], of log: DropLog) -> (
    failures: FaultEffects, delays: FaultEffects
  ) {
    (
      log.effects.only(Exemption.deadLetterHandover.causes, in: scopes),
      log.effects.only([.delayed])
    )
  }
}
