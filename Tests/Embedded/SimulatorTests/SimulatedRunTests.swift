import Execution
import Planning
import Environment
import Glibc
import Harness
import Operations
import Running
import TestNeeds
import Testing
import Workloads

@testable import Simulator

@Suite(.needs(.time)) struct SimulatedRunTests {
  /// What a loss of power on all hosts, a restart and a cut leave, twice the same.
  private static let faults: [FaultStep] = [
    FaultStep(id: FaultID(0), at: .seconds(2), fault: .killHost(.all)),
    FaultStep(id: FaultID(1), at: .seconds(3), fault: .start(.all)),
    FaultStep(id: FaultID(2), at: .seconds(8), fault: .restart(.random)),
    FaultStep(id: FaultID(3), at: .seconds(12), fault: .partition(.isolate(.random))),
    FaultStep(id: FaultID(4), at: .seconds(16), fault: .heal(nil)),
  ]

  @Test func aRunIsAFunctionOfItsPlan() throws {
    for faults in [[], Self.faults] {
      let plan = SimulationSamples.plan(faults, load: .seconds(18))
      let (first, second) = (try SimulatedRun(plan).run(), try SimulatedRun(plan).run())
      #expect(first.digest == second.digest)
      #expect(first.history == second.history)
      #expect(first.violations == [])
      #expect(try first.ending.get().warnings == [])
      var other = plan
      other.seed += 1
      #expect(try SimulatedRun(other).run().digest != first.digest)
    }
  }

  /// What seeds once drew and did not recover from: a start that came upon a node that another step
  /// had started already, and one that came while the nodes were still being stopped.
  private static let strayStarts: [[FaultStep]] = [
    [
      FaultStep(id: FaultID(0), at: .seconds(2), fault: .kill(.all)),
      FaultStep(id: FaultID(1), at: .seconds(3), fault: .restart(.node(NodeID(1)))),
      FaultStep(id: FaultID(2), at: .seconds(7), fault: .start(.sameAs(FaultID(0)))),
    ],
    [
      FaultStep(id: FaultID(0), at: .seconds(2), fault: .stop(.all)),
      FaultStep(id: FaultID(1), at: .milliseconds(3_200), fault: .start(.sameAs(FaultID(0)))),
    ],
  ]

  @Test(arguments: strayStarts) func nodesThatRunAlreadyKeepNobodyDown(steps: [FaultStep]) throws {
    let outcome = try SimulatedRun(SimulationSamples.plan(steps)).run()
    #expect(try outcome.ending.get().warnings == [])
    #expect(outcome.violations == [])
  }

  /// Who leads is asked of a node that stands still, so that the cut comes after its heal is due.
  @Test(arguments: [FaultID(1), nil]) func aCutThatComesLateIsHealed(step: FaultID?) throws {
    let outcome = try SimulatedRun(
      SimulationSamples.plan([
        FaultStep(id: FaultID(0), at: .seconds(2), fault: .pause(.node(NodeID(1)))),
        FaultStep(id: FaultID(1), at: .seconds(3), fault: .partition(.isolate(.leader(.quorum)))),
        FaultStep(id: FaultID(2), at: .milliseconds(3_200), fault: .heal(step)),
        FaultStep(id: FaultID(3), at: .seconds(5), fault: .resume(.sameAs(FaultID(0)))),
      ])
    ).run()
    let healed = outcome.history.events.compactMap { event -> FaultStage? in
      guard case .fault(let fault) = event.event, fault.fault == FaultID(2) else { return nil }
      return fault.stage
    }
    #expect(healed == [.began, .proved])
    #expect(try outcome.ending.get().warnings == [] && outcome.violations == [])
  }

  @Test func aNodeComesBackWithAnEmptyDiskAndWorkersShareConnections() throws {
    var options = PlanOptions()
    options.kinds = [.quorum]
    options.load = .seconds(18)
    options.use(TasksWorkload.self)
    var plan = options.plan()
    plan.schedule = FaultSchedule(name: "power-loss", steps: Self.faults)
    plan.queues[0].requirements = .usual(of: .quorum, isFaulted: true)
    var settings = SimulationSettings(plan)
    let kept = try SeedTrial(plan, settings: settings)
    settings.diskLoser = NodeID(3)
    let lost = try SeedTrial(plan, settings: settings)
    #expect(kept.complaints == [] && lost.complaints == [])
    #expect(lost.verdict == .valid && lost.digest != kept.digest)
  }

  /// A node was ended between a write and its sync, and on its return vouched for those entries
  /// before they were on its disk.
  @Test(arguments: [500, 1383] as [UInt64])
  func whoComesBackSyncsBeforeItAnswers(seed: UInt64) throws {
    var options = PlanOptions()
    options.kinds = [.quorum]
    options.load = .seconds(10)
    let plan = options.simulatedPlan(seed: seed, drawsFaults: true)
    #expect(try SeedTrial(plan, settings: SimulationSettings(plan)).complaints == [])
  }

  /// `STOAT_SIMULATED_SEEDS` sets it.
  private static let seedsPerPart =
    getenv("STOAT_SIMULATED_SEEDS").flatMap { UInt64(String(cString: $0)) } ?? 3

  /// In parts, so that all cores have something to do; more seeds are for `stoat simulate`.
  @Test(arguments: 0..<4 as Range<UInt64>)
  func seedsShowNothingWrong(part: UInt64) throws {
    var options = PlanOptions()
    options.kinds = [.plain, .quorum]
    options.load = .seconds(12)
    if part == 3 { options.cluster.nodes = 5 }
    for seed in (part * 75)..<(part * 75 + Self.seedsPerPart) {
      let plan = options.simulatedPlan(seed: seed, drawsFaults: true)
      let trial = try SeedTrial(plan, settings: SimulationSettings(plan))
      #expect(trial.complaints == [], "seed \(seed)")
      #expect(trial.confirmed > 0, "seed \(seed)")
    }
  }
}
