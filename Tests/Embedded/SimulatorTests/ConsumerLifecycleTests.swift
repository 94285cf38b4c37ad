import Harness
import Judging
import Operations
import Simulator
import TestNeeds
import Testing
import Workloads

/// The consumer workloads against the embedded broker, through the real AMQP client.
@Suite(.needs(.time)) struct ConsumerLifecycleTests {
  private func run(
    _ workload: any Workload.Type, _ chosen: [WorkloadSettings.Entry]
  ) throws -> (history: History, findings: [Finding]) {
    var plan = SimulationSamples.plan(kinds: QueueKind.defaults, load: .seconds(6))
    let pace = WorkloadSettings.Entry("publish-interval-ns", 100_000_000)
    let settings = WorkloadSettings(workload.parameters, choosing: [pace] + chosen)
    plan.workload = WorkloadPlan(name: workload.name, settings: settings)
    plan.queues = workload.queues(plan.queues, parameters: settings)
    var criteria = plan.criteria
    criteria.deliveryLimitedQueues = plan.queues.filter { $0.options.deliveryLimit > 0 }.map(\.id)
    criteria.singleActiveQueues = plan.queues.filter(\.options.singleActiveConsumer).map(\.id)
    let history = try SimulatedRun(plan).run().history
    let report = CheckerSuite.check(history, criteria: criteria)
    #expect(report.failures == [])
    #expect(report.findings.filter { $0.judgement == .violated }.map(\.guarantee) == [])
    return (history, report.findings)
  }

  private func judgements(of guarantee: Guarantee, in findings: [Finding]) -> [Judgement] {
    findings.filter { $0.guarantee == guarantee }.map(\.judgement)
  }

  @Test func churnViolatesNothing() throws {
    let (history, findings) = try run(ConsumerChurnWorkload.self, [])
    #expect(judgements(of: .atLeastOnce, in: findings) == [.held, .held, .held])
    var (cancels, losses) = (0, 0)
    var isLoading = false
    for timed in history.events {
      switch timed.event {
      case .phase(let phase): isLoading = phase == .load
      case .invoked(let invocation) where invocation.action == .cancel:
        #expect(isLoading)
        cancels += 1
      case .sessionLost where isLoading: losses += 1
      default: break
      }
    }
    #expect(cancels > 50)
    #expect(losses > 5)
  }

  @Test func prioritiesAndRequeuesKeepOneConsumerActive() throws {
    let chosen: [WorkloadSettings.Entry] = [
      .init("priorities", 2), .init("nacked-per-mille", 500), .init("dropped-per-mille", 20),
    ]
    let findings = try run(SingleActiveConsumerWorkload.self, chosen).findings
    #expect(judgements(of: .singleActive, in: findings) == [.held, .held, .held])
  }
}
