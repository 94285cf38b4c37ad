import Harness
import Operations
import Simulator
import Testing
import VirtualWorld

@Suite struct TargetListTests {
  /// n1 leads, so the list names it twice.
  @Test func aListMeansEachOfItsNodesOnceAndInOrder() throws {
    let target = FaultTarget.list([.node(NodeID(3)), .leader(.mirrored), .node(NodeID(1))])
    let plan = RunSamples.plan(
      [(.seconds(2), .pause(target)), (.seconds(3), .resume(.sameAs(FaultID(0))))], nodes: 5,
      load: .seconds(10))
    #expect(try TestPlan(parsing: plan.canonicalText).schedule == plan.schedule)
    let history = try VirtualRun(plan).run().history
    for step: UInt32 in [0, 1] {
      let event = try #require(history.changes(of: step).last?.event)
      #expect(event.stage == .proved, "\(event.detail)")
      #expect(event.nodes == [NodeID(3), NodeID(1)])
    }
  }
}
