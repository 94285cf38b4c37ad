import AMQP
import Applications
import Environment
import Operations

/// The flows of one program, its subscriptions and the errors that it gets.
struct ProgramFlows {
  /// The errors with one reply code, in answer to one method.
  struct Errors {
    let kind: [UInt16]
    var text: String
    let cause: ApplicationFinding.Cause?
    var pace = PaceComparison()
  }

  private static let maxFlows = 1_000
  /// A standby asks for its queue at least this often.
  private static let pollInterval = Duration.seconds(10)

  /// In the order in which they began.
  private(set) var flows: [Flow] = []
  private(set) var errors: [Errors] = []
  /// Whether a subscription to a temporary queue has ended in a way that the program could see.
  private(set) var hasLostTemporaryQueue = false
  /// The answers that another connection has an exclusive queue.
  var lockRefusals = Pace()
  private var places: [Flow.Key: Int] = [:]
  private var subscriptions: [QueueID: Int] = [:]
  private var lastRequests: [QueueID: Instant] = [:]

  subscript(key: Flow.Key) -> Flow? { places[key].map { flows[$0] } }

  mutating func add(
    _ key: Flow.Key, on channel: SessionID? = nil, at now: Instant, _ faults: FaultPeriod?
  ) {
    if let place = places[key] { return flows[place].add(on: channel, at: now, faults) }
    guard flows.count < Self.maxFlows else { return }
    places[key] = flows.count
    flows.append(Flow(key))
    flows[flows.count - 1].add(on: channel, at: now, faults)
  }

  /// The program may no longer want the messages of this exchange.
  mutating func unbind(from exchange: String) {
    guard let place = places[.consuming(from: .temporary(exchange: exchange))] else { return }
    flows[place].isUnbound = true
  }

  mutating func add(_ notice: CloseNotice, text: String, at now: Instant, _ faults: FaultPeriod?) {
    let kind = [notice.replyCode, notice.classID, notice.methodID]
    let place = errors.firstIndex { $0.kind == kind } ?? errors.count
    if place == errors.count { errors.append(Errors(kind: kind, text: text, cause: notice.cause)) }
    errors[place].text = text
    errors[place].pace.add(at: now, faults)
  }

  mutating func noteFault(at now: Instant, after faults: FaultPeriod) {
    for place in flows.indices { flows[place].noteFault(at: now, after: faults) }
  }

  mutating func noteInterruption() {
    for place in flows.indices { flows[place].countSinceInterruption = 0 }
  }

  /// A `basic.get` or a `basic.consume`, whatever its answer.
  mutating func request(from queue: QueueID, at now: Instant) { lastRequests[queue] = now }

  mutating func changeSubscriptions(to queue: QueueID?, by change: Int) {
    if let queue {
      subscriptions[queue, default: 0] += change
    } else if change < 0 {
      hasLostTemporaryQueue = true
    }
  }

  /// When it last subscribed to a queue; nil unless it still is subscribed.
  func subscribedAt(_ queue: QueueID) -> Instant? {
    subscriptions[queue, default: 0] > 0 ? lastRequests[queue] : nil
  }

  /// Whether it is subscribed to a queue, or keeps asking for its messages.
  func isWaiting(for queue: QueueID, at now: Instant) -> Bool {
    subscriptions[queue, default: 0] > 0
      || lastRequests[queue].map { now - $0 < Self.pollInterval } == true
  }
}
