import Environment
import Glibc
import Harness
import Hosts
import Judging
import Operations
import Scenarios
import TestNeeds
import Testing
import Workloads

@testable import Execution
@testable import Planning

@Suite(.needs(.time)) struct SimulatedBehaviourTests {
  /// What the embedded broker lacks in the simulator, by parameter.
  private static let unsupported = [
    "message-priorities", "no-delivery-limit", "consumer-timeout-ns", "limits-by-policy",
    "limits-by-operator-policy", "policy-changes-ns",
  ]
  /// Their signs need a fault.
  private static let needingFaults = ["resends", "failover"]

  /// `scripts/soak/generated` sets these.
  private static let first = setting("STOAT_GENERATED_FIRST") ?? 1
  private static let count = setting("STOAT_GENERATED_PLANS") ?? 6

  private static func setting(_ name: String) -> UInt64? {
    getenv(name).flatMap { UInt64(String(cString: $0)) }
  }

  private static func simulate(_ plan: TestPlan) throws -> JudgedSimulation {
    try JudgedSimulation(RunSpec(plan: plan, system: SystemSpec(.simulated)).adaptedToSimulator)
  }

  @Test(arguments: Behaviour.all.filter { !unsupported.contains($0.parameter.name) }.map(\.name))
  func aBehaviourOccursAndIsValid(name: String) async throws {
    let behaviour = try #require(Behaviour.all.first { $0.name == name })
    var options = PlanOptions()
    (options.kinds, options.load) = ([.quorum], .seconds(24))
    options.use(CombinedWorkload.self)
    let supplier = Behaviour.all.first { behaviour.need.map($0.traits.contains) == true }
    for needed in [behaviour] + (supplier.map { [$0] } ?? []) { options.set(needed.example) }
    let plan = options.plan()
    let queues = try await onOwnThread { try Self.simulate(plan).judged.run.queues }
    #expect(queues.allSatisfy { $0.verdict == .valid })
    let occurrences = queues[0].measures.first { $0.key == .occurrences(ofBehaviour: name) }?.value
    #expect(occurrences != nil && (occurrences != .count(0) || Self.needingFaults.contains(name)))
  }

  @Test func generatedPlansRaiseNoFalseAlarm() async throws {
    var (total, unknown) = (0, 0)
    for seed in Self.first..<Self.first + Self.count {
      var options = try PlanOptions(#require(ScenarioLibrary.named("generated")))
      options.kinds = [.quorum, seed % 2 == 0 ? .mirrored : .plain]
      (options.seed, options.queuesOfKind) = (seed, 1)
      options.unsupportedBehaviours = Self.unsupported
      let plan = options.plan()
      let (alarms, queues) = try await onOwnThread {
        let run = try Self.simulate(plan)
        let alarms = run.findings.findings.filter { !$0.isExpected }
        return (alarms.map { String("\(Complaint($0))".prefix(400)) }, run.judged.run.queues)
      }
      #expect(alarms == [], "seed \(seed): \(plan.queues[0].usage?.behaviours.map(\.name) ?? [])")
      total += queues.count
      unknown += queues.count { $0.verdict == .unknown }
    }
    print("\(Self.count) generated plans: \(unknown) of \(total) queues unknown")
    if Self.count >= 100 { #expect(unknown * 20 < total) }
  }
}
