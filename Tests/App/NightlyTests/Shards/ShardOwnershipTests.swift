import Program
import Nightly
import Testing

@Suite struct ShardOwnershipTests {
  private func makePlan(cells count: Int, rounds: Int) -> NightPlan {
    let cells = (0..<count).map { sampleCell("cell\($0)") }
    var plan = sampleNight(1, cells: cells, records: []).plan
    for round in 0..<rounds {
      for cell in cells {
        plan.runs.append(
          PlannedRun(cell: cell.id, seed: UInt64(round + 100), purpose: .fresh, round: round))
      }
    }
    return plan
  }

  private func owners(of run: PlannedRun, in plan: NightPlan, among count: Int) -> [Int] {
    (1...count).filter { Shard(index: $0, count: count).owns(run, in: plan) }
  }

  @Test(arguments: [1, 2, 3, 4, 7, 40], [1, 2, 5, 8])
  func everyRunHasOneOwnerAndTheLoadIsEven(shards: Int, cells: Int) {
    let plan = makePlan(cells: cells, rounds: 3)
    var reordered = plan
    reordered.cells.reverse()
    var loads = [Int](repeating: 0, count: shards)
    for run in plan.runs {
      let found = owners(of: run, in: plan, among: shards)
      #expect(found.count == 1)
      #expect(found == owners(of: run, in: reordered, among: shards))
      if run.purpose == .canary { #expect(found == [1]) }
      for owner in found where run.purpose == .fresh { loads[owner - 1] += 1 }
    }
    let spread = (loads.max() ?? 0) - (loads.min() ?? 0)
    #expect(spread <= 1, "\(loads)")
  }

  @Test func aCellStaysWithOneShardIfThereAreEnough() {
    var plan = makePlan(cells: 8, rounds: 3)
    plan.runs.insert(PlannedRun(cell: plan.cells[2].id, seed: 7, purpose: .retest), at: 1)
    for cell in plan.cells {
      let runs = plan.runs.filter { $0.cell == cell.id }
      #expect(Set(runs.flatMap { owners(of: $0, in: plan, among: 4) }).count == 1)
    }
  }

  @Test func aShardIsParsed() throws {
    #expect(try Shard(parsing: "2/4") == Shard(index: 2, count: 4))
  }

  @Test(arguments: ["", "2", "0/4", "5/4", "1/0", "-1/4", "1/4/", "a/b", "1/1001", "1/-1"])
  func aBadShardIsAUsageError(text: String) {
    let failure = #expect(throws: CommandFailure.self) { try Shard(parsing: text) }
    #expect(failure?.status == ExitStatus.usage)
  }
}
