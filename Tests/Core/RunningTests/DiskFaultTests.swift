import Environment
import Harness
import Operations
import TestNeeds
import Testing
import VirtualWorld

/// Disk faults on a scripted cluster.
@Suite struct DiskFaultTests {
  struct Case: CustomTestStringConvertible, Sendable {
    /// The last one is under test.
    var faults: [Fault]
    /// The scripted method that carries it out.
    var method: String
    var testDescription: String { "\(faults.map(\.name)) by \(method)" }
  }

  private static let n2 = RunSamples.n2
  private static let slow = Fault.slowDisk(n2, FaultOptions())
  private static let failing = Fault.diskError(n2, FaultOptions())

  static let cases: [Case] = [
    Case(faults: [.powerLoss(.all, FaultOptions())], method: "cutPower"),
    Case(faults: [.powerLoss(n2, FaultOptions())], method: "killHost"),
    Case(faults: [slow], method: "setDiskConditions"),
    Case(faults: [.diskFull(n2)], method: "setDiskConditions"),
    Case(faults: [failing], method: "setDiskConditions"),
    Case(faults: [.diskFull(n2), .heal(nil)], method: "restoreDisk"),
    Case(faults: [.wipe(n2)], method: "eraseData"),
    Case(faults: [.wipe(n2)], method: "kill"),
  ]

  private func history(of faults: [Fault], script: Script = Script()) throws -> History {
    let steps = faults.enumerated().map { (at: Duration.seconds($0 + 2), fault: $1) }
    let plan = RunSamples.plan(steps, kinds: [.quorum], load: .seconds(20))
    return try VirtualRun(plan, script: script).run().history
  }

  private func lastEvent(of faults: [Fault], script: Script = Script()) throws -> FaultEvent {
    let changes = try history(of: faults, script: script).changes(of: UInt32(faults.count - 1))
    return try #require(changes.last?.event)
  }

  private var crashing: Script {
    var script = Script()
    script.crashesOnDiskErrors = true
    return script
  }

  @Test(.needs(.time), arguments: cases) func anInjectedFaultIsVerified(_ example: Case) throws {
    let event = try lastEvent(of: example.faults)
    #expect(event.stage == .proved, "\(event.detail)")
    #expect(event.evidence?.figures.isEmpty == false)
  }

  @Test(.needs(.time), arguments: cases) func aPretendedFaultIsNoticed(_ example: Case) throws {
    var script = Script()
    script.pretended = [example.method]
    let event = try lastEvent(of: example.faults, script: script)
    #expect(event.stage == .unproved, "\(event.detail)")
  }

  @Test func healingOneStepKeepsTheOther() throws {
    let faults: [Fault] = [Self.slow, .diskFull(Self.n2), .heal(FaultID(1)), .heal(FaultID(0))]
    let event = try lastEvent(of: faults)
    #expect(event.stage == .proved, "\(event.detail)")
    #expect(event.evidence?.figure(.before, of: NodeID(2)) == 1)
  }

  @Test func aHealRestartsTheNodeThatCrashed() throws {
    let event = try lastEvent(of: [Self.failing, .heal(nil)], script: crashing)
    let expected = IncarnationChange(node: NodeID(2), before: nil, after: "life 2")
    #expect(event.stage == .proved, "\(event.detail)")
    #expect(event.evidence?.incarnations == [expected])
  }

  @Test func aHealLeavesAKilledNodeDown() throws {
    let faults: [Fault] = [.diskFull(Self.n2), .kill(Self.n2), .heal(nil), .start(Self.n2)]
    let recorded = try history(of: faults)
    #expect(recorded.changes(of: 2).last?.event.evidence?.incarnations == [])
    #expect(recorded.stages(of: 3) == [.began, .proved])
  }

  @Test func aCrashedNodeIsRestartedBeforeRecovery() throws {
    let plan = RunSamples.plan([(.seconds(2), Self.failing)], kinds: [.quorum])
    let outcome = try VirtualRun(plan, script: crashing).run()
    #expect(outcome.failure == nil && outcome.warnings == [])
  }

  @Test func disksAreSyncedOnlyBeforeAPowerLoss() throws {
    var script = Script()
    script.refused = ["syncDisks"]
    let power = try history(of: [.powerLoss(.all, FaultOptions())], script: script)
    #expect(power.began(.load) == nil)
    #expect(try history(of: [Self.slow], script: script).began(.done) != nil)
  }
}
