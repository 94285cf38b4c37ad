package import Operations

/// How much a history says that another program has recorded, or that is a copy of one of our own.
///
/// It goes with every copy of the history: it is what the header calls the system.
///
/// In an imported queue history, `:dequeue` is a take, nil means empty, and a collection is a batch
/// that keeps its order unless it is a set. A missing `:redelivered` is assumed to be set, so
/// flagged-redelivery and channel-order need that key; bounded-unavailability needs `:time`.
/// Concurrent drains count together, and an empty result is no evidence if the drain that does the
/// work fails.
package struct ImportedKnowledge: Hashable, Sendable {
  /// What such a history may leave out.
  package enum Gap: String, Hashable, Sendable, CaseIterable {
    /// Whether receipts were flagged as redelivered.
    case flags = "no-redelivered-flags"
    /// When operations were done.
    case times = "no-times"
    /// Which messages were given back, or may have been.
    case returns = "no-returns"
    /// What became of a message in another queue, or that it came from one.
    case deadLetters = "no-dead-letters"
    /// When the load began and ended.
    case phases = "no-phases"
    /// Who finds the queue empty for good: only what says so itself is a proof.
    case observations = "own-proofs-only"
    /// Which enqueue a receipt belongs to, because values repeat.
    case uniqueValues = "no-unique-values"
    /// Which messages were dropped, where a policy, a client option or a fault allows that.
    case drops = "no-drops"
    /// The messages of the queues that were churned or bound with this queue's settings.
    case sideQueues = "no-side-queues"
    /// What the verdict on the queue depended on, such as traces or requeues.
    case evidence = "no-evidence"
  }

  /// What is left out.
  package var gaps: Set<Gap>

  /// Whether receipts say if they were flagged as redelivered.
  package var knowsFlags: Bool { !gaps.contains(.flags) }
  /// Whether operations have times.
  package var knowsTimes: Bool { !gaps.contains(.times) }

  /// Some knowledge.
  package init(knowsFlags: Bool, knowsTimes: Bool, others: Set<Gap> = []) {
    gaps = others.union(knowsFlags ? [] : [.flags]).union(knowsTimes ? [] : [.times])
  }

  /// The knowledge of a history with this header; nil for a history of Stoat's own.
  package init?(_ header: HistoryHeader) {
    let label = SystemLabel(header.system)
    guard label.isImported else { return nil }
    gaps = Set(label.details.compactMap { Gap(rawValue: $0.lowercased()) })
  }

  /// What the header calls the system, in its first word.
  package static let name = SystemLabel.imported

  /// What the header calls the system: `jepsen`, and what is missing.
  package var system: String {
    ([Self.name] + Gap.allCases.filter(gaps.contains).map(\.rawValue)).joined(separator: " ")
  }
}
