package import Scenarios

/// Candidates that share one run, because they differ only in their queues and clients.
package struct CandidateBatch: Sendable {
  /// A candidate with the edits that made it.
  package typealias Trial = Reducer<ShrinkCase>.Trial

  /// An edit of the clients gains little, and can make a failure much rarer. Variants cost no runs
  /// of their own, so such an edit has to keep the failure several times in a row.
  package struct Confirmations: Sendable {
    private static let needed = 4
    private var streaks: [ShrinkCase.Edit: Int] = [:]

    package init() {}

    /// False for a failure that has to be repeated first.
    fileprivate mutating func counts(_ trial: Trial, failed: Bool) -> Bool {
      let edits = trial.edits.filter(\.isLocalToGroup)
      if failed {
        for edit in edits { streaks[edit, default: 0] += 1 }
      } else if edits.count == 1 {
        streaks[edits[0]] = -Self.needed
      } else {
        for edit in edits { streaks[edit] = min(0, streaks[edit, default: 0]) }
      }
      return !failed || edits.allSatisfy { streaks[$0, default: 0] >= Self.needed }
    }
  }

  private static let mostVariants = 5

  /// It has one group per trial, unless there is only one trial.
  package private(set) var draft: ScenarioDraft
  package private(set) var trials: [Trial]
  /// Whether the first trial changes faults or nodes, and the others repeat that change.
  private var hasBase = false
  /// Whether its trials may change queues and clients, and need `Confirmations` for that.
  private var isShared = false

  private init(_ first: Trial) {
    draft = first.candidate.draft
    trials = [first]
  }

  /// The next runs. Candidates are combined only if `sharing`, and once a single group is left.
  package static func propose(_ count: Int, from reducer: inout Reducer<ShrinkCase>, sharing: Bool)
    -> [CandidateBatch]
  {
    guard sharing, reducer.best.draft.groups.count == 1 else {
      return reducer.propose(count).map(CandidateBatch.init)
    }
    var batches = reducer.propose(count) { !$0.isLocalToGroup }.map { base in
      var batch = CandidateBatch(base)
      batch.hasBase = true
      batch.add(reducer.propose(mostVariants, onTopOf: base, allowed: \.isLocalToGroup))
      return batch
    }
    guard batches.count < count else { return batches }
    let variants = reducer.propose(mostVariants, allowed: \.isLocalToGroup)
    if var batch = variants.first.map(CandidateBatch.init) {
      batch.add(Array(variants.dropFirst()))
      batches.append(batch)
    }
    return batches
  }

  private mutating func add(_ variants: [Trial]) {
    isShared = true
    for trial in variants {
      var group = trial.candidate.draft.groups[0]
      guard let id = QueueGroup.ids.first(where: { id in !draft.groups.contains { $0.id == id } }),
        trial.candidate.affords(draft.groups + [group])
      else { continue }
      group.id = id
      draft.groups.append(group)
      trials.append(trial)
    }
  }

  /// What the run says about the trials, failures first. `failingGroups` is nil if it passed.
  package func outcomes(failingGroups: [Int]?, _ confirmations: inout Confirmations) -> [(
    trial: Trial, failed: Bool
  )] {
    outcomes(failingGroups: failingGroups).filter {
      !isShared || confirmations.counts($0.trial, failed: $0.failed)
    }
  }

  private func outcomes(failingGroups: [Int]?) -> [(trial: Trial, failed: Bool)] {
    // If the shared change has lost the failure, the variants were not tested.
    guard let failingGroups else { return trials.prefix(hasBase ? 1 : .max).map { ($0, false) } }
    if trials.count == 1 { return [(trials[0], true)] }
    var all = zip(trials, draft.groups).map { (trial: $0, failed: failingGroups.contains($1.id)) }
    // Every variant includes the shared change.
    if hasBase { all[0].failed = true }
    return all.filter(\.failed) + all.filter { !$0.failed }
  }
}

extension ShrinkCase.Edit {
  /// Steps aim at the leader of the first queue, so they depend on its type and placement.
  fileprivate var isLocalToGroup: Bool {
    switch self {
    case .group(_, .defaultLeader), .group(_, .removeKind): false
    case .group: true
    default: false
    }
  }
}
