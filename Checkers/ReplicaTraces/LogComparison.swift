import Environment
import Harness
import Operations

/// Compares all applications of each index of one Raft log.
struct LogComparison {
  /// The first index at which two applications differ.
  struct Divergence {
    let index: Int
    /// Otherwise the same command left different states.
    let isOfCommands: Bool
    fileprivate let pair: (AppliedEntry, AppliedEntry)
    /// Nil if no trace has the entry at `index`.
    fileprivate var cause: AppliedEntry?
  }

  private(set) var divergence: Divergence?
  /// The indexes that were applied more than once.
  let comparedCount: Int
  let replicaCount: Int

  init(_ entries: [AppliedEntry]) {
    let first = FirstApplications(entries).first
    var isCompared = [Bool](repeating: false, count: entries.count)
    var replicas: Set<NodeID> = []
    for place in entries.indices {
      if place == 0 || entries[place - 1].node != entries[place].node {
        replicas.insert(entries[place].node)
      }
      let other = Int(first[place])
      if other == place { continue }
      isCompared[other] = true
      guard let found = Divergence(between: entries[other], entries[place]) else { continue }
      if divergence.map(found.precedes) ?? true { divergence = found }
    }
    let cause = divergence.flatMap { found in entries.first { $0.index == found.index } }
    divergence?.cause = cause
    comparedCount = isCompared.count { $0 }
    replicaCount = replicas.count
  }
}

extension LogComparison.Divergence {
  /// An entry has the digest of the state that the previous one left.
  fileprivate init?(between one: AppliedEntry, _ other: AppliedEntry) {
    let hasStates = one.stateDigest != 0 && other.stateDigest != 0
    if hasStates, one.stateDigest != other.stateDigest {
      self.init(index: one.index - 1, isOfCommands: false, pair: (one, other))
    } else if !one.hasSameCommand(as: other) {
      self.init(index: one.index, isOfCommands: true, pair: (one, other))
    } else {
      return nil
    }
  }

  /// Different commands explain the different states after them.
  fileprivate func precedes(_ other: Self) -> Bool {
    index < other.index || (index == other.index && isOfCommands && !other.isOfCommands)
  }

  /// `origin` is the start of the history in Unix nanoseconds.
  func witness(of queue: String, origin: Int64) -> Witness {
    let (one, other) = pair
    let second = one.node == other.node ? "\(other.node) after a restart" : "\(other.node)"
    let details =
      isOfCommands
      ? "different commands: \(one.node) applied \(one.command) in term \(one.term), and "
        + "\(second) applied \(other.command) in term \(other.term)"
      : "same command, different state: \(one.node) and \(second) applied "
        + (cause?.command ?? "an entry that no trace has")
        + (one.isSampled ? " (the states were only sampled, so they may differ earlier)" : "")
    let time = Instant(unixMilliseconds: (cause ?? one).unixMilliseconds, origin: origin)
    return Witness(
      from: time, to: time,
      text: WitnessText("the replicas of \(queue) differ at Raft index \(index), with \(details)"))
  }
}
