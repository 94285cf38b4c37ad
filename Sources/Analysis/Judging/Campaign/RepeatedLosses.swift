import Environment
package import Operations

/// The confirmed messages that a run lost, by kind of queue; without a kind where nobody can name
/// them all.
///
/// Clients number their messages, and the seed fixes which client publishes which of them: a number
/// means the same message in every run of a plan.
package struct LostMessages: Hashable, Sendable {
  /// By kind of queue.
  package var ofKind: [QueueKind: Set<MessageID>]

  /// The lost messages of a run.
  package init(ofKind: [QueueKind: Set<MessageID>] = [:]) {
    self.ofKind = ofKind
  }
}

/// What runs of one plan lost of one kind of queue, and how much of it is the same.
package struct RepeatedLosses: Hashable, Sendable {
  /// The schedule, with the settings in which it differs from other columns.
  package var schedule: String
  /// The seed.
  package var seed: UInt64
  /// The kind of queue.
  package var kind: QueueKind
  /// How much each run lost, in their order.
  package var lost: [Int]
  /// How many messages every run lost; nil if the runs cannot name them.
  package var inEach: Int?
  /// How many messages any run lost; nil if the runs cannot name them.
  package var inAny: Int?
}

extension CampaignSummary {
  /// What was lost by plans that ran more than once, by plan and kind; nothing where no run of a
  /// plan lost anything.
  package var repeatedLosses: [RepeatedLosses] {
    let runs = zip(results, labels).map { (result: $0.0, label: $0.1) }
    let groups = runs.grouped { RunSeed($0.result) }
    return groups.flatMap { group in
      kinds.compactMap { repeats($0, in: group.map(\.result), label: group[0].label) }
    }
  }

  private func repeats(
    _ kind: QueueKind, in group: [CompareResult], label: String
  ) -> RepeatedLosses? {
    let told = group.filter { RunLosses($0.run, kind) != nil }
    let counts = told.compactMap { RunLosses($0.run, kind)?.lost }
    guard let first = told.first, told.count > 1, counts.contains(where: { $0 > 0 }) else {
      return nil
    }
    var losses = RepeatedLosses(
      schedule: label, seed: first.run.identity.seed, kind: kind, lost: counts)
    let named = told.compactMap { lost[$0.run.identity.directory]?.ofKind[kind] }
    if named.count == told.count, let one = named.first {
      losses.inEach = named.dropFirst().reduce(one) { $0.intersection($1) }.count
      losses.inAny = named.dropFirst().reduce(one) { $0.union($1) }.count
    }
    return losses
  }
}
