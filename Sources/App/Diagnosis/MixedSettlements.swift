import Environment
import Harness
import Judging
import Operations

/// The sign of `stale-ack-tags`: one settlement covered deliveries from before and after the
/// promotion of a mirror. The new master then counts the later ones as unacked until their channel
/// closes, although it has removed or requeued them.
struct MixedSettlements {
  private struct Mixed {
    let session: SessionID
    let at: Instant
    let deliveries: Int
  }

  /// By how much the logged time of a promotion may differ from when its clients saw it.
  private static let slack = Duration.seconds(1)

  private let history: History
  private let queue: QueueID
  private var mixed: [Mixed] = []
  private var clients: [SessionID: ClientID] = [:]
  private var closes: [SessionID: Instant] = [:]

  init(of queue: QueueID, in history: History, promotions: [Instant]) {
    (self.history, self.queue) = (history, queue)
    let own = Set(history.header.clients.filter { $0.queue == queue }.map(\.id))
    var held: [SessionID: [(tag: UInt64, at: Instant)]] = [:]
    for timed in history.events {
      switch timed.event {
      case .sessionOpened(let opening) where own.contains(opening.client):
        clients[opening.session] = opening.client
      case .sessionLost(let session, _): closes[session] = timed.at
      case .settled(let settlement):
        let times = held[settlement.session, default: []].filter { settlement.covers($0.tag) }
          .map(\.at)
        held[settlement.session]?.removeAll { settlement.covers($0.tag) }
        guard times.count > 1, let first = times.first, let last = times.last,
          promotions.contains(where: { first <= $0 + Self.slack && $0 <= last + Self.slack })
        else { continue }
        mixed.append(Mixed(session: settlement.session, at: timed.at, deliveries: times.count))
      default:
        guard let receipt = timed.event.anyReceipt, clients[receipt.session] != nil else {
          continue
        }
        held[receipt.session, default: []].append((receipt.tag, timed.at))
      }
    }
  }

  /// Whether each starved consumer made such a settlement on its channel, and whether they account
  /// for all that the final drain left.
  func explain(_ result: QueueResult, plan: TestPlan) -> Bool {
    let stalls = result.finding(.progress)?.witnesses ?? []
    let areStarved = stalls.allSatisfy { stall in
      inForce(at: stall.to).contains { clients[$0.session] == stall.client }
    }
    return !mixed.isEmpty && areStarved && (!result.violates(.eventualDrain) || explainDrain(plan))
  }

  /// A stall that lasts until the end may be dated just after its session has closed.
  private func inForce(at instant: Instant) -> [Mixed] {
    mixed.filter { one in
      one.at <= instant && closes[one.session].map { instant <= $0 + Self.slack } != false
    }
  }

  /// Such a queue is really empty, so it must pass the check for losses as an empty one.
  private func explainDrain(_ plan: TestPlan) -> Bool {
    var corrected = history
    let index = history.events.lastIndex {
      if case .broker(let seen) = $0.event {
        seen.kind == .undrained && seen.queue == queue
      } else {
        false
      }
    }
    guard let index, case .broker(var seen) = history.events[index].event,
      var counts = seen.emptiness, !counts.queues.isEmpty
    else { return false }
    let limit = inForce(at: history.events[index].at).reduce(0) { $0 + $1.deliveries - 1 }
    guard counts.queues.allSatisfy({ $0.ready == 0 && $0.unacknowledged ?? .max <= limit }) else {
      return false
    }
    for place in counts.queues.indices { counts.queues[place].unacknowledged = 0 }
    for place in counts.replicas.indices { counts.replicas[place].depth = 0 }
    counts.looks = 2
    (seen.kind, seen.evidence) = (.drained, .emptiness(counts))
    corrected.events[index].event = .broker(seen)
    let judged = try? HistoryJudge.judge(corrected, plan: plan)
    return judged?.run.queues.first { $0.description.id == queue }?.undocumentedLosses == 0
  }
}
