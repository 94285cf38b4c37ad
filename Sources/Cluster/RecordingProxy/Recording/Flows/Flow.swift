import Environment
import Operations

/// One kind of work that a program repeats: publishing to a destination, or consuming from it.
struct Flow {
  enum Destination: Hashable {
    case queue(QueueID)
    /// Reply, exclusive and other queues that are not followed, by the exchange that feeds them.
    /// Their names change with each connection.
    case temporary(exchange: String)
  }

  struct Key: Hashable {
    let isPublishing: Bool
    let destination: Destination

    static func publishing(to destination: Destination) -> Key {
      Key(isPublishing: true, destination: destination)
    }

    static func consuming(from destination: Destination) -> Key {
      Key(isPublishing: false, destination: destination)
    }
  }

  /// Bounds what a program with a channel per message can make the proxy remember.
  private static let maxChannels = 1_000
  /// A rate often varies by the first share without any cause, and rarely by the second.
  private static let rateNoise = (common: 0.05, largest: 0.15)

  let key: Key
  /// It counts the publishes that arrived, and the deliveries that were acked.
  private(set) var pace = PaceComparison()
  private var channelsBefore: [SessionID: Pace] = [:]
  /// When each channel last worked, from the first fault on.
  private var channelsAfter: [SessionID: Instant] = [:]
  /// Whether it ran again after a fault, and had ended well before the next one began.
  private(set) var hasEndedBetweenFaults = false
  /// Its messages since a failure last interrupted the program; nil if none has.
  var countSinceInterruption: Int?
  /// Whether the program has unbound it, and has had no message since.
  var isUnbound = false

  init(_ key: Key) { self.key = key }

  mutating func add(on channel: SessionID?, at now: Instant, _ faults: FaultPeriod?) {
    pace.add(at: now, faults)
    hasEndedBetweenFaults = false
    isUnbound = false
    countSinceInterruption? += 1
    guard let channel else { return }
    if faults != nil {
      if channelsAfter.count >= Self.maxChannels { channelsAfter.removeAll() }
      channelsAfter[channel] = now
    } else if channelsBefore.count < Self.maxChannels {
      channelsBefore[channel, default: Pace()].add(at: now)
    }
  }

  /// A further fault begins.
  mutating func noteFault(at now: Instant, after faults: FaultPeriod) {
    let latest = pace.after(faults)
    if latest.isSustained, !latest.isSteady(until: now) { hasEndedBetweenFaults = true }
  }

  /// Whether it ran steadily until the first fault, and does not now.
  func hasStopped(at now: Instant, _ faults: FaultPeriod) -> Bool {
    let isSilent = now - pace.last > pace.before.patience
    if pace.before.isPeriodic(until: faults.first) {
      return pace.after(faults).count == 0 || isSilent
    }
    return pace.before.isSteady(until: faults.first)
      && (!pace.after(faults).isSustained || isSilent)
  }

  /// How many channels worked steadily before the faults, and how many do now; nil unless the
  /// rate has fallen with them. A pool of channels may do the same work with fewer.
  func lostChannels(at now: Instant, _ faults: FaultPeriod) -> (
    before: Int, now: Int, isCertain: Bool
  )? {
    let steady = channelsBefore.values.filter { $0.isSteady(until: faults.first) }
    guard let slowest = steady.map({ $0.rate(until: faults.first) }).min(),
      let patience = steady.map(\.patience).max()
    else { return nil }
    let active = channelsAfter.values.count { $0 >= faults.last && now - $0 <= patience }
    let before = pace.before.rate(until: faults.first)
    let drop = before - pace.after(faults).settledRate(until: now)
    guard active < steady.count, drop >= max(slowest / 2, before * Self.rateNoise.common) else {
      return nil
    }
    return (steady.count, active, drop >= before * Self.rateNoise.largest)
  }

  /// Such as `24.8/s before the first fault and 0.0/s after the last`.
  func rates(at now: Instant, _ faults: FaultPeriod) -> String {
    func text(_ rate: Double) -> String {
      let tenths = Int((rate * 10).rounded())
      return "\(tenths / 10).\(tenths % 10)/s"
    }
    return "\(text(pace.before.rate(until: faults.first))) before the first fault and "
      + "\(text(pace.after(faults).rate(until: now))) after the last"
  }
}
