import Features
import Harness
import Scenarios

/// Draws the parameters of any workload from their declared defaults and ranges, and from the
/// naming conventions of the catalogue.
struct ParameterDraws {
  /// The clients and the message rate that the time parameters have to suit.
  struct Load {
    /// Messages per second and queue.
    var rate: Int
    var publishers: Int
    var consumers: Int
  }

  static let publisherCount = "publishers-per-node"
  static let consumerCounts = ["consumers-per-node", "getters-per-node", "contenders-per-node"]
  /// Pauses of loops that run whether or not there are messages.
  private static let loopPauses = ["get-pause-ns", "lifetime-ns", "churn-interval-ns"]
  private static let unroutable = "unroutable-every"
  private static let discardShare = "discarded-per-mille"
  private static let closedLoop = ["window", "think-time-ns"]
  /// In milliseconds; well below the deadline of `progress`.
  private static let longestTime = 4_000
  private static let millisecond = 1_000_000

  private let declared: [WorkloadParameter]
  private let target: GenerationTarget
  private var chosen: [WorkloadSettings.Entry] = []

  init(workload: any Workload.Type, target: GenerationTarget) {
    declared = workload.parameters
    self.target = target
  }

  /// The values that differ from their defaults, in the order of their declaration.
  var entries: [WorkloadSettings.Entry] {
    declared.compactMap { parameter in
      let drawn = value(of: parameter)
      return drawn == parameter.defaultValue ? nil : WorkloadSettings.Entry(parameter.name, drawn)
    }
  }

  /// Whether the workload has the parameter and the user has not fixed it.
  private func isFree(_ name: String) -> Bool {
    declared.contains { $0.name == name } && target.fixedParameters[name] == nil
  }

  /// Whether `traffic` may set the number of clients that these parameters count.
  func allowsTraffic(for names: [String]) -> Bool {
    names.contains { isFree($0) } && names.allSatisfy { target.fixedParameters[$0] == nil }
  }

  /// Draws counts, shares and switches, which may decide how many queues the workload has.
  mutating func drawCounts(_ draws: inout Draws) {
    let others = [Self.publisherCount, Self.unroutable] + Self.consumerCounts + Self.closedLoop
    for parameter in declared where !others.contains(parameter.name) {
      if parameter.name.hasSuffix("-ns") || parameter.name.hasSuffix("-bytes") { continue }
      if draws.percent(20), parameter.name != Self.discardShare { continue }
      let drawn = count(for: parameter, &draws)
      set(parameter.name, to: drawn)
    }
  }

  /// Streams have no basic.get and no requeues, and keep a sequence number per publishing channel.
  mutating func adaptToStream(_ draws: inout Draws) {
    for name in [
      "getters-per-node", "nacked-per-mille", "requeued-per-mille", "rejected-per-mille",
    ] {
      set(name, to: 0)
    }
    if draws.percent(30) { set(Self.unroutable, to: draws.logarithmic(4, 50)) }
  }

  mutating func setPublishers(perNode publishers: Int) {
    set(Self.publisherCount, to: publishers)
  }

  /// A kind of consumer that is off by default is sometimes added.
  mutating func setConsumers(perNode consumers: Int, _ draws: inout Draws) {
    for parameter in declared where Self.consumerCounts.contains(parameter.name) {
      if parameter.defaultValue > 0 {
        set(parameter.name, to: consumers)
      } else if draws.percent(20) {
        set(parameter.name, to: 1)
      }
    }
  }

  /// Draws times and sizes.
  mutating func drawPace(for load: Load, allowsClosedLoop: Bool, _ draws: inout Draws) {
    for parameter in declared where !Self.closedLoop.contains(parameter.name) {
      if parameter.name.hasSuffix("-ns") {
        let drawn = time(for: parameter, load: load, &draws)
        set(parameter.name, to: drawn * Self.millisecond)
      } else if parameter.name.hasSuffix("-bytes") {
        let limits = target.limits
        let largest = min(limits.largestMessage, limits.bytesPerSecond / load.rate)
        set(parameter.name, to: draws.logarithmic(24, draws.percent(75) ? 1_024 : largest))
      }
    }
    let interval = (1_000 * load.publishers + load.rate - 1) / load.rate * Self.millisecond
    set(TrafficParameters.intervalName, to: interval)
    let names = Self.closedLoop + [TrafficParameters.intervalName]
    if allowsClosedLoop, names.allSatisfy({ isFree($0) }), draws.percent(10) {
      let window = draws.logarithmic(1, min(16, Self.longestTime * Self.millisecond / interval))
      set(TrafficParameters.intervalName, to: 0)
      set("window", to: window)
      set("think-time-ns", to: interval * window)
    }
    orderBounds()
  }

