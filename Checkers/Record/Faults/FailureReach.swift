import Harness
package import Operations

/// Tells which failures can change what a queue delivers.
package struct FailureReach {
  private let tracker: FaultEffectTracker
  private let ofMirrored: FaultEffects
  private let ofOthers: FaultEffects

  package init(_ tracker: FaultEffectTracker, adding unseen: [Incident] = []) {
    self.tracker = tracker
    ofMirrored = FaultEffects(tracker.effects.incidents + unseen)
    ofOthers = FaultEffects(tracker.effectsOnLinks.incidents + unseen)
  }

  package var isPolled: Bool { tracker.isPolled }

  /// Only a mirrored queue stays split for as long as Mnesia does.
  package func effects(on queue: QueueDescription) -> FaultEffects {
    queue.kind == .mirrored ? ofMirrored : ofOthers
  }

  package func failures(of queue: QueueDescription) -> FaultEffects {
    queue.kind == .quorum
      ? ofOthers.only(.failures, in: EffectScope(consumersOf: queue))
      : tracker.failovers(of: queue, among: effects(on: queue))
  }
}
