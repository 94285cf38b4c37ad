import Environment
import Harness
import Judging
import Operations
import Scenarios
import Simulator
import TestNeeds
import Testing
import VirtualWorld

@testable import Planning

/// Runs at RabbitMQ's default net tick time and at low rates.
@Suite struct RealSettingsTests {
  private func options(_ keys: String, steps: String = "") throws -> PlanOptions {
    try PlanOptions(
      Scenario(yaml: "{name: s, summary: S., \(keys), steps: [\(steps)]}", file: "s.yaml"))
  }

  @Test(arguments: [
    ("nodes: 3", 5, 180, 120), ("nodes: 3", 2, 180, 120), ("nodes: 3", 60, 400, 340),
    ("net-tick: 60s", 60, 400, 340), ("deadlines: {drain: 30s}", 60, 400, 250),
    ("net-tick: 60s, deadlines: {drain: 30s}", 60, 400, 30),
  ])
  func deadlinesGrowWithTheNetTick(keys: String, tick: Int, recovery: Int, drain: Int) throws {
    var options = try options(keys)
    options.setNetTick(.seconds(tick))
    let plan = options.plan()
    #expect(plan.deadlines.recovery == .seconds(recovery))
    #expect(plan.deadlines.drain == .seconds(drain))
    #expect(plan.deadlines.recovery > LivenessPlan(plan).rejoinDeadline)
    #expect(try ScenarioDraft(plan: plan).plan(seed: 1).deadlines == plan.deadlines)
  }

  @Test(.needs(.time), arguments: ["reset-clients", "mirrors-under-load"], [5.0, 10])
  func everyStepIsVerifiedAtALowRate(name: String, rate: Double) throws {
    var options = try PlanOptions(#require(ScenarioLibrary.named(name)))
    options.trafficParameters.rate = rate
    let plan = options.plan()
    let run = try HistoryJudge.judge(SimulatedRun(plan).run().history, plan: plan).run
    #expect(run.doubts == [])
    #expect(run.queues.filter { $0.kind == .quorum }.map(\.verdict) == [.valid])
  }

  /// The slow links delay every confirm beyond its deadline, while the cluster stays healthy.
  @Test(arguments: [2, 3])
  func theDrainWaitsForLateConfirms(generator: Int) throws {
    var options = try options(
      "net-tick: 60s, traffic: {rate: 3}, load: 3s, deadlines: {confirm: 1s, drain: 1s}",
      steps: "{at: 1s, fault: slow-links, target: n1, conditions: {delay: 4s}}")
    options.kinds = [.quorum]
    var plan = options.plan()
    plan.generatorVersion = generator
    let history = try SimulatedRun(plan).run().history
    let drain = try #require(history.began(.drain))
    let before = history.events.filter { $0.at <= drain }
    let published = before.count {
      if case .written(let written) = $0.event { written.sequence > 0 } else { false }
    }
    var answered: [SessionID: Int] = [:]
    for case .answered(let answer) in before.map(\.event) {
      answered[answer.session] = Int(answer.sequence)
    }
    #expect(published > history.confirmed)
    #expect((answered.values.reduce(0, +) == published) == (generator == 3))
  }

  @Test(arguments: [("all", [1, 2, 3]), ("targets", [2, 3])])
  func aResetHitsOnlyTheChosenPeers(peers: String, hit: [UInt32]) throws {
    var options = try options(
      "traffic: {rate: 3}, load: 4s",
      steps: "{at: 1s, fault: reset-links, target: [n2, n3], peers: \(peers)}")
    options.kinds = [.quorum]
    let outcome = try SimulatedRun(options.plan()).run()
    let proof = try #require(outcome.history.changes(of: 0).last?.event)
    #expect(proof.stage == .proved)
    #expect(proof.evidence?.figures.map(\.value) == [2, 3].map { _ in Int64(hit.count - 1) })
  }

  @Test(arguments: [("rejoin", 1), ("none", 0)])
  func aWipedNodeIsRepairedUnlessTheScenarioOmitsThat(repair: String, steps: Int) throws {
    var options = try options(
      "traffic: {rate: 3}, load: 12s",
      steps: "{at: 1s, fault: wipe, target: n2, repair: \(repair)}, "
        + "{at: 2s, fault: start, target: n2}")
    options.kinds = [.quorum]
    var script = Script()
    script.refused = ["members"]
    let outcome = try VirtualRun(options.plan(), script: script).run()
    #expect(outcome.warnings.count { $0.contains("restore the members on n2") } == steps)
  }
}
