import Execution
import Planning
import Harness
import Operations
import Scenarios
import TestNeeds
import TestSupport
import Testing

/// The simulator takes the same steps as a release did: `stoat simulate --seeds 40 --digest`.
@Suite(.needs(.time)) struct ReleasedDigestTests {
  @Test(arguments: 1...Repetitions.choose(short: 12, full: 40) as ClosedRange<UInt64>)
  func theDigestIsThatOf4bac84a(seed: UInt64) async throws {
    let released = try ProjectFiles.text("Tests/Fixtures/4bac84a/simulator-digests.txt")
      .split(separator: "\n")
    try #require(released.count == 40)
    var options = try PlanOptions(ScenarioLibrary.none)
    options.kinds = [.plain, .quorum]
    let plan = options.simulatedPlan(seed: seed, drawsFaults: true)
    let trial = try await SeedTrial.simulate(RunSpec(plan: plan, system: SystemSpec(.simulated)))
    #expect("seed \(seed): \(trial.digest)" == released[Int(seed) - 1])
    #expect(trial.complaints == [])
  }

  /// `stoat simulate --kinds mirrored --seeds 12 --digest`.
  @Test(arguments: 1...12 as ClosedRange<UInt64>)
  func theMirroredDigestIsThatOf8cb222e7(seed: UInt64) async throws {
    let released = try ProjectFiles.text("Tests/Fixtures/8cb222e7/simulator-digests-mirrored.txt")
    var options = try PlanOptions(ScenarioLibrary.none)
    options.kinds = [.mirrored]
    let plan = options.simulatedPlan(seed: seed, drawsFaults: true)
    let trial = try await SeedTrial.simulate(RunSpec(plan: plan, system: SystemSpec(.simulated)))
    #expect(released.split(separator: "\n")[Int(seed) - 1] == "seed \(seed): \(trial.digest)")
  }
}
