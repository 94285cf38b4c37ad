import Environment
import Harness
import Scenarios
import TestNeeds
import Testing
import Workloads

@testable import Planning

/// The bytes of plans change only together with the version of the generators, and old plans still
/// run.
@Suite struct PlanDigestTests {
  /// What `generated` draws changes with the list of behaviours.
  private static let pinned = ScenarioLibrary.all.filter { !$0.hasGeneratedWorkload }

  private static func fnv1a(_ text: String) -> UInt64 {
    text.utf8.reduce(0xCBF2_9CE4_8422_2325) { ($0 ^ UInt64($1)) &* 0x100_0000_01B3 }
  }

  private func digests() throws -> PlanDigests {
    try #require(PlanDigests.table.last)
  }

  private func digest(of scenario: Scenario, seed: UInt64 = 1, workload: String? = nil) throws
    -> UInt64
  {
    var options = try PlanOptions(scenario)
    options.seed = seed
    if let workload { options.use(try #require(WorkloadCatalogue.named(workload))) }
    var plan = options.plan()
    // It only ends a load before its bound, and changes no draw.
    plan.tail = nil
    return Self.fnv1a(plan.canonicalText)
  }

  @Test func theLastRowIsThatOfThePresentVersion() throws {
    #expect(Self.fnv1a("foobar") == 0x8594_4171_F739_67E8)
    #expect(PlanDigests.table.map(\.version) == Array(1...SeededGenerator.version))
    #expect(try Set(digests().losing.keys) == Set(WorkloadCatalogue.fixed.map { $0.name }))
    #expect(try Set(digests().scenarios.keys) == Set(Self.pinned.map(\.name)))
  }

  @Test(arguments: WorkloadCatalogue.fixed.map { $0.name })
  func theLosingScheduleOfTenSeedsIsKnown(workload: String) throws {
    let known = try #require(digests().losing[workload])
    let made = try (1...10).map {
      try digest(of: ScenarioLibrary.losing, seed: $0, workload: workload)
    }
    #expect(made == known, "\(made.map { "0x" + String($0, radix: 16) })")
  }

  @Test(.needs(.time), arguments: pinned)
  func everyScenarioIsKnown(scenario: Scenario) throws {
    let known = try #require(digests().scenarios[scenario.name])
    let made = try digest(of: scenario)
    #expect(made == known, "0x\(String(made, radix: 16))")
  }

  /// Rows are never changed: faults that came later are known by a scenario of their own.
  private static let storedKinds = Set(FaultKind.allCases.prefix { $0 != .powerLoss }).subtracting([
    .upgrade
  ])

  @Test func everyStepIsKnown() throws {
    let scenario = try Scenario(yaml: StoredPlan.scenario, file: "every-step.yaml")
    #expect(Set(scenario.steps.map(\.fault.kind)) == Self.storedKinds)
    let made = try digest(of: scenario)
    #expect(try made == digests().everyStep, "0x\(String(made, radix: 16))")
  }

  @Test func aPlanOfTheFirstVersionStillRuns() throws {
    let plan = try TestPlan(parsing: StoredPlan.text)
    #expect(plan.generatorVersion == 1)
    #expect(plan.canonicalText == StoredPlan.text)
    #expect(Set(plan.schedule.steps.map(\.fault.kind)) == Self.storedKinds)
  }
}

extension Scenario {
  var hasGeneratedWorkload: Bool {
    ([workload?.name] + groups.map(\.workload?.name)).contains("generated")
  }
}
