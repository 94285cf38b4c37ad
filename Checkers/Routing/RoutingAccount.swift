import Environment
import Harness
import Operations

/// Places every confirmed message of the routing workload, once for each queue that owed it.
///
/// A queue owes a message if its binding was certainly in force. The publishes are mandatory, so a
/// message that was confirmed and not returned was also routed to at least one queue. If none
/// received it, one of those that can have been bound lost it. A missing copy that a queue may not
/// have owed is undecided.
struct RoutingAccount {
  private typealias Placement = QueueAccount.Placement

  /// A queue that was or may have been bound, and did not receive the message.
  private struct Candidate {
    var queue: Int
    var isBound: Bool
    /// When the queue had certainly delivered all that it had; nil if it was not audited.
    var audit: Instant?
    /// What became of the message if it was routed to this queue; nil if that cannot be decided.
    var ifRouted: Placement?
    var reach: ClusterStability.Reach
  }

  private(set) var account: QueueAccount
  private let template: QueueDescription
  private let queues: [BoundQueue]
  private let stability: ClusterStability
  private let criteria: Criteria

  init(
    of messages: [RoutedMessage], in queues: [BoundQueue], template: QueueDescription,
    _ stability: ClusterStability, criteria: Criteria
  ) {
    account = QueueAccount(queue: template.id)
    self.template = template
    self.queues = queues
    self.stability = stability
    self.criteria = criteria
    for message in messages where !message.isReturned {
      if let end = message.end { place(message, during: message.start...max(message.start, end)) }
    }
    for queue in queues { placeFences(of: queue) }
  }

  /// A fence is owed like any confirmed message. Those that are still on their way when another
  /// ends the audit go when the client deletes its queue.
  private mutating func placeFences(of queue: BoundQueue) {
    let isReplicated = queue.isDurable && template.kind.usesMajority
    for (id, span) in queue.confirmedFences where queue.received[id] == nil {
      let audit = queue.audit(after: span)
      if audit == nil, let last = queue.lastAudit, span.lowerBound <= last { continue }
      guard
        let placement = outcome(
          in: queue, since: span.lowerBound, audit: audit, isReplicated: isReplicated)
      else { continue }
      if case .dropped = placement { continue }
      account.missing.append(.init(id, in: .bound(number: queue.number), placement))
      guard placement == .lost, let audit, account.witnesses.count < criteria.witnessLimit else {
        continue
      }
      let text =
        "a message to \(queue.name(template)), published at \(span.lowerBound.text), "
        + "was confirmed and never delivered"
      account.witnesses.append(
        Witness(message: .foreign, from: span.lowerBound, to: audit, text: WitnessText(text)))
    }
  }

  private mutating func place(_ message: RoutedMessage, during span: ClosedRange<Instant>) {
    let receivers = queues.count { $0.received[message.id] != nil }
    let candidates = queues.indices.compactMap { candidate($0, for: message, during: span) }
    guard receivers > 0 || !candidates.isEmpty else { return }
    account.confirms += 1
    account.delivered += receivers
    let isRoutedForSure = candidates.contains { $0.isBound && $0.reach == .reachable }
    // The most harmless explanation decides: the message may have gone to that queue alone.
    let sole =
      receivers > 0 || isRoutedForSure
      ? nil : candidates.min { Self.rank($0) < Self.rank($1) }
    for candidate in candidates {
      if candidate.queue == sole?.queue {
        record(candidate.ifRouted, of: message, candidate, isSole: true)
      } else if candidate.isBound {
        record(placement(in: candidate), of: message, candidate, isSole: false)
      } else if criteria.rules.countsUndecidedCopies {
        record(nil, of: message, candidate, isSole: false)
      }
    }
  }

  private static func rank(_ candidate: Candidate) -> (Int, Int) {
    let bound = candidate.isBound ? 0 : 1
    return switch candidate.ifRouted {
    case .dropped?, nil: (0, bound)
    case .unaccounted?: (1, bound)
    case .lost?: (2, bound)
    }
  }

  /// A classic queue gets nothing while its node is unreachable. A mirrored queue does, unless all
  /// its replicas are, which the history does not show.
  private func placement(in candidate: Candidate) -> Placement? {
    guard candidate.reach != .reachable, queues[candidate.queue].isDurable else {
      return candidate.ifRouted
    }
    if template.kind == .plain, candidate.reach == .uncertain { return nil }
    return Placement(.unreachableQueue, hasEvidence: template.kind == .plain)
  }

  private func candidate(
    _ index: Int, for message: RoutedMessage, during span: ClosedRange<Instant>
  ) -> Candidate? {
    let queue = queues[index]
    guard queue.received[message.id] == nil else { return nil }
    let isReplicated = queue.isDurable && template.kind.usesMajority
    var isBound = false
    switch queue.route(of: message, during: span, isReplicated: isReplicated, stability) {
    case .unbound: return nil
    case .uncertain: break
    case .bound: isBound = true
    }
    let audit = queue.audit(after: span)
    let home =
      queue.isDurable && template.kind == .mirrored ? nil : queue.location(at: span.lowerBound)
    return Candidate(
      queue: index, isBound: isBound, audit: audit,
      ifRouted: outcome(in: queue, since: message.start, audit: audit, isReplicated: isReplicated),
      reach: isReplicated
        ? .reachable : stability.model.reach(of: home, from: message.node, in: span))
  }

  private func outcome(
    in queue: BoundQueue, since start: Instant, audit: Instant?, isReplicated: Bool
  ) -> Placement? {
    let end = audit ?? Instant(nanoseconds: .max)
    let later = start...max(start, end)
    if !queue.isDurable {
      let hasEnded = audit == nil && !queue.owesAudit(since: start, stability)
      let survival = stability.model.survival(ofTransientOn: queue.location(at: start), in: later)
      if hasEnded || survival == .unreachable { return .dropped(.transientQueue) }
      if survival == .uncertain { return nil }
    } else if !isReplicated, stability.disturbances(in: later).contains(where: \.destroysData) {
      return .unaccounted(.possiblyDropped(.destroyedReplicas))
    }
    return audit == nil ? .unaccounted(.notDrained) : .lost
  }

  private mutating func record(
    _ placement: Placement?, of message: RoutedMessage, _ candidate: Candidate, isSole: Bool
  ) {
    let queue = queues[candidate.queue]
    guard let placement else {
      return account.undecided.append(.init(message.id, in: .bound(number: queue.number)))
    }
    account.missing.append(.init(message.id, in: .bound(number: queue.number), placement))
    guard placement == .lost, let audit = candidate.audit,
      account.witnesses.count < criteria.witnessLimit
    else { return }
    let problem =
      isSole
      ? "was confirmed and not returned, but reached no queue"
      : "was confirmed and did not reach \(queue.name(template))"
    var witness = message.witness(problem, to: audit)
    witness.message = .foreign
    witness.routeTrait = queue.trait(of: message, stability)
    account.witnesses.append(witness)
  }
}
