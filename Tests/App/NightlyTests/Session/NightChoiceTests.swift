import Program
import Judging
import Testing

@testable import Nightly

@Suite struct NightChoiceTests {
  /// 2026-03-05 02:00:00 UTC, four days after the first sample night.
  private static let now = 1_772_676_000

  private let fixture: ScratchStore

  init() throws { fixture = try ScratchStore() }

  private func runnable(_ cell: Cell) -> RunnableCell {
    RunnableCell(cell) { _ in throw CancellationError() }
  }

  private func planner(_ yaml: String = "seeds: 2\n") throws -> NightPlanner {
    let file = try NightlyFile(yaml: yaml, path: "nightly.yaml")
    return try NightPlanner(file: file, cells: [runnable(fixture.cell)], canary: Canary.cell())
  }

  /// Stores a night of the default planner's matrix, with one finished run and one that is not.
  @discardableResult
  private func add(
    _ number: Int, _ phase: NightStatus.Phase, shard: Shard? = nil, findings: [RunFinding] = []
  ) throws -> NightID {
    var night = fixture.night(number, findings: findings)
    night.plan.digest = try planner().digest
    night.plan.runs.append(PlannedRun(cell: fixture.cell.id, seed: 7, purpose: .fresh, round: 1))
    night.status.phase = phase
    night.status.updated = Self.now
    night.status.shard = shard
    return try fixture.add(night)
  }

  private func choose(
    _ request: NightChoice.Request = .automatic, shard: Shard? = nil, yaml: String = "seeds: 2\n",
    now: Int = NightChoiceTests.now
  ) throws -> NightChoice {
    try NightChoice(request, shard: shard, planner: planner(yaml), store: fixture.store, now: now)
  }

  @Test(
    arguments: [
      (.running, 2, "night-1", 0), (.interrupted, 2, "night-1", 0), (.ended, 2, "2026-03-05", 0),
      (.running, 3, "2026-03-05", 1), (.interrupted, 3, "2026-03-05", 0),
    ] as [(NightStatus.Phase, Int, String, Int)])
  func onlyAnUnfinishedNightOfTheSameMatrixIsResumed(
    phase: NightStatus.Phase, seeds: Int, id: String, abandoned: Int
  ) throws {
    try add(1, phase)
    let choice = try choose(yaml: "seeds: \(seeds)\n")
    #expect(choice.id.description == id)
    #expect((choice.resumed != nil) == (id == "night-1"))
    #expect(choice.abandoned.count == abandoned)
  }

  @Test func anOldNightIsResumedOnlyByItsID() throws {
    let id = try add(1, .running)
    let later = Self.now + 7_200
    #expect(try choose(now: later).resumed == nil && choose(now: later).abandoned == [id])
    #expect(try choose(.named(id), now: later).resumed != nil)
  }

  @Test func aNamedNightIsResumedOnlyWithItsMatrix() throws {
    let id = try add(1, .ended)
    let killed = try add(2, .running)
    let choice = try choose(.named(id))
    #expect(choice.resumed?.plan.id == id)
    #expect(choice.abandoned == [killed])
    let failure = fixture.failure { _ = try choose(.named(id), yaml: "seeds: 3\n") }
    #expect(failure?.status == ExitStatus.usage)
  }

  @Test func aStoreKeepsItsShard() throws {
    let (first, second) = (Shard(index: 1, count: 2), Shard(index: 2, count: 2))
    let id = try add(1, .interrupted, shard: first)
    #expect(try choose(shard: first).id == id)
    #expect(try choose(shard: second).id.description == "2026-03-05")
    for other in [second, nil] as [Shard?] {
      let failure = fixture.failure { _ = try choose(.named(id), shard: other) }
      #expect(failure?.status == ExitStatus.usage)
    }
  }

  @Test func aResumedNightKeepsItsRunsAndTakesTheCurrentSettings() throws {
    let id = try add(1, .interrupted)
    let yaml = """
      seeds: 2
      budget: 5m
      keep-nights: 3
      accepted:
        - {guarantee: at-least-once, reason: known}

      """
    let choice = try choose(yaml: yaml)
    let plan = choice.plan(after: FindingTracker())
    let stored = try fixture.store.night(id).plan
    #expect(plan.runs == stored.runs && plan.started == stored.started)
    #expect(plan.budget == .seconds(300) && plan.retention.nights == 3)
    #expect(plan.accepted.map(\.reason) == ["known"])
    #expect(try choice.remainingPlan(in: fixture.store).runs.map(\.seed) == [7])
  }

  @Test func aPreviewHasTheRetestsAndWritesNothing() throws {
    try add(1, .ended, findings: [sampleLoss])
    let before = fixture.names(in: ".")
    let plan = try choose().remainingPlan(in: fixture.store)
    #expect(plan.runs.map(\.purpose) == [.canary, .retest, .fresh, .fresh])
    #expect(fixture.names(in: ".") == before)
  }

  @Test func aNewNightSortsLastAfterTheClockWasSetBack() throws {
    let id = try add(1, .ended)
    let plan = try choose(now: 1_000).plan(after: FindingTracker())
    #expect(try plan.started > fixture.store.night(id).plan.started)
  }

  @Test func aDamagedNightIsNotResumedButCanBeLeftBehind() throws {
    try add(1, .interrupted)
    try fixture.write("{", to: "nights/night-1/night.json")
    #expect(fixture.failure { _ = try choose() }?.status == ExitStatus.corrupt)
    #expect(try choose(.new).resumed == nil)
  }

  @Test func aKilledNightIsPublishedAsIncompleteBeforeANewOne() async throws {
    let killed = try add(1, .running)
    let choice = try choose(.new)
    let driver = NightDriver(choice, in: fixture.store, cells: [], jobs: 1, observe: { _ in })
    let plan = try await driver.handOver()
    #expect(plan.id.description == "2026-03-05")
    #expect(try fixture.store.night(killed).status.phase == .interrupted)
    #expect(fixture.text("nights/night-1/summary.md").contains("Incomplete"))
  }

  @Test func aNightThatIsStoppedBeforeItsFirstRunIsPublished() async throws {
    let cells = try [runnable(fixture.cell), Canary.cell()]
    let choice = try choose()
    let driver = NightDriver(choice, in: fixture.store, cells: cells, jobs: 1, observe: { _ in })
    await driver.stop()
    let ending = try await driver.run()
    #expect(ending.isInterrupted && ending.failure == nil)
    #expect(ending.summary?.exitCode == 2)
    #expect(try choose().resumed?.records == [])
  }
}
