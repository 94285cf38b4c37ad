import Environment

/// How often something happened during one period.
struct Pace {
  /// Fewer events, or events within a shorter time, are no steady work.
  static let minCount = 4
  private static let minLength = Duration.milliseconds(750)
  /// A shorter pause does not mean that work has stopped.
  private static let minPatience = Duration.seconds(4)

  /// A program may catch up with its work for so long.
  private static let catchUp = Duration.seconds(1)

  private(set) var count = 0
  private var earlyCount = 0
  private(set) var first = Instant.zero
  private(set) var last = Instant.zero
  private var longestGap = Duration.zero

  mutating func add(at now: Instant) {
    if count == 0 { first = now } else { longestGap = max(longestGap, now - last) }
    last = now
    count += 1
    if now - first < Self.catchUp { earlyCount = count }
  }

  /// Whether it was more than a few events or one burst.
  var isSustained: Bool { count >= Self.minCount && last - first >= Self.minLength }

  /// Whether it was sustained, and still going on at the end of its period.
  func isSteady(until end: Instant) -> Bool {
    isSustained && end - last <= max(.seconds(1), longestGap * 2)
  }

  /// Whether it was too rare to be sustained, but came at intervals until the end of its period.
  func isPeriodic(until end: Instant) -> Bool {
    !isSustained && last - first >= Self.minLength && end - last <= longestGap * 2
  }

  /// How long a pause would be unlike any that it had.
  var patience: Duration { max(Self.minPatience, longestGap * 4) }

  /// Events per second from the first one on.
  func rate(until end: Instant) -> Double {
    count == 0 ? 0 : Double(count) / max(1, (end - first) / .seconds(1))
  }

  /// The rate without a burst at the beginning.
  func settledRate(until end: Instant) -> Double {
    let time = (end - first - Self.catchUp) / .seconds(1)
    return time < 1 ? rate(until: end) : min(rate(until: end), Double(count - earlyCount) / time)
  }
}

/// The first and the last event of a run's faults.
struct FaultPeriod {
  let first: Instant
  var last: Instant
}

/// The pace of one kind of event before the first fault, and since the last.
struct PaceComparison {
  private(set) var before = Pace()
  /// The latest event of the whole run.
  private(set) var last = Instant.zero
  private var latest = Pace()

  mutating func add(at now: Instant, _ faults: FaultPeriod?) {
    last = now
    guard let faults else { return before.add(at: now) }
    if latest.first < faults.last { latest = Pace() }
    latest.add(at: now)
  }

  func after(_ faults: FaultPeriod) -> Pace { latest.first < faults.last ? Pace() : latest }
}
