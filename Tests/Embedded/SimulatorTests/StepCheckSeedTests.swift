import Broker
import Execution
import Planning
import Harness
import Operations
import Simulator
import TestNeeds
import TestSupport
import Testing

/// The step checks in whole runs with random faults.
@Suite(.needs(.time, gate: .extended)) struct StepCheckSeedTests {
  private func run(
    _ seed: UInt64, planted: PlantedBugs = [], checksSteps: Bool = true
  ) throws -> SimulatedRun.Outcome {
    var options = PlanOptions()
    options.kinds = [.plain, .quorum]
    let plan = options.simulatedPlan(seed: seed, drawsFaults: true)
    var settings = SimulationSettings(plan)
    settings.planted = planted
    settings.checksSteps = checksSteps
    return try SimulatedRun(plan, settings: settings).run()
  }

  @Test(arguments: 1...Repetitions.choose(short: 2, full: 6) as ClosedRange<UInt64>)
  func theCorrectBrokerViolatesNothing(seed: UInt64) throws {
    #expect(try run(seed).violations == [])
  }

  @Test func checkingDoesNotChangeTheRun() throws {
    let (checked, unchecked) = (try run(7), try run(7, checksSteps: false))
    #expect(checked.digest == unchecked.digest)
  }

  @Test(arguments: [
    ("M2", Invariant.durableBeforeSend), ("M3", Invariant.durableBeforeSend),
    ("M8", Invariant.restoredState),
  ])
  func aPlantedBugIsFoundInTheFirstSeed(bug: String, invariant: Invariant) throws {
    let planted = try #require(PlantedBugs.named.first { $0.name == bug }?.bug)
    #expect(try run(1, planted: planted).violations.first?.invariant == invariant)
  }
}
