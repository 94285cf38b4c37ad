import Execution
import Planning
import Program
import Environment
import Harness
import Judging
import Operations
import Simulator
import TestNeeds
import Testing

/// Disk and operator faults on the simulated broker.
@Suite struct SimulatedFaultTests {
  /// A fault at 3 s, and what ends it at 8 s.
  struct Case: Sendable, CustomTestStringConvertible {
    let fault: Fault
    var ending: Fault?
    /// A classic queue lives on n1, and loses its messages with that node's disk.
    var kinds: [QueueKind] = [.plain, .quorum]

    var testDescription: String { "\(fault)" }
  }

  private static let first = FaultTarget.node(NodeID(1))
  private static let last = FaultTarget.node(NodeID(3))
  private static let defaults = FaultOptions()

  static let cases: [Case] = [
    Case(fault: .powerLoss(.all, defaults), ending: .start(.all)),
    Case(fault: .powerLoss(.all, defaults.setting(.unsynced, to: .tear)), ending: .start(.all)),
    Case(fault: .slowDisk(.all, defaults), ending: .heal(nil)),
    Case(fault: .diskFull(first), ending: .heal(nil)),
    Case(fault: .diskFull(.all), ending: .heal(nil)),
    Case(fault: .diskError(first, defaults), ending: .heal(nil)),
    Case(fault: .diskError(.all, defaults.setting(.operations, to: [.sync])), ending: .heal(nil)),
    Case(fault: .wipe(first), ending: .start(first), kinds: [.quorum]),
    Case(fault: .removeMember(first), ending: .addMember(first)),
    Case(fault: .replaceNode(first), kinds: [.quorum]),
    Case(fault: .drain(first), ending: .revive(first)),
    Case(fault: .memoryAlarm(last), ending: .heal(nil)),
    Case(fault: .diskAlarm(last), ending: .heal(nil)),
    Case(fault: .killForever(first), kinds: [.quorum]),
  ]

  private func makePlan(_ faults: [(second: Int, fault: Fault)], kinds: [QueueKind]) -> TestPlan {
    var options = PlanOptions()
    options.kinds = kinds
    options.set(WorkloadSettings.Entry("hold-ns", 20_000_000))
    return options.faultedPlan(faults, seconds: 16)
  }

  @Test(.needs(.time), arguments: cases) func aFaultIsVerifiedAndTheRunIsValid(_ sample: Case)
    throws
  {
    var faults = [(second: 3, fault: sample.fault)]
    if let ending = sample.ending { faults.append((second: 8, fault: ending)) }
    let plan = makePlan(faults, kinds: sample.kinds)
    let outcome = try SimulatedRun(plan).run()
    let verified = outcome.history.events.compactMap { event -> FaultID? in
      guard case .fault(let fault) = event.event, fault.stage == .proved else { return nil }
      return fault.fault
    }
    #expect(verified == plan.schedule.steps.map(\.id))
    #expect(outcome.violations == [])
    #expect(try HistoryJudge.judge(outcome.history, plan: plan).verdict == .valid)
  }

  @Test(.needs(.time), arguments: [Fault.diskFull(.all), Fault.diskError(.all, FaultOptions())])
  func nothingIsConfirmedWhileNoDiskWorks(_ fault: Fault) throws {
    let faults = [(second: 3, fault: fault), (second: 8, fault: Fault.heal(nil))]
    let history = try SimulatedRun(makePlan(faults, kinds: [.plain, .quorum])).run().history
    var began: [Instant] = []
    var confirms: [Instant] = []
    for timed in history.events {
      switch timed.event {
      case .fault(let event) where event.stage == .began: began.append(timed.at)
      case .completed(_, let outcome) where outcome.isConfirmed: confirms.append(timed.at)
      default: break
      }
    }
    try #require(began.count == 2)
    // Syncs that were under way may still finish.
    let (start, end) = (began[0] + .seconds(1), began[1])
    #expect(!confirms.contains { $0 > start && $0 < end })
    #expect(confirms.contains { $0 > end })
  }

  @Test func featureFlagsAreRefusedBeforeTheRun() async {
    let plan = makePlan([(second: 3, fault: .enableFeatureFlags)], kinds: [.quorum])
    for system in [SystemSpec(.simulated), SystemSpec(.embedded)] {
      await #expect(throws: CommandFailure.self) {
        try await system.resolved().requireSupport(of: plan)
      }
    }
  }
}
