import AMQP
import Environment
import Systems

/// One connection that publishes on some routes at a steady rate. Like most publishers it does not
/// set `mandatory`, so a message that reaches no queue is confirmed and lost.
final class LoadPublisher {
  /// A route with its schedule.
  struct Stream {
    let route: MessageFlow.Route
    /// Its number in the history.
    let number: Int
    /// How many messages it has yet to send at once.
    var backlog: Int
    var due: Instant
  }

  /// A blocked or partitioned connection stops publishing here.
  private static let mostUnconfirmed = 500

  let vhost: String
  var session: PolledSession?
  private var streams: [Stream]
  private let interval: Duration
  private let recorder: RehearsalRecorder
  /// The position in `streams`, by message.
  private var unconfirmed: [UInt64: Int] = [:]

  init(_ streams: [Stream], interval: Duration, recorder: RehearsalRecorder) {
    (self.streams, self.interval, self.recorder) = (streams, interval, recorder)
    vhost = streams[0].route.vhost
  }

  var hasSentBacklog: Bool { streams.allSatisfy { $0.backlog == 0 } }
  var isIdle: Bool { unconfirmed.isEmpty }

  /// Whether no publish by name to these queues waits for its confirm.
  func hasPaused(_ queues: Set<MessageFlow.Place>) -> Bool {
    !unconfirmed.values.contains { streams[$0].route.isNamed(in: queues) }
  }

  func take(_ event: ChannelEvent) {
    guard case .completed(let token, let outcome) = event,
      unconfirmed.removeValue(forKey: token) != nil, outcome == .ok(.confirmed)
    else { return }
    recorder.record(.confirmed, message: Int(token))
  }

  func publish(at now: Instant, except paused: Set<MessageFlow.Place>) {
    guard let session, session.isOpen else { return }
    for index in streams.indices where !streams[index].route.isNamed(in: paused) {
      let burst = min(streams[index].backlog, 10)
      guard burst > 0 || streams[index].due <= now, unconfirmed.count < Self.mostUnconfirmed
      else { continue }
      streams[index].backlog -= burst
      // After a pause, the streams keep their distances and do not catch up.
      while streams[index].due <= now { streams[index].due = streams[index].due + interval }
      for _ in 0..<max(1, burst) {
        let (route, message) = (streams[index].route, recorder.send(on: streams[index].number))
        var properties = BasicProperties.persistent
        (properties.headers, properties.messageID) = (route.headers, "\(message)")
        unconfirmed[UInt64(message)] = index
        let publication = Publication(
          exchange: route.exchange, routingKey: route.key, mandatory: false, properties: properties,
          body: Array(repeating: 0, count: 100))
        session.submit(.publish(publication), token: UInt64(message))
      }
    }
  }
}

extension MessageFlow.Route {
  fileprivate func isNamed(in queues: Set<MessageFlow.Place>) -> Bool {
    exchange.isEmpty && queues.contains(MessageFlow.Place(vhost: vhost, name: key))
  }
}
