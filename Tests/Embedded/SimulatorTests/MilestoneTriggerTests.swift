import Broker
import Environment
import Harness
import Operations
import Running
import TestNeeds
import Testing

@testable import Simulator

@Suite(.needs(.time)) struct MilestoneTriggerTests {
  private static let leader = FaultTarget.leader(.quorum)

  private func faults(in history: History, step: UInt32) -> [FaultEvent] {
    history.events.compactMap { event -> FaultEvent? in
      guard case .fault(let fault) = event.event, fault.fault == FaultID(step) else { return nil }
      return fault
    }
  }

  private func milestones(in history: History) -> [BrokerEvent] {
    let kinds = Milestone.allCases.map(\.eventKind)
    return history.events.compactMap { event -> BrokerEvent? in
      guard case .broker(let broker) = event.event, kinds.contains(broker.kind) else { return nil }
      return broker
    }
  }

  @Test(arguments: [Milestone.electionStarted, .electionWon, .boot])
  func aStepTargetsTheNodeThatReachedTheMilestone(milestone: Milestone) throws {
    let plan = SimulationSamples.plan(
      [
        FaultStep(id: FaultID(0), at: .seconds(2), fault: .kill(Self.leader)),
        FaultStep(id: FaultID(1), at: .seconds(10), fault: .start(.sameAs(FaultID(0)))),
        FaultStep(
          id: FaultID(2), trigger: .on(.milestone(milestone), delay: .zero, bound: .seconds(14)),
          fault: .resetClients(.trigger)),
      ], load: .seconds(18))
    let outcome = try SimulatedRun(plan).run()
    let recorded = milestones(in: outcome.history)
    #expect(recorded.map(\.kind) == [milestone.eventKind])
    let node = try #require(recorded.first?.node)
    #expect(faults(in: outcome.history, step: 2).first?.nodes == [node])
    let killed = faults(in: outcome.history, step: 0).first?.nodes
    #expect((killed == [node]) == (milestone == .boot))
    #expect(outcome.violations == [])
  }

  @Test(arguments: [Milestone.snapshotTaken, .snapshotInstalled])
  func aSnapshotTriggersAStep(milestone: Milestone) throws {
    let lagging = NodeID(3)
    let plan = SimulationSamples.plan(
      [
        FaultStep(id: FaultID(0), at: .seconds(1), fault: .kill(.node(lagging))),
        FaultStep(id: FaultID(1), at: .seconds(10), fault: .start(.node(lagging))),
        FaultStep(
          id: FaultID(2), trigger: .on(.milestone(milestone), delay: .zero, bound: .seconds(16)),
          fault: .resetClients(.trigger)),
      ], kinds: [.quorum], load: .seconds(18))
    var settings = SimulationSettings(plan)
    settings.logs.entriesBeforeSnapshot = 32
    settings.logs.bytesBeforeSnapshot = 1
    settings.logs.entriesBehindSnapshot = 1
    let history = try SimulatedRun(plan, settings: settings).run().history
    let first = try #require(milestones(in: history).first)
    let node = try #require(first.node)
    #expect(first.kind == milestone.eventKind)
    #expect(faults(in: history, step: 2).first?.nodes == [node])
    if milestone == .snapshotInstalled { #expect(node == lagging) }
  }

  @Test func linksAreResetAndCutWithoutRecordingMilestones() throws {
    let pair = FaultTarget.list([.node(NodeID(1)), .node(NodeID(3))])
    let plan = SimulationSamples.plan([
      FaultStep(id: FaultID(0), at: .seconds(2), fault: .resetLinks(Self.leader)),
      FaultStep(id: FaultID(1), at: .seconds(5), fault: .cutLink(pair)),
      FaultStep(id: FaultID(2), at: .seconds(8), fault: .heal(FaultID(1))),
    ])
    let outcome = try SimulatedRun(plan).run()
    for step in 0..<3 as Range<UInt32> {
      #expect(faults(in: outcome.history, step: step).map(\.stage) == [.began, .proved])
    }
    #expect(milestones(in: outcome.history).isEmpty)
    #expect(try outcome.ending.get().warnings == [] && outcome.violations == [])
  }
}
