import Environment

/// Groups runs by configuration, and labels each group with the settings in which it differs.
package struct ConfigurationIndex {
  /// The label of runs without a fault.
  package static let noFault = "no fault"

  /// The runs of one configuration.
  package struct Column: Hashable, Sendable {
    /// Nil for runs without faults.
    package let schedule: String?
    /// The settings that differ from other columns, such as `5 nodes`; empty if none do.
    package let variant: String
    let system: [RunConfiguration.Setting]

    /// Unique within its index.
    package var label: String {
      let name = schedule ?? ConfigurationIndex.noFault
      return variant.isEmpty ? name : "\(name) (\(variant))"
    }
  }

  /// The column of each run, in the order of the runs.
  package let columns: [Column]

  package init(_ runs: [RunResult]) {
    var pools: [Pool] = []
    var places: [Int] = []
    for run in runs {
      let alone = Pool(run)
      if let place = pools.firstIndex(where: { $0.admits(alone) }) {
        pools[place].add(alone)
        places.append(place)
      } else {
        places.append(pools.count)
        pools.append(alone)
      }
    }
    let distinct = zip(pools, Self.variants(of: pools)).map { pool, variant in
      Column(schedule: pool.schedule, variant: variant, system: pool.configuration.system)
    }
    columns = places.map { distinct[$0] }
  }

  private static func variants(of pools: [Pool]) -> [String] {
    var parts = pools.map { $0.differences(from: pools) }
    func twins(of place: Int, in texts: [[String]]) -> [Int] {
      pools.indices.filter {
        pools[$0].schedule == pools[place].schedule && texts[$0] == texts[place]
      }
    }
    for name in pools.flatMap(\.settings).map(\.name).uniqued() {
      let before = parts
      for place in pools.indices {
        guard let text = pools[place].text(of: name) else { continue }
        if twins(of: place, in: before).contains(where: { pools[$0].text(of: name) != text }) {
          parts[place].append(text)
        }
      }
    }
    return pools.indices.map { place -> String in
      let equal = twins(of: place, in: parts)
      var texts = parts[place]
      if equal.count > 1 { texts.append("variant \(equal.count(where: { $0 <= place }))") }
      return texts.joined(separator: ", ")
    }
  }
}

/// Runs that one scenario with one set of options can have produced.
///
/// Runs record a digest that tells edited step times from drawn ones. Older runs lack it; their
/// step times are compared only between runs of one seed.
private struct Pool {
  let configuration: RunConfiguration
  /// With the step times of the first run.
  let settings: [RunConfiguration.Setting]
  private let seed: UInt64
  private var timings: [UInt64: RunTiming]
  private var seedlessDigest: String?
  // A scenario fixes either the load or its tail. Each is nil unless all runs agree on it.
  private var load: Duration?
  private var tail: Duration?

  /// A pool of one run.
  init(_ run: RunResult) {
    let configuration = RunConfiguration(run)
    let timing = RunTiming(run)
    let times = run.schedule.steps.map { Readable.setting($0.at) }.joined(separator: " / ")
    let steps = RunConfiguration.Setting("steps at", value: times, .detail)
    self.configuration = configuration
    settings = configuration.system + configuration.planned + [steps]
    seed = run.identity.seed
    timings = [run.identity.seed: timing]
    seedlessDigest = configuration.schedule == nil ? nil : run.origin?.seedlessDigest
    load = timing.load
    tail = timing.tail
  }

  var schedule: String? { configuration.schedule }

  func admits(_ run: Pool) -> Bool {
    guard configuration == run.configuration, hasLoad(of: run) else { return false }
    if let mine = seedlessDigest, let other = run.seedlessDigest, mine != other { return false }
    guard let timing = timings[run.seed] else { return true }
    return timing == run.timings[run.seed]
  }

  mutating func add(_ run: Pool) {
    timings[run.seed] = run.timings[run.seed]
    seedlessDigest = seedlessDigest ?? run.seedlessDigest
    if load != run.load { load = nil }
    if tail != run.tail { tail = nil }
  }

  func text(of name: String) -> String? { settings.first { $0.name == name }?.text }

  /// The settings that a label shows even if it is unique without them.
  func differences(from pools: [Pool]) -> [String] {
    let peers = pools.filter { $0.schedule == schedule }
    var texts: [String] = []
    for setting in settings where setting.scope != .detail {
      let others = setting.scope == .cluster ? pools : peers
      if others.contains(where: { ($0.text(of: setting.name) ?? setting.text) != setting.text }) {
        texts.append(setting.text)
      }
    }
    if peers.allSatisfy({ hasLoad(of: $0) }) { return texts }
    if let load { return texts + ["load \(Readable.setting(load))"] }
    if let tail { return texts + ["tail \(Readable.setting(tail))"] }
    return texts
  }

  /// True also if the plan of either is not known.
  private func hasLoad(of other: Pool) -> Bool {
    if (load ?? tail) == nil || (other.load ?? other.tail) == nil { return true }
    if load != nil, load == other.load { return true }
    return tail != nil && tail == other.tail
  }
}
