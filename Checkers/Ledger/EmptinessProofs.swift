import Environment
import Operations
import Record

/// The instants at which a queue was confirmed empty, or existed on no node.
struct EmptinessProofs: Sendable {
  struct Proof: Sendable {
    let at: Int64
    let position: HistoryRecord.Position
    /// Whether earlier acks have taken effect; not if the queue had vanished.
    let settlesAcks: Bool
    /// Whether a message arrived later that must have been in the queue then.
    var isRefuted = false
  }

  private(set) var all: [Proof] = []

  init(of queue: QueueRecord, nodes: [NodeID]) {
    for attempt in queue.drainAttempts {
      let isDrained = attempt.event.kind == .drained
      guard isDrained || attempt.event.emptiness?.saysVanished(of: nodes) == true else { continue }
      all.append(
        Proof(at: attempt.at.nanoseconds, position: attempt.position, settlesAcks: isDrained))
    }
  }

  var settleAcks: Bool { all.contains { !$0.isRefuted && $0.settlesAcks } }

  /// Refutes the proofs strictly between two instants.
  mutating func refute(after from: Int64, before to: Int64) {
    for place in all.indices where all[place].at > from && all[place].at < to {
      all[place].isRefuted = true
    }
  }

  func contain(after from: Int64, before to: Int64) -> Bool {
    all.contains { $0.at > from && $0.at < to }
  }

  /// The index of the first standing proof after an instant.
  func index(after instant: Int64, settlingAcks: Bool = false) -> Int? {
    all.firstIndex { $0.at > instant && !$0.isRefuted && ($0.settlesAcks || !settlingAcks) }
  }

  func first(after instant: Int64, settlingAcks: Bool = false) -> Int64? {
    index(after: instant, settlingAcks: settlingAcks).map { all[$0].at }
  }
}

extension EmptinessEvidence {
  /// Whether all nodes were healthy, and none of them knew the queue.
  fileprivate func saysVanished(of nodes: [NodeID]) -> Bool {
    isWell == true && unasked.isEmpty && queues.isEmpty && replicas.isEmpty && !nodes.isEmpty
      && nodes.allSatisfy(strangers.contains)
  }
}
