import Harness
import Judging
import Operations

extension RunResult {
  /// The warnings that leave the verdict alone, then the sessions that the broker closed.
  var remarks: [String] { warnings.filter { !$0.spoilsRun }.map(\.text) + brokerCloses }

  /// Such as `the broker closed 14 connections or channels with 530 NOT_ALLOWED …`.
  var brokerCloses: [String] {
    // Faults cause the lower codes, such as 320 at a shutdown and 404 for a queue that is down.
    timeline.brokerCloses.sorted { $0.code > $1.code }.map { close in
      let count = Readable.counted(close.count, "connection or channel", "connections or channels")
      return "the broker closed \(count) with "
        + Readable.shortened(Readable.printable(close.text), to: 160)
    }
  }

  /// What weakened the check of the queues that were found linearizable; nil if nothing did.
  var linearizabilityLimits: String? {
    let passed = queues.filter { $0.finding(.linearizableFIFO)?.judgement == .held }
    let prefetch = passed.compactMap { $0.count(.largePrefetch) }.max() ?? 0
    let causes: [(MeasureKey, String)] = [
      (.unlimitedDeliveries, "an unlimited prefetch hides the order between consumers"),
      (.largePrefetch, "with a prefetch of \(prefetch), a failure can hide that many deliveries"),
      (.unorderedDrops, "messages that a policy may have dropped are left out"),
      (.unusedPriorities, "all messages had the same priority"),
    ].filter { key, _ in passed.contains { $0.figure(key) != nil } }
    var sentences: [String] = []
    if case let released = passed.reduce(0, { $0 + ($1.count(.releasedDeliveries) ?? 0) }),
      released > 0
    {
      sentences.append(
        "Linearizability allows for \(Readable.counted(released, "delivery", "deliveries")) that a "
          + "queue requeued from a lost or unreachable channel.")
    }
    if !causes.isEmpty {
      sentences.append(
        "Linearizability was checked only in part: \(causes.map(\.1).joined(separator: "; ")).")
    }
    return sentences.isEmpty ? nil : sentences.joined(separator: " ")
  }

  /// What was not counted as a violation: one line per queue type and guarantee.
  var exemptions: [String] {
    queueTypes.flatMap { type in
      guarantees.compactMap { guarantee -> String? in
        type.exemptions(from: guarantee).map {
          "\(type.name) \(guarantee.rawValue): \($0)"
        }
      }
    }
  }

  /// The exemptions that excuse missing messages, as sentences.
  var excusedLosses: [String] {
    queueTypes.flatMap { type in
      [Guarantee.atLeastOnce, .deadLetters].compactMap { type.exemptions(from: $0) }.map {
        "Not counted as lost in \(type.name) queues: \($0)."
      }
    }
  }
}

extension QueueTypeResult {
  fileprivate func exemptions(from guarantee: Guarantee) -> String? {
    var counts: [ExemptionCount] = []
    for used in queues.flatMap({ $0.finding(guarantee)?.exemptions ?? [] }) {
      counts.add(used.exemption, count: used.count, hasEvidence: used.hasEvidence)
    }
    return counts.isEmpty ? nil : counts.map(\.text).joined(separator: ", ")
  }
}

extension Block {
  /// The warning that stands beside the times of these runs; empty if none was overloaded.
  static func overload(of runs: [RunResult]) -> Block {
    .paragraph(.text(MachineOverload.warning(about: runs) ?? "").toned(.doubtful))
  }
}
