import Environment
package import Harness
package import Operations

/// Gives each queue a small random combination of behaviours.
///
/// A plan never names it: planning replaces it with one queue group of `CombinedWorkload` for each
/// draw. A parameter that the user sets is fixed in every draw, so 0 excludes a behaviour.
package struct GeneratedWorkload: Workload {
  package static let name = "generated"
  package static let summary =
    "a few behaviours of clients, queue and operator, drawn for each queue"
  package static let parameters = CombinedWorkload.parameters
  package static let minimumConfirmed = CombinedWorkload.minimumConfirmed

  private let fixed: CombinedWorkload

  package init(seed: UInt64, parameters: WorkloadSettings) {
    fixed = CombinedWorkload(seed: seed, parameters: parameters)
  }

  /// The clients that all draws have in common.
  package func clients(nodes: [NodeID], queues: [QueueDescription]) -> [ClientPlan] {
    fixed.clients(nodes: nodes, queues: queues)
  }
}

/// The sequence of combinations that one seed draws.
///
/// Each has a few behaviours, because leaving most out lets the rest go deep. It prefers the pairs
/// of behaviours that earlier combinations lack.
package struct CombinationDraws {
  private static let sizes: ClosedRange<Int64> = 4...8
  /// The base parameters that are drawn too, each in two of three combinations.
  private static let dials: [(name: String, values: Behaviour.Values)] = [
    ("publish-interval-ns", .milliseconds(100...400)), ("prefetch", .count(1...100, atMost: 100)),
    ("hold-ns", .milliseconds(2...1_000)), ("payload-max-bytes", .kibibytes(1...32)),
    (CombinedWorkload.lifetime.name, .milliseconds(20...3_000)),
  ]
  private static let all = Behaviour.all
  private static let areCompatible = all.map { one in all.map { one.conflict(with: $0) == nil } }

  private let fixed: [WorkloadSettings.Entry]
  /// Indexes into `all`.
  private let forced: [Int]
  private let free: [Int]
  private var draws: SeededGenerator
  /// How often each pair has been drawn.
  private var pairs = all.map { _ in all.map { _ in 0 } }
  private var uses = all.map { _ in 0 }

  /// `fixed` are the parameters that the user has set.
  package init(seed: UInt64, fixed: [WorkloadSettings.Entry] = []) {
    self.fixed = fixed
    let values = Self.all.map { behaviour in
      fixed.last { $0.name == behaviour.parameter.name }?.value
    }
    forced = values.indices.filter { values[$0] ?? 0 != 0 }
    free = values.indices.filter { values[$0] == nil }
    draws = SeededGenerator(seed: seed, stream: 0x6265_6861)
  }

  /// The parameters of the next combination that differ from the defaults.
  package mutating func next() -> [WorkloadSettings.Entry] {
    var chosen = withNeeds(forced) ?? forced
    var unfit: [String] = []
    let size = Int(draws.draw(in: Self.sizes))
    while chosen.count < size, let next = best(beside: chosen, where: { !unfit.contains($0.name) })
    {
      if let larger = withNeeds(chosen + [next], from: chosen.count) {
        chosen = larger
      } else {
        unfit.append(Self.all[next].name)
      }
    }
    for one in chosen {
      uses[one] += 1
      for other in chosen where other != one { pairs[one][other] += 1 }
    }
    var entries = fixed
    let endsSubscriptions = chosen.contains { Self.all[$0].values.isWeight }
    for (name, values) in Self.dials {
      let (value, isDrawn) = (draw(values), draws.index(of: 3) > 0)
      guard isDrawn, endsSubscriptions || name != CombinedWorkload.lifetime.name,
        !fixed.contains(where: { $0.name == name })
      else { continue }
      entries.append(WorkloadSettings.Entry(name, value))
    }
    for index in chosen.sorted() where !forced.contains(index) {
      let behaviour = Self.all[index]
      entries.append(WorkloadSettings.Entry(behaviour.parameter.name, draw(behaviour.values)))
    }
    return entries
  }

  private mutating func draw(_ values: Behaviour.Values) -> Int64 {
    draws.magnitude(in: values.drawn) * values.unit
  }

  /// The behaviours with what those from `first` on need; nil if something excludes that.
  private mutating func withNeeds(_ behaviours: [Int], from first: Int = 0) -> [Int]? {
    var (chosen, place) = (behaviours, first)
    while place < chosen.count {
      defer { place += 1 }
      guard let need = Self.all[chosen[place]].need,
        !chosen.contains(where: { Self.all[$0].traits.contains(need) })
      else { continue }
      guard let supplier = best(beside: chosen, where: { $0.traits.contains(need) }) else {
        return nil
      }
      chosen.append(supplier)
    }
    return chosen
  }

  /// The compatible behaviour that adds most new pairs. The first of a combination is one of those
  /// that have been drawn least.
  private mutating func best(beside chosen: [Int], where fits: (Behaviour) -> Bool) -> Int? {
    var (best, highest) = ([Int](), Int.min)
    for candidate in free
    where !chosen.contains(candidate) && fits(Self.all[candidate])
      && chosen.allSatisfy({ Self.areCompatible[candidate][$0] })
    {
      let gain =
        chosen.isEmpty ? -uses[candidate] : chosen.count { pairs[candidate][$0] == 0 }
      if gain > highest { (best, highest) = ([], gain) }
      if gain == highest { best.append(candidate) }
    }
    return best.isEmpty ? nil : best[draws.index(of: best.count)]
  }
}

extension SeededGenerator {
  /// A positive number of the range, with each power of two about equally likely.
  mutating func magnitude(in range: ClosedRange<Int64>) -> Int64 {
    let doublings =
      (range.upperBound / range.lowerBound).bitWidth
      - (range.upperBound / range.lowerBound).leadingZeroBitCount
    let lowest = range.lowerBound << Int64(index(of: doublings))
    return draw(in: lowest...min(range.upperBound, 2 * lowest - (lowest > 1 ? 1 : 0)))
  }
}
