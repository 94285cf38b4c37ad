import Environment
import Harness
import Operations
import Scenarios
import TestNeeds
import Testing
import VirtualWorld

@testable import Planning
@testable import Judging

/// The load phase continues until a restarted node has served traffic, within a limit.
@Suite struct LoadExtensionTests {
  /// The node is started 4 s into a load of 10 s. All arguments are in seconds.
  @Test(arguments: [
    (1, 30, 10...10), (15, 30, 19...24), (15, 3, 13...14), (15, 0, 10...10),
  ])
  func theLoadWaitsForTheBoot(boot: Int, limit: Int, length: ClosedRange<Int>) throws {
    var plan = RunSamples.plan(
      [(.seconds(2), .kill(RunSamples.n2)), (.seconds(4), .start(RunSamples.n2))],
      kinds: [.quorum], load: .seconds(10))
    plan.loadExtension = .seconds(limit)
    var script = Script()
    script.boot = .seconds(boot)
    let outcome = try VirtualRun(plan, script: script).run()
    let load = try #require(outcome.history.length(of: .load))
    #expect(length.contains(Int(load.components.seconds)), "\(load)")
  }

  @Test func onlyTheScenariosOwnLoadIsExtended() throws {
    var options = try PlanOptions(#require(ScenarioLibrary.named("split-brain")))
    #expect(options.plan().loadExtension == .seconds(120))
    #expect(options.controlPlan().loadExtension == .zero)
    options.load = .seconds(50)
    #expect(options.plan().loadExtension == .zero)
  }

  @Test(.needs(.time)) func splitBrainDecidesLinearizabilityAndRecoveryAfterASlowBoot() throws {
    let plan = try PlanOptions(#require(ScenarioLibrary.named("split-brain"))).plan()
    var script = Script()
    script.boot = .seconds(40)
    let history = try VirtualRun(plan, script: script).run().history
    let queues = try HistoryJudge.judge(history, plan: plan).run.queues
    let polled = queues.filter { $0.description.name.hasSuffix(".polled") }
    let mirrored = try #require(polled.first { $0.kind == .mirrored })
    let quorum = try #require(polled.first { $0.kind == .quorum })
    #expect(mirrored.finding(.linearizableFIFO)?.judgement == .violated)
    #expect(quorum.finding(.linearizableBag)?.judgement == .held)
    #expect(quorum.finding(.boundedUnavailability)?.judgement == .held)
    #expect(quorum.measures.allSatisfy { $0.value != .unfinished })
  }
}
