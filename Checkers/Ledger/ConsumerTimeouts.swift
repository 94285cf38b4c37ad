import Environment
import Harness
import Record

/// When a consumer timeout can have requeued a delivery whose consumer stayed connected; instants
/// in nanoseconds.
///
/// The broker's clock starts before the client receives the message, and its cancel may arrive
/// after the redelivery. The tolerance for both is half the timeout, and at most one second. The
/// clock also runs while a disturbance holds up the delivery or its ack.
struct ConsumerTimeouts {
  private let record: HistoryRecord
  private let life: SignsOfLife
  private let disturbances: FaultEffects

  init(in record: HistoryRecord, life: SignsOfLife, under effects: FaultEffects) {
    self.record = record
    self.life = life
    // Earlier rules did not follow a delivery's way to its client.
    disturbances = record.criteria.rules.faultsReachChannels ? effects.only(.disturbances) : .init()
  }

  /// At the first timeout the broker cancels the consumer, and may requeue its other deliveries.
  func expiry(of hold: Hold) -> Int64 {
    let queue = record.queues[Int(hold.queue)]
    guard let timeout = record.criteria.consumerTimeouts[queue.id] else { return .max }
    let tolerance = min(timeout / 2, .seconds(1)).nanoseconds
    let patience = timeout.nanoseconds - tolerance
    let first =
      queue.holds.lazy.map { record.holds[Int($0)] }.first { $0.session == hold.session } ?? hold
    let cancel = record.sessions[Int(hold.session)].brokerCancels.first {
      start(of: first) + patience <= $0 && hold.receivedAt <= $0 && $0 <= hold.endedAt
    }
    return min(start(of: hold) + patience, cancel.map { $0 - tolerance } ?? .max)
  }

  /// Whether a delivery can have timed out before its ack arrived, and so have led to a later one.
  func explain(_ later: Hold, afterAckOf hold: Hold) -> Bool {
    let ack = hold.endedAt.instant
    guard later.isFlagged,
      let settled = disturbances.during(from: hold.receivedAt.instant, to: ack).map(\.settled).max()
    else { return false }
    return expiry(of: hold) <= min(max(ack, settled).nanoseconds, later.receivedAt)
  }

  private func start(of hold: Hold) -> Int64 {
    let arrival = hold.receivedAt.instant
    let onset = disturbances.during(from: arrival, to: arrival).map(\.from).min()
    return onset.map { max($0.nanoseconds, life.sent(hold)) } ?? hold.receivedAt
  }
}
