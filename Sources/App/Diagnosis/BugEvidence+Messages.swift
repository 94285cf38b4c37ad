import Checkers
import Environment
import Harness
import Judging
import Operations

/// The signs of three bugs that repeat or lose single messages. One storm often shows several of
/// them in one queue, so together they have to account for each violation.
extension BugEvidence {
  private struct Suspects {
    let replayed: ReplayedDeliveries
    let resent: Set<MessageID>
    let substitutions: Substitutions

    func cover(_ message: MessageID, in guarantee: Guarantee) -> Bool {
      let isStray = substitutions.strays.contains(message)
      return switch guarantee {
      case .atLeastOnce: resent.contains(message) || substitutions.lost.contains(message)
      case .flaggedRedelivery: isStray || replayed.repeated.contains(message)
      // A stray overtakes the earlier messages of its publisher.
      case .channelOrder: substitutions.strays.contains { $0.client == message.client }
      default:
        isStray || substitutions.lost.contains(message) || resent.contains(message)
          || replayed.repeated.contains(message) || replayed.requeued.contains(message)
      }
    }
  }

  /// Whether the bug of this sign has one of the violating messages, and these bugs have all.
  func accountsForMessages(_ sign: KnownBug.Sign, in queue: QueueResult, _ trace: TraceSigns?)
    -> Bool
  {
    let all = suspects(in: queue, trace)
    let own =
      switch sign {
      case .replayedDeliveries: all.replayed.repeated
      case .requeuedBySnapshot: all.replayed.requeued
      case .substitutedDeliveries: all.substitutions.lost.union(all.substitutions.strays)
      default: all.resent
      }
    let named = queue.deciding.filter(queue.violates).map { guarantee in
      (guarantee: guarantee, messages: queue.finding(guarantee)?.witnesses.map(\.message) ?? [])
    }
    return named.contains { $0.messages.contains { $0.map(own.contains) == true } }
      && named.allSatisfy { guarantee, messages in
        !messages.isEmpty
          && messages.allSatisfy { $0.map { all.cover($0, in: guarantee) } == true }
      }
  }

  private func suspects(in queue: QueueResult, _ trace: TraceSigns?) -> Suspects {
    let (id, events) = (queue.description.id, wholeHistory?.events ?? [])
    let failures = effects(on: id).only(.failures + [.leaderMoved])
    let undelivered = (queue.account?.missing ?? []).map(\.message)
    let acks = trace?.acks(of: undelivered) ?? []
    return Suspects(
      replayed: ReplayedDeliveries(of: id, in: events, replays: trace?.replays ?? []),
      resent: ResentSettlements(of: id, in: events, under: failures, acks: acks).messages,
      substitutions: Substitutions(
        of: id, in: events, acks: trace?.acksAtOverwrittenIndexes(of: undelivered) ?? []))
  }
}
