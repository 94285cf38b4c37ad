import Environment
import Harness
import Operations
import Testing
import VirtualWorld

/// A late step delays those that follow it, and the end of the load.
@Suite struct LateStepTests {
  private let n1 = RunSamples.n1
  private let n2 = RunSamples.n2

  /// When each step began, and how long the load was, in whole seconds.
  private func times(_ steps: [(Int, Fault)], _ script: Script) throws -> (steps: [Int], load: Int)
  {
    var plan = RunSamples.plan(
      steps.map { (at: Duration.seconds($0), fault: $1) }, load: .seconds(12))
    // Later versions also extend the load for clients that are stuck.
    plan.generatorVersion = 2
    let history = try VirtualRun(plan, script: script).run().history
    let start = try #require(history.began(.load))
    let began = try steps.indices.map {
      try #require(history.changes(of: UInt32($0)).first).at - start
    }
    let load = try #require(history.length(of: .load))
    return (began.map { Int($0.components.seconds) }, Int(load.components.seconds))
  }

  @Test func aSlowInjectionDelaysTheRest() throws {
    let steps: [(Int, Fault)] = [
      (2, .kill(n1)), (3, .pause(n2)), (5, .resume(n2)), (6, .start(n1)),
    ]
    let late = try times(steps, .with { $0.dying = .seconds(20) })
    #expect(late.steps == [2, 23, 25, 26])
    #expect(late.load == 32)
  }

  @Test func aSlowSearchForTheTargetDelaysTheRest() throws {
    let same = FaultTarget.sameAs(FaultID(0))
    let script = Script.with {
      $0.mute = [NodeID(1), NodeID(2)]
      $0.muteFrom = .zero + .seconds(1)
    }
    let found = try times(
      [(2, .pause(.leader(.quorum))), (3, .resume(same)), (4, .kill(same)), (6, .start(same))],
      script)
    #expect(found.steps[0] > 2 && found.steps.map { $0 - found.steps[0] } == [0, 1, 2, 4])
  }

  /// A boot may need a later step, such as the start of a peer.
  @Test func aBootDelaysNothing() throws {
    let found = try times(
      [(2, .kill(.list([n1, n2]))), (3, .start(n1)), (4, .start(n2))],
      .with { $0.boot = .seconds(7) })
    #expect(found.steps == [2, 3, 4])
  }

  @Test func aStepThatRefersToALaterOneDoesNotBlockIt() throws {
    #expect(
      try times([(5, .kill(n1)), (2, .start(.sameAs(FaultID(0))))], Script()).steps == [5, 5])
  }
}
