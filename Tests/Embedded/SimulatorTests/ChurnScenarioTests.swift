import Execution
import Planning
import Harness
import Judging
import Operations
import Scenarios
import TestNeeds
import Testing

@testable import Simulator

/// Churned queues in a disturbed cluster, which a correct broker has to pass.
@Suite(.needs(.time)) struct ChurnScenarioTests {
  private func plan(_ yaml: String, seed: UInt64) throws -> TestPlan {
    var options = try PlanOptions(Scenario(yaml: yaml, file: "test.yaml"))
    try options.configure()
    options.seed = seed
    return options.plan()
  }

  @Test(arguments: [1, 2, 5] as [UInt64])
  func aRestartedNodeServesNoStaleMetadata(seed: UInt64) throws {
    let yaml = """
      name: late-append
      summary: A duplicated Raft message reaches a node that has restarted.
      net-tick: 1s
      simulator: {catalogue-snapshot-entries: 4, duplicated-per-mille: 256, strict: 1, sparse: 1}
      groups:
        - types: [quorum]
          workload:
            name: queue-churn
            set: {publish-interval: 1s, queues-per-node: 2, churn-interval: 700ms}
      load: 6s
      steps:
        - {at: 350ms, fault: kill, target: all}
        - {at: 400ms, fault: start, target: all}
      """
    #expect(try SimulatedTrial(plan(yaml, seed: seed)).found.findings == [])
  }

  @Test(arguments: ["classic", "quorum"]) func aFullQueueIsReadBeforeItsDelete(type: String) throws
  {
    let yaml = """
      name: drawn
      summary: Full queues nack the probes of the audit.
      groups:
        - types: [\(type)]
          queue-args: {x-max-length: 2, x-overflow: reject-publish}
          workload:
            name: queue-churn
            set: {publish-interval: 1s, queues-per-node: 2, churn-interval: 700ms}
          min-confirmed: 1
      load: 6s
      steps: []
      """
    let plan = try plan(yaml, seed: 1)
    // The seeds of `stoat simulate` have a schedule of this scenario's name, and an older audit.
    #expect(!plan.repeatsRelease)
    let outcome = try SimulatedRun(plan).run()
    let hasNackedProbe = outcome.history.events.contains { timed in
      guard case .broker(let event) = timed.event, case .churn(let operation)? = event.evidence
      else { return false }
      return operation.function == .probe && operation.stage == .info
    }
    #expect(hasNackedProbe)
    let accounts = try HistoryJudge.judge(outcome.history, plan: plan).run.queues.map(\.account)
    #expect(accounts.map { $0?.unaccounted } == [[]])
  }

  @Test func theRecoveryDeadlineStartsWhenMutingEnds() throws {
    let yaml = """
      name: muted-leaders
      summary: Muted leaders keep the cluster partitioned until the load ends.
      nodes: 5
      net-tick: 1s
      simulator: {mute-leaders: 1, strict: 1}
      groups:
        - types: [quorum]
          workload:
            name: queue-churn
            set: {publish-interval: 5s, queues-per-node: 4, churn-interval: 2s}
          min-confirmed: 1
      load: 35s
      steps:
        - {at: 1s, fault: reset-clients, target: n1}
      """
    #expect(try SimulatedTrial(plan(yaml, seed: 1)).found.findings == [])
  }

  @Test(arguments: [("classic", 1), ("classic", 2), ("quorum", 0)])
  func anEarlyPartitionLeavesQueuesToAudit(type: String, durability: Int) throws {
    let yaml = """
      name: early-partition
      summary: The cluster is partitioned before the first round of churn.
      net-tick: 1s
      simulator: {mute-leaders: 1, strict: 1, sparse: 1}
      groups:
        - types: [\(type)]
          workload:
            name: queue-churn
            set:
              publish-interval: 1s
              queues-per-node: 2
              churn-interval: 4s
              durability: \(durability)
      load: 3s
      steps:
        - {at: 300ms, fault: isolate, target: n3}
        - {at: 2s, fault: heal, step: 0}
      """
    let plan = try self.plan(yaml, seed: 1)
    let history = try SimulatedRun(plan).run().history
    let queues = try HistoryJudge.judge(history, plan: plan).run.queues
    #expect(queues.map { $0.finding(.queueLifecycle)?.judgement } == [.held])
  }
}
