import Environment
import Harness
import Operations
import TestNeeds
import Testing
import VirtualWorld

/// Operator faults on a scripted cluster: their evidence, their undo, and runs that lose a node.
@Suite struct OperatorFaultTests {
  static let n1 = RunSamples.n1
  static let n2 = RunSamples.n2
  static let n3 = RunSamples.n3

  /// Steps, of which the last is under test, and a method of the system that it depends on.
  static let cases: [([Fault], String)] = [
    ([.removeMember(n1)], "removeMember"),
    ([.removeMember(n2), .addMember(n2)], "addMember"),
    ([.replaceNode(n2)], "forget"),
    ([.replaceNode(n2)], "reset"),
    ([.replaceNode(n2)], "addMember"),
    ([.drain(n2)], "drain"),
    ([.drain(n2), .revive(n2)], "revive"),
    ([.stop(.all), .upgrade(.all), .enableFeatureFlags], "enableFeatureFlags"),
    ([.memoryAlarm(n2)], "raise"),
    ([.diskAlarm(.all)], "raise"),
    ([.memoryAlarm(n2), .heal(nil)], "clear"),
    ([.killForever(n2)], "kill"),
  ]

  /// Runs the faults 5 s apart.
  private func run(_ faults: [Fault], script: Script = Script()) throws -> VirtualRun.Outcome {
    let steps = faults.enumerated().map { (at: Duration.seconds(2 + 5 * $0), fault: $1) }
    return try VirtualRun(RunSamples.plan(steps, load: .seconds(20)), script: script).run()
  }

  @Test(.needs(.time), arguments: cases)
  func aFaultIsVerifiedAndTheClusterRecovers(faults: [Fault], method: String) throws {
    let outcome = try run(faults)
    let last = try #require(outcome.history.changes(of: UInt32(faults.count - 1)).last?.event)
    #expect(last.stage == .proved, "\(last.detail)")
    #expect(last.evidence?.figures.isEmpty == false)
    #expect(outcome.warnings == [])
    #expect(outcome.history.told(.drained).count == 3)
  }

  @Test(.needs(.time), arguments: cases)
  func aPretendedFaultIsNoticed(faults: [Fault], method: String) throws {
    let history = try run(faults, script: .with { $0.pretended = [method] }).history
    let stage = try #require(history.stages(of: UInt32(faults.count - 1)).last)
    #expect([FaultStage.unproved, .failed].contains(stage))
  }

  @Test func aRemovedMemberIsAddedBackBeforeTheDrain() throws {
    let history = try run([.removeMember(Self.n3)]).history
    let proof = try #require(history.told(.drained).last?.event.emptiness)
    #expect(Set(proof.replicas.map(\.replica)).count == 3)
  }

  @Test func aFailedUndoIsAWarning() throws {
    let outcome = try run([.drain(Self.n2)], script: .with { $0.refused = ["revive"] })
    #expect(outcome.warnings.first?.contains("could not revive") == true)
  }

  @Test func anAlarmLastsUntilItsLastStepIsHealed() throws {
    let alarm = Fault.memoryAlarm(Self.n2)
    let history = try run([alarm, alarm, .heal(FaultID(0)), .heal(FaultID(1))]).history
    let after = [2, 3].map { (step: UInt32) in
      history.changes(of: step).last?.event.evidence?.figure(.after, of: NodeID(2))
    }
    #expect(after == [nil, 0])
  }

  @Test func theRunDoesNotWaitForALostNode() throws {
    let outcome = try run([.killForever(Self.n1)])
    #expect(outcome.warnings == [])
    #expect(try #require(outcome.history.length(of: .drain)) < .seconds(10))
    // The classic queue was on that node.
    #expect(outcome.history.told(.undrained).map(\.event.queue) == [QueueID(0)])
    let proof = try #require(outcome.history.told(.drained).last?.event.emptiness)
    #expect(proof.isWhole && !proof.replicas.contains { $0.replica == NodeID(1) })
  }

  @Test(.needs(.time), arguments: [Fault.start(n2), .killForever(n3)])
  func aLostNodeStaysLostAndAMajorityStays(fault: Fault) throws {
    let outcome = try run([.killForever(Self.n2), fault])
    #expect(outcome.history.stages(of: 1).last == .failed)
    #expect(outcome.warnings == [])
  }

  @Test(arguments: [(3, FaultID(1)), (4, FaultID(1)), (5, nil)] as [(Int, FaultID?)])
  func aPlanThatLosesAMajorityIsFound(nodes: Int, step: FaultID?) {
    let plan = RunSamples.plan(
      [(.seconds(1), .killForever(Self.n1)), (.seconds(2), .killForever(Self.n2))], nodes: nodes)
    #expect(plan.schedule.stepLosingMajority(of: plan.nodes)?.id == step)
  }
}
