import Environment
package import Harness
import Operations

/// One behaviour of a generated queue, and how often the history shows it.
package struct BehaviourCount: Hashable, Sendable {
  package var name: String
  /// What it does, as a clause.
  package var words: String
  package var occurrences: Int
}

extension MeasureKey {
  /// The behaviour whose occurrences this key counts; nil for any other key.
  package var behaviourName: String? {
    guard case .other(let text) = self else { return nil }
    return text.removingBytePrefix(MeasureKey.occurrences(ofBehaviour: "").description)
  }
}

extension EnvironmentSetting {
  private static let unsupported = "behaviours that the system lacks"

  /// One for each group with behaviours. Reports depend on results.json alone, so it has their
  /// words, as `name: words; name: words`.
  static func behaviours(of plan: TestPlan) -> [EnvironmentSetting] {
    plan.allGroups.compactMap { group in
      let entries = plan.behaviours(of: group).map { "\($0.name): \($0.words)" }
      if entries.isEmpty { return nil }
      return EnvironmentSetting(name(ofBehavioursIn: group.id), entries.joined(separator: "; "))
    }
  }

  fileprivate static func name(ofBehavioursIn group: Int) -> String {
    "behaviours of group \(group)"
  }

  package static func unsupportedBehaviours(_ names: [String]) -> EnvironmentSetting {
    EnvironmentSetting(unsupported, names.joined(separator: ", "))
  }

  fileprivate var unsupportedBehaviours: [String] {
    name == Self.unsupported ? value.split(separator: ", ").map(String.init) : []
  }
}

extension QueueResult {
  package var hasBehaviours: Bool { measures.contains { $0.key.behaviourName != nil } }

  package var groupID: Int { GroupPlan.id(inQueueName: description.name) }

  package var hasUnknownLoss: Bool {
    if case .unknown? = finding(.atLeastOnce)?.judgement { true } else { false }
  }

  fileprivate func sharesClients(with other: QueueResult) -> Bool {
    kind == other.kind && groupID == other.groupID
  }
}

extension [QueueResult] {
  /// Whether a queue, or another of its type and group, has behaviours.
  func isGenerated(_ queue: QueueResult) -> Bool {
    contains { $0.hasBehaviours && $0.sharesClients(with: queue) }
  }
}

extension RunResult {
  package var hasBehaviours: Bool { queues.contains(where: \.hasBehaviours) }

  /// The names of the behaviours that were left out of the draws, because the system lacks them.
  package var unsupportedBehaviours: [String] { environment.flatMap(\.unsupportedBehaviours) }

  /// The behaviours of a queue. A dead-letter queue has none.
  package func behaviours(of queue: QueueResult) -> [BehaviourCount] {
    let entries = setting(EnvironmentSetting.name(ofBehavioursIn: queue.groupID)) ?? ""
    let planned = entries.split(separator: "; ").map(String.init)
    return queue.measures.compactMap { measure in
      guard let name = measure.key.behaviourName else { return nil }
      let words = planned.compactMap { $0.removingBytePrefix(name + ": ") }.first ?? name
      return BehaviourCount(
        name: name, words: Readable.printable(words), occurrences: queue.count(measure.key) ?? 0)
    }
  }

  /// The behaviours of a queue, or of the source of a dead-letter queue.
  package func behaviours(affecting queue: QueueResult) -> [BehaviourCount] {
    let source = ([queue] + queues).first { $0.hasBehaviours && $0.sharesClients(with: queue) }
    return source.map(behaviours(of:)) ?? []
  }

  /// Whether a generated queue, or another of its type and group, has failed. What it leaves
  /// undecided then follows from that failure, and casts no doubt on the other groups. The same
  /// holds for a scenario's own queue beside generated ones, if it has failed to drain.
  func isInFailedGroup(_ queue: QueueResult) -> Bool {
    guard queues.isGenerated(queue) else {
      return hasBehaviours && queue.decides(.eventualDrain) && queue.violates(.eventualDrain)
    }
    return queues.contains { $0.verdict == .invalid && $0.sharesClients(with: queue) }
  }

  /// With their dead-letter queues.
  package var generatedQueues: [QueueResult] { queues.filter(queues.isGenerated) }

  /// The queues that a night may set aside: the unknown generated ones, and those whose loss a
  /// failure has left unknown.
  package var queuesSetAside: [QueueResult] {
    queues.filter { queue in
      isInFailedGroup(queue)
        ? queue.hasUnknownLoss
        : queue.verdict == .unknown && queues.isGenerated(queue)
    }
  }

  /// Whether a queue of this type is known to have lost messages, or to have lost none.
  func hasDecidedLoss(of kind: QueueKind) -> Bool {
    queues(of: kind).contains { [.held, .violated].contains($0.finding(.atLeastOnce)?.judgement) }
  }

  /// Whether a guarantee is undecided only because of a generated queue's own behaviours, which
  /// left it untested or can drop messages without evidence. If that is so for more than a quarter
  /// of the generated queues, the cause is taken to be the run's.
  func isUndecidedByBehaviours(_ guarantee: Guarantee, _ found: Judgement, of queue: QueueResult)
    -> Bool
  {
    let avoidable = queuesSetAside.count { !isInFailedGroup($0) && !lacksTracesOfDrops($0) }
    guard queues.isGenerated(queue), avoidable * 4 <= generatedQueues.count else { return false }
    if case .notExercised = found { return true }
    return queue.lacksEvidence(for: guarantee) && queue.hasOnlyPossibleDrops
  }

  /// Only quorum queues have traces. A failure therefore leaves the drops of other types without
  /// evidence in any run.
  private func lacksTracesOfDrops(_ queue: QueueResult) -> Bool {
    queue.kind != .quorum && queue.lacksEvidence(for: .atLeastOnce) && queue.hasOnlyPossibleDrops
  }
}

extension TestPlan {
  /// The behaviours of a group's queues.
  package func behaviours(of group: GroupPlan) -> [QueueUsage.Entry] {
    queues[group.queues].lazy.compactMap(\.usage).first?.behaviours ?? []
  }

  /// For each group with behaviours, a sentence that names them in words.
  package var behaviourSentences: [String] {
    allGroups.compactMap { group in
      let words = behaviours(of: group).map(\.words)
      if words.isEmpty { return nil }
      let title = groups.isEmpty ? "Behaviours" : "Behaviours of group \(group.id)"
      return Readable.printable("\(title): \(words.joined(separator: "; ")).")
    }
  }
}
