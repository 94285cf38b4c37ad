import AMQP
import Environment
import RecordingProxy
import Systems

/// One connection that publishes on some routes at a steady rate. Like most publishers it does not
/// set `mandatory`, so a message that reaches no queue is confirmed and lost.
final class LoadPublisher {
  /// A route with its schedule.
  private struct Schedule {
    let stream: LoadPlan.Stream
    /// Its position in the plan.
    let number: Int
    /// The queues with a length limit that it must not overflow while their consumers run.
    let limited: [LoadQueue]
    /// Nil unless it keeps a queue full.
    let filled: LoadQueue?
    /// How many messages it has yet to send at once.
    var backlog: Int
    var due: Instant
    var sent = 0
    var nextRefill = Instant.zero
  }

  /// A blocked or partitioned connection stops publishing here.
  private static let maxUnconfirmed = 500
  private static let maxBurst = 50

  let vhost: String
  var session: PolledSession?
  private var schedules: [Schedule]
  private let load: LoadState
  /// The position in `schedules`, by message.
  private var unconfirmed: [UInt64: Int] = [:]

  /// `numbers` are positions of the plan's streams, all in one virtual host.
  init(_ numbers: [Int], of load: LoadState) {
    let plan = load.plan
    self.load = load
    vhost = plan.streams[numbers[0]].route.vhost
    schedules = numbers.map { number in
      let stream = plan.streams[number]
      let queues = (stream.path.ends + (stream.rejection?.ends ?? [])).compactMap {
        plan.queues[$0]
      }
      return Schedule(
        stream: stream, number: number, limited: queues.filter { $0.capacity != nil && !$0.isFull },
        filled: stream.route.exchange.isEmpty ? queues.first(where: \.isFull) : nil,
        backlog: stream.backlog, due: .zero + stream.interval * number / plan.streams.count)
    }
  }

  var hasSentBacklog: Bool { schedules.allSatisfy { $0.backlog == 0 } }
  var isIdle: Bool { unconfirmed.isEmpty }

  /// Whether no publish by name to these queues waits for its confirm.
  func hasPaused(_ queues: Set<QueueName>) -> Bool {
    !unconfirmed.values.contains { schedules[$0].stream.route.isNamed(in: queues) }
  }

  func take(_ event: ChannelEvent, at now: Instant) {
    guard case .completed(let token, let outcome) = event,
      let index = unconfirmed.removeValue(forKey: token), outcome != .ok(.confirmed)
    else { return }
    // A nack by a full queue does not keep the message from the others.
    let ends = schedules[index].stream.path.ends
    let full = ends.filter { load.plan.queues[$0]?.isFull == true }
    load.add(-1, to: outcome == .indefinite(.nacked) && !full.isEmpty ? full : ends)
    schedules[index].nextRefill = now + .seconds(1)
  }

  func publish(at now: Instant, under orders: ClientOrders) {
    guard let session, session.isOpen else { return }
    for (index, schedule) in schedules.enumerated()
    where !schedule.stream.route.isNamed(in: orders.pausedPublishers) {
      let burst = min(schedule.backlog, Self.maxBurst)
      let wanted = max(burst, refill(of: schedule, at: now), schedule.due <= now ? 1 : 0)
      let count = burst > 0 ? burst : min(wanted, room(for: schedule, under: orders))
      guard count > 0, unconfirmed.count < Self.maxUnconfirmed else { continue }
      schedules[index].backlog -= burst
      // After a pause, the streams keep their distances and do not catch up.
      while schedules[index].due <= now {
        schedules[index].due = schedules[index].due + schedule.stream.interval
      }
      for _ in 0..<count {
        schedules[index].sent += 1
        let (token, publication) = load.message(
          number: schedules[index].sent, ofStream: schedule.number)
        unconfirmed[token] = index
        load.add(1, to: schedule.stream.path.ends)
        session.submit(.publish(publication), token: token)
      }
    }
  }

  private func refill(of schedule: Schedule, at now: Instant) -> Int {
    guard let queue = schedule.filled, !load.makesRoom, schedule.nextRefill <= now else { return 0 }
    return min(Self.maxBurst, (queue.fill ?? 0) + queue.prefetch - load.depth(of: queue.name))
  }

  /// Only a pause that the script asks for may overflow a queue.
  private func room(for schedule: Schedule, under orders: ClientOrders) -> Int {
    schedule.limited.filter { orders.side(ofConsumer: $0.name) != nil }
      .map { ($0.capacity ?? 0) - load.depth(of: $0.name) }.min() ?? .max
  }
}

extension LoadPlan.Route {
  fileprivate func isNamed(in queues: Set<QueueName>) -> Bool {
    exchange.isEmpty && queues.contains(QueueName(vhost: vhost, name: key))
  }
}
