import Checkers
package import Harness
import Operations

extension QueueResult {
  /// Confirmed messages that are not known to be delivered, dropped or lost. Results from before
  /// rules 3 count only those that were never delivered.
  package var unaccounted: Int { count(.unaccounted) ?? openConfirmed }

  /// How many messages have one of the two allowed outcomes, without the unaccounted ones that
  /// its measure includes.
  package func allowed(as fate: Fate) -> Int {
    let exemptions = count(.unaccounted) == nil ? [] : finding(.atLeastOnce)?.exemptions ?? []
    let possible = exemptions.filter { !$0.hasEvidence && $0.exemption.fate == fate }
    return max(0, (count(fate.measure) ?? 0) - possible.reduce(0) { $0 + $1.count })
  }

  /// Whether an exemption could explain every unaccounted message, although it has no evidence.
  var hasOnlyPossibleDrops: Bool {
    guard let unaccounted = count(.unaccounted) else { return openConfirmed == 0 }
    let possible = finding(.atLeastOnce)?.exemptions.filter { !$0.hasEvidence } ?? []
    return unaccounted <= possible.reduce(0) { $0 + $1.count }
  }

  /// The finding about a client that had not recovered at the end, if that is no certain violation.
  package var unrecoveredClient: Finding? {
    finding(.progress).flatMap { $0.judgement != .violated && !$0.witnesses.isEmpty ? $0 : nil }
  }

  /// Makes the verdict depend on what the account found, unless the user waived `at-least-once`,
  /// and on a stuck client where `progress` is claimed.
  /// `generatorVersion` is nil if the history has no plan.
  mutating func requireAccount(of queue: QueuePlan, generatorVersion: Int?) {
    // Before version 3, `dead-letter` itself left it out for at-most-once dead-lettering.
    let wasOmitted =
      (generatorVersion ?? .max) < 3 && queue.deadLettersAtMostOnce && !concerns(.atLeastOnce)
    if wasOmitted || (claimed.contains(.atLeastOnce) && unaccounted > 0) {
      claimed.removeAll { $0 == .atLeastOnce }
      required.insert(.atLeastOnce, at: 0)
    }
    if claimed.contains(.progress), unrecoveredClient != nil {
      claimed.removeAll { $0 == .progress }
      required.append(.progress)
    }
    // Without a plan, nothing says that a dead letter may be lost.
    if generatorVersion == nil, count(.lostDeadLetter) ?? 0 > 0, !concerns(.deadLetters) {
      claimed.append(.deadLetters)
    }
  }
}
