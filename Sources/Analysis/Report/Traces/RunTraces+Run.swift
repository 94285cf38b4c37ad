import Harness
package import Judging
package import Operations

extension RunTraces {
  /// The traces of a run that was judged.
  package init(of run: RunResult, queues: [QueueDescription], clients: [ClientDescription] = []) {
    self.init(
      queues: queues, clients: clients, boundaries: run.faultSpans.boundaries,
      stories: MessageStories(of: run))
  }
}

extension MessageStories {
  /// The stories of a run's violations; nothing is known yet.
  package init(of run: RunResult) {
    self.init(of: run.violations.flatMap(\.storyWitnesses).compactMap(\.message))
  }
}

extension Violation {
  /// The witnesses whose stories are told: the first, the last and some in between, each message
  /// once.
  var storyWitnesses: [Witness] {
    var seen: Set<MessageID> = []
    let distinct = finding.witnesses.filter { witness in
      witness.message.map { seen.insert($0).inserted } ?? true
    }
    // One counterexample refutes linearizability, and the others mostly repeat another guarantee's.
    let isLinearizability = [.linearizableFIFO, .linearizableBag].contains(finding.guarantee)
    let count = min(isLinearizability ? 1 : MessageStories.storiesPerViolation, distinct.count)
    if count < 2 { return Array(distinct.prefix(count)) }
    return (0..<count).map { distinct[$0 * (distinct.count - 1) / (count - 1)] }
  }
}
