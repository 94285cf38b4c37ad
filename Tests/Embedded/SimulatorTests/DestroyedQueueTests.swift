import Environment
import Harness
import Judging
import Operations
import TestNeeds
import Testing

@testable import Simulator

/// The classic queue of the sample plan lives on n1.
@Suite struct DestroyedQueueTests {
  private static let home = FaultTarget.node(NodeID(1))

  @Test(.needs(.time), arguments: [Fault.wipe(home), .replaceNode(home), .killForever(home)])
  func aClassicQueueIsNotBlamedForTheLossOfItsNode(fault: Fault) throws {
    let plan = SimulationSamples.plan([FaultStep(id: FaultID(0), at: .seconds(3), fault: fault)])
    let judged = try HistoryJudge.judge(SimulatedRun(plan).run().history, plan: plan)
    let classic = try #require(judged.run.queues.first)
    for guarantee in [Guarantee.atLeastOnce, .eventualDrain] {
      #expect(classic.finding(guarantee)?.judgement != .violated, "\(guarantee)")
    }
  }
}
