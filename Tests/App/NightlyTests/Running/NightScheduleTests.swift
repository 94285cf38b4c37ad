import Execution
import Planning
import Testing

@testable import Nightly

@Suite struct NightScheduleTests {
  private typealias Needs = NightSchedule.Needs

  private static func run(
    _ name: String, round: Int = 0, _ purpose: PlannedRun.Purpose = .fresh
  ) -> PlannedRun {
    PlannedRun(cell: sampleCell(name).id, seed: UInt64(round), purpose: purpose, round: round)
  }

  /// The cells `a` and `c` can share a cluster, as can `b` and `d`.
  private static func alternating(rounds: Int, workers: Int) -> NightSchedule {
    let names = ["a", "b", "c", "d"]
    var needs: [CellID: Needs] = [:]
    for (index, name) in names.enumerated() {
      needs[sampleCell(name).id] = Needs(cluster: index % 2)
    }
    let runs = (0..<rounds).flatMap { round in names.map { run($0, round: round) } }
    return NightSchedule(runs, needs: needs, workers: workers)
  }

  /// The keys that each worker takes if all runs last equally long.
  private static func play(_ schedule: NightSchedule, keepsClusters: Bool = true) -> [[String]] {
    var schedule = schedule
    let workers = schedule.active.indices
    var taken = [[String]](repeating: [], count: workers.count)
    while !schedule.pending.isEmpty {
      for worker in workers {
        if let run = schedule.start(on: worker) { taken[worker].append(run.key) }
      }
      for worker in workers { schedule.finish(on: worker, hasCluster: keepsClusters) }
    }
    return taken
  }

  @Test func `the canary and retests come before the rounds`() {
    let runs = [
      Self.run("canary", .canary), Self.run("b", .retest), Self.run("a", round: 2), Self.run("a"),
      Self.run("a", round: 1),
    ]
    let needs = [sampleCell("a").id: Needs(cluster: 0)]
    let order = Self.play(NightSchedule(runs, needs: needs, workers: 1))
    #expect(order == [["canary-0", "b-0", "a-2", "a-0", "a-1"]])
  }

  @Test func `one worker finishes the first round, then looks one round ahead`() {
    let order = Self.play(Self.alternating(rounds: 3, workers: 1))[0]
    #expect(order.joined(separator: " ") == "a-0 c-0 b-0 d-0 b-1 d-1 b-2 d-2 a-1 c-1 a-2 c-2")
  }

  @Test func `without a cluster the order is that of the plan`() {
    let order = Self.play(Self.alternating(rounds: 1, workers: 1), keepsClusters: false)
    #expect(order == [["a-0", "b-0", "c-0", "d-0"]])
  }

  @Test func `two workers keep a cluster each`() {
    let order = Self.play(Self.alternating(rounds: 2, workers: 2))
    #expect(order == [["a-0", "c-0", "a-1", "c-1"], ["b-0", "d-0", "b-1", "d-1"]])
  }

  @Test func `cells are covered evenly wherever the budget ends`() {
    var counts: [Character: Int] = ["a": 0, "b": 0, "c": 0, "d": 0]
    for key in Self.play(Self.alternating(rounds: 12, workers: 1))[0] {
      counts[key[key.startIndex], default: 0] += 1
      let (least, most) = (counts.values.min() ?? 0, counts.values.max() ?? 0)
      #expect(most - least <= 2)
    }
    #expect(counts.values.allSatisfy { $0 == 12 })
  }

  @Test func `runs that need one resource never overlap`() {
    let host = Needs(cluster: nil, resources: ["host one"])
    var schedule = NightSchedule(
      [Self.run("a"), Self.run("b"), Self.run("c")],
      needs: [sampleCell("a").id: host, sampleCell("b").id: host], workers: 3)
    let first = (0..<3).map { schedule.start(on: $0)?.key }
    #expect(first == ["a-0", "c-0", nil])
    schedule.finish(on: 0, hasCluster: false)
    let second = schedule.start(on: 2)
    #expect(second?.key == "b-0")
  }

  @Test func `a fixed address block is a resource and rules out reuse`() {
    var system = SystemSpec(.rabbitmq)
    #expect(CellProfiles.resources(of: system).isEmpty && system.isReusable)
    system.netOctet = 7
    #expect(CellProfiles.resources(of: system) == ["octet 7"])
    #expect(!system.isReusable)
  }
}