  private func count(for parameter: WorkloadParameter, _ draws: inout Draws) -> Int {
    let defaultValue = Int(min(max(0, parameter.defaultValue), 1 << 40))
    let (lowest, highest) = (Int(parameter.range.lowerBound), Int(parameter.range.upperBound))
    if parameter.name == TrafficParameters.prefetchName {
      return draws.percent(8) ? 0 : draws.logarithmic(1, target.limits.largestPrefetch)
    }
    // Recent versions of RabbitMQ refuse transient queues that are not exclusive.
    if parameter.name == "durability", !target.isSimulated { return draws.pick([0, 2]) }
    if parameter.name == "transient-type", target.has(.transientQueuesDenied), !target.isSimulated {
      return 0
    }
    if parameter.name == "durable-per-node" { return 1 }
    // Even a run with few messages has to produce dead letters.
    if parameter.name == Self.discardShare { return draws.uniform(200, 600) }
    // A client keeps half of its churned queues for the audit, rounded down.
    if parameter.name == "queues-per-node" {
      return max(2, draws.logarithmic(1, target.isSimulated ? defaultValue : defaultValue * 2))
    }
    if parameter.name.hasSuffix("-per-mille") {
      if draws.percent(25) { return 0 }
      if defaultValue >= 500 { return draws.uniform(0, 1_000) }
      // Several shares may add up, and must leave deliveries that are acknowledged.
      let most = defaultValue == 0 ? 400 : min(400, defaultValue * 8)
      return draws.logarithmic(most / 16, most)
    }
    if lowest >= 0, highest <= 3 { return draws.uniform(lowest, highest) }
    return draws.logarithmic(
      max(lowest, defaultValue / 8), max(3, target.isSimulated ? defaultValue : defaultValue * 2))
  }

  /// In milliseconds.
  private func time(for parameter: WorkloadParameter, load: Load, _ draws: inout Draws) -> Int {
    // With this pause, the consumers together act as often as messages arrive.
    let matching = max(1, 1_000 * load.consumers / load.rate)
    let defaultValue = min(Int(max(0, parameter.defaultValue)) / Self.millisecond, Self.longestTime)
    if Self.loopPauses.contains(parameter.name) {
      let least = min(max(matching / 2, defaultValue / 8), Self.longestTime)
      return draws.logarithmic(least, min(least * 16, Self.longestTime))
    }
    if ["bind-interval-ns", "route-interval-ns"].contains(parameter.name) {
      return draws.logarithmic(defaultValue * 2, defaultValue * 8)
    }
    if parameter.name == "hold-ns" { return hold(matching: matching, load: load, &draws) }
    if defaultValue == 0, draws.percent(50) { return 0 }
    var most = defaultValue == 0 ? 1_000 : min(defaultValue * 8, Self.longestTime)
    // The last consumer must join during the load.
    if parameter.name == "join-interval-ns" { most = min(most, 10_000 / load.consumers) }
    return draws.logarithmic(most / 64, most)
  }

  /// Some consumers keep up easily, and others about as well as to build a backlog.
  private func hold(matching: Int, load: Load, _ draws: inout Draws) -> Int {
    guard declared.contains(where: { $0.name == TrafficParameters.intervalName }) else {
      // Without paced publishers, only the hold limits how fast messages circulate.
      return draws.logarithmic(1_000 / load.rate, min(8_000 / load.rate, Self.longestTime))
    }
    let prefetch = declared.first { $0.name == TrafficParameters.prefetchName }
    let window = prefetch.map { Int(value(of: $0)) } ?? 1
    let saturating = matching * (window == 0 ? 100 : window)
    if draws.percent(10) { return 0 }
    let drawn =
      draws.percent(50)
      ? draws.uniform(saturating / 2, saturating * 3)
      : draws.logarithmic(2, min(saturating, Self.longestTime))
    return min(drawn, Self.longestTime)
  }

  /// Keeps each parameter with `min` in its name at or below its partner with `max`.
  private mutating func orderBounds() {
    for lower in declared {
      let words = lower.name.split(separator: "-").map { String($0) }
      let name = words.map { $0 == "min" ? "max" : $0 }.joined(separator: "-")
      guard let upper = declared.first(where: { $0.name == name }) else { continue }
      let (least, most) = (Int(value(of: lower)), Int(value(of: upper)))
      guard least > most else { continue }
      set(lower.name, to: most)
      set(upper.name, to: least)
    }
  }

  private func value(of parameter: WorkloadParameter) -> Int64 {
    let name = parameter.name
    let drawn: Int64? = chosen.last(where: { $0.name == name })?.value
    let wanted: Int64 = target.fixedParameters[name] ?? drawn ?? parameter.defaultValue
    return min(max(wanted, parameter.range.lowerBound), parameter.range.upperBound)
  }

  private mutating func set(_ name: String, to value: Int) {
    chosen.append(WorkloadSettings.Entry(name, Int64(value)))
  }
}
