import Harness
import Operations
import Testing

@testable import Scenarios

@Suite struct FaultOptionTests {
  private func options(_ step: String) throws -> FaultOptions {
    try Sample.scenario(["at: 1s, target: n1, \(step)"]).steps[0].fault.options
  }

  @Test func optionsHaveDefaults() throws {
    let defaults = try options("fault: slow-disk, sync-delay: 200ms")
    #expect(defaults == FaultOptions())
    let (sync, write) = (defaults[.syncDelay], defaults[.writeDelay])
    let (unsynced, operations) = (defaults[.unsynced], defaults[.operations])
    #expect(sync == .milliseconds(200) && write == .zero)
    #expect(unsynced == .drop && operations == [.write, .sync])
  }

  @Test func optionsAreRead() throws {
    let unsynced = try options("fault: power-loss, unsynced: tear")[.unsynced]
    let delay = try options("fault: slow-disk, write-delay: 5ms")[.writeDelay]
    let operations = try options("fault: disk-error, operations: [sync, read, sync]")[.operations]
    #expect(unsynced == .tear)
    #expect(delay == .milliseconds(5))
    #expect(operations == [.read, .sync])
  }

  @Test func aLaterStepInheritsTheTriggeringNode() throws {
    let scenario = try Sample.scenario([
      "when: snapshot installed, within: 20s, fault: kill, target: trigger",
      "after: 1s, fault: start, target: trigger",
    ])
    #expect(scenario.steps.map(\.fault) == [.kill(.trigger), .start(.trigger)])
    #expect(scenario.kinds == [.quorum])
  }

  @Test func leadersAreTransferredWithoutMirroredQueues() throws {
    let scenario = try #require(ScenarioLibrary.named("transfer-leader"))
    #expect(scenario.kinds == [.mirrored, .quorum])
    #expect(try scenario.aimed(atOneOf: [.plain, .quorum]).kinds == [.quorum])
  }
}
