import Environment
import Harness
import Operations

extension ClaimResult {
  /// One for each queue type and each claim that the run checked or aimed at. A failure of the
  /// control run counts as one of the run.
  package static func all(in result: CompareResult) -> [ClaimResult] {
    let run = result.run
    var all = run.guaranteeResults + run.timeline.exercises.compactMap(run.result(of:))
    all += run.brokenRules.filter { rule in !all.contains { $0.claim == rule.claim } }
    let ofControl = (result.control?.guaranteeResults ?? []) + (result.control?.brokenRules ?? [])
    for var failure in ofControl where [.violated, .notPromised].contains(failure.status) {
      failure.detail = "in the control run without faults, " + failure.detail
      failure.queue = nil
      guard
        let place = all.firstIndex(where: { $0.kind == failure.kind && $0.claim == failure.claim })
      else {
        all.append(failure)
        continue
      }
      if ![.violated, failure.status].contains(all[place].status) { all[place] = failure }
    }
    return all
  }
}

extension RunResult {
  fileprivate var guaranteeResults: [ClaimResult] {
    let guarantees = guarantees
    let apart = Set((generatedQueues + queues.filter(isInFailedGroup)).map(\.description.id))
    return queueTypes.flatMap { type in
      guarantees.compactMap { guarantee in
        failure(of: guarantee, in: type) ?? success(of: guarantee, in: type, apart: apart)
      }
    }
  }

  private func failure(of guarantee: Guarantee, in type: QueueTypeResult) -> ClaimResult? {
    let failing = type.queues.filter { $0.violates(guarantee) }
    let promised = failing.filter { $0.decides(guarantee) }
    let counted = QueueTypeResult(kind: type.kind, queues: promised.isEmpty ? failing : promised)
    guard let violation = Violation.of(guarantee, in: counted) else { return nil }
    var detail = violation.clause
    if guarantee == .cleanLogs, logsOnlyNotices {
      detail = "the broker logged problems, but the faults explain them"
    } else if !violation.isLoss, let timing = violation.timing(among: faultSpans) {
      detail += " " + timing
    }
    var result = ClaimResult(
      type.kind, .guarantee(guarantee), promised.isEmpty ? .notPromised : .violated,
      detail: Readable.printable(detail))
    let unknown = type.queues.filter { queue in
      if case .unknown? = judgement.judgement(of: guarantee, for: queue) { true } else { false }
    }
    result.undecided = UndecidedQueues(unknown, in: guarantee)
    // A report has one section about the logs.
    let isShared = guarantee == .cleanLogs && promised.isEmpty
    result.queue =
      (isShared ? queues.first { $0.violates(guarantee) } : violation.queue)?
      .description.id
    return result
  }

  /// A queue of `apart` may be undecided by its own behaviours or failure, so it casts no doubt on
  /// the others. The result counts it.
  private func success(of guarantee: Guarantee, in type: QueueTypeResult, apart: Set<QueueID>)
    -> ClaimResult?
  {
    var (held, reasons) = ([Finding](), [String]())
    var doubt = judgement.shortcomings.first
    var unknown: [QueueResult] = []
    for queue in type.queues {
      switch judgement.judgement(of: guarantee, for: queue) {
      case .held?: held += [queue.finding(guarantee)].compactMap(\.self)
      case .unknown(let reason)?:
        unknown.append(queue)
        reasons.append(reason)
        if !apart.contains(queue.description.id) { doubt = doubt ?? reason }
      case .notExercised(let reason)?: reasons.append(reason)
      case .violated?, nil: continue
      }
    }
    guard
      type.judgement(of: guarantee) != nil || type.queues.contains(where: { $0.decides(guarantee) })
    else { return nil }
    var result = ClaimResult(type.kind, .guarantee(guarantee), .held)
    result.undecided = UndecidedQueues(unknown, in: guarantee)
    if let reason = doubt ?? (held.isEmpty ? reasons.first ?? "" : nil) {
      (result.status, result.detail) = (.notTested, Readable.printable(reason))
      return result
    }
    result.tried = held.lazy.flatMap(\.exercises).first { $0.count > 0 }.map { first in
      let counts = held.flatMap(\.exercises).filter { $0.kind == first.kind }.map(\.count)
      let isShared = [.cleanLogs, .clusterRecovers].contains(guarantee)
      return Exercise(first.kind, isShared ? first.count : counts.reduce(0, &+))
    }
    return result
  }

  /// The rules against which the traces have a counterexample.
  fileprivate var brokenRules: [ClaimResult] {
    let found = queues.flatMap { queue in
      (queue.finding(.stateMachineSafety)?.witnesses ?? []).compactMap { witness -> ClaimResult? in
        guard queue.violates(.stateMachineSafety), let failure = witness.raftFailure,
          let rule = failure.rule
        else { return nil }
        var result = ClaimResult(
          queue.kind, .rule(rule), queue.decides(.stateMachineSafety) ? .violated : .notPromised,
          detail: failure.clause)
        result.queue = queue.description.id
        return result
      }
    }
    return found.grouped(by: \.claim).map { same in
      same.first { $0.status == .violated } ?? same[0]
    }
  }

  fileprivate func result(of exercise: RuleExercise) -> ClaimResult? {
    let (rule, kind) = (exercise.rule, exercise.rule.queueType)
    if let broken = brokenRules.first(where: { $0.claim == .rule(rule) }) { return broken }
    guard kinds.contains(kind) else { return nil }
    let symptom = rule.symptoms.first { guarantee in
      queues(of: kind).contains { $0.violates(guarantee) }
    }
    let doubt =
      judgement.shortcomings.first
      ?? symptom.map { "its situation was reached, but \($0.rawValue) was violated" }
    let isHeld = exercise.queues > 0 && doubt == nil
    let detail = exercise.queues > 0 ? doubt ?? exercise.detail : exercise.detail
    return ClaimResult(
      kind, .rule(rule), isHeld ? .held : .notTested, detail: Readable.printable(detail))
  }
}

extension RaftFailure {
  /// The rule that it breaks; nil if several can lead to it.
  fileprivate var rule: ReplicationRule? {
    switch self {
    case .minorityCommit, .outdatedAck, .unwrittenAck, .unverifiedAck, .falseAck, .forgottenEntry:
      .durableCommit
    case .earlierTermCommit: .inheritedEntries
    case .staleMembers, .earlyChange: .changedMembers
    case .staleVote: .laggingCandidate
    case .doubleVote: .oneVote
    case .forgottenVote: .durableVote
    case .uncommittedApply, .unmatchedAppend: .logMatching
    case .outdatedRequest: .staleLeader
    case .lostCommit, .twoLeaders, .minorityElection, .unelectedLeader, .removedCommit,
      .leaderOverwrite, .needlessTruncation, .falseAppend, .falseVoteRequest, .crashedReplica,
      .missingResend, .stuckReplica:
      nil
    }
  }
}

extension ReplicationRule {
  /// The guarantees that a breach of the rule can violate. If one is, the rule is undecided.
  fileprivate var symptoms: [Guarantee] {
    let general: [Guarantee] = [.stateMachineSafety, .atLeastOnce, .replicasAgree]
    return switch self {
    case .duplicateResend: general + [.flaggedRedelivery, .noResurrection]
    case .publishGap: general + [.channelOrder, .progress]
    case .lostConsumer: general + [.noOrphans, .eventualDrain]
    case .noLocalReplica: general + [.progress, .noOrphans, .eventualDrain]
    case .snapshotInstall: general + [.eventualDrain]
    default: general
    }
  }
}
