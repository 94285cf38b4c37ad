import Environment
import Harness
import Operations
import Record

extension HistoryRecord {
  /// A channel that waits for its queue outlives its client. If the queue is blocked, as it is
  /// while it synchronises a mirror, that lasts until the queue's next delivery. Returns its time;
  /// nil unless the session was lost while this request waited for a silent queue.
  func endOfChannel(blockedIn request: RequestRecord) -> Int64? {
    guard criteria.rules.releasesAreInstants, request.session >= 0,
      request.outcome == .pending || request.outcome == .indeterminate,
      let lostAt = sessions[Int(request.session)].lostAt,
      case let silentFrom = lostAt - FaultEffects.transit.nanoseconds,
      request.invokedAt <= silentFrom
    else { return nil }
    let deliveries = queues[Int(request.queue)].holds
    let next = deliveries.firstPlace { holds[Int($0)].receivedAt < silentFrom }
    guard next < deliveries.count else { return nil }
    let resumedAt = holds[Int(deliveries[next])].receivedAt
    return lostAt < resumedAt ? resumedAt : nil
  }
}
