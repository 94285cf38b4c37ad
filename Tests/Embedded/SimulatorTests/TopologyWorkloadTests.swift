import Planning
import Environment
import Harness
import Judging
import Operations
import Running
import Scenarios
import TestNeeds
import Testing

@testable import Simulator

/// The scenarios `fan-out`, `queue-churn` and `consumer-churn` on a simulated cluster, and their
/// histories as a faulty broker would have left them.
@Suite(.needs(.time)) struct TopologyWorkloadTests {
  private func simulate(
    _ name: String, kinds: [QueueKind], set parameters: [WorkloadSettings.Entry] = []
  ) throws -> (plan: TestPlan, history: History) {
    var options = try ScenarioFile.options(of: ScenarioFile.find(name), aimedAtOneOf: kinds)
    options.kinds = kinds
    options.set(WorkloadSettings.Entry("publish-interval-ns", 300_000_000))
    for parameter in parameters { options.set(parameter) }
    let plan = options.plan()
    let outcome = try SimulatedRun(plan).run()
    #expect(outcome.violations == [])
    #expect(try outcome.ending.get().warnings == [])
    return (plan, outcome.history)
  }

  private func judgements(
    of guarantee: Guarantee, _ history: History, _ plan: TestPlan
  ) throws -> [Judgement?] {
    try HistoryJudge.judge(history, plan: plan).run.queues.map { $0.finding(guarantee)?.judgement }
  }

  private func churn(in event: TimedEvent) -> ChurnOperation? {
    guard case .broker(let broker) = event.event, case .churn(let operation)? = broker.evidence
    else { return nil }
    return operation
  }

  @Test func aSkippedBoundQueueLosesTheMessage() throws {
    let (plan, history) = try simulate("fan-out", kinds: [.quorum])
    #expect(try HistoryJudge.judge(history, plan: plan).verdict == .valid)
    let receipts = history.events.compactMap { event -> Receipt? in
      guard case .delivered(let delivery) = event.event, delivery.queue == QueueID(1) else {
        return nil
      }
      return delivery.receipt
    }
    let skipped = try #require(receipts.first)
    var mutated = history
    mutated.events.removeAll { event in
      switch event.event {
      case .delivered(let delivery): delivery.receipt == skipped
      case .settled(let ack): ack.session == skipped.session && ack.tag == skipped.tag
      default: false
      }
    }
    #expect(try judgements(of: .atLeastOnce, mutated, plan) == [.held, .violated, .held])
  }

  @Test func mirroredQueuesGetEveryCopy() throws {
    let (plan, history) = try simulate("fan-out", kinds: [.mirrored])
    #expect(try judgements(of: .integrity, history, plan) == [.held, .held, .held])
  }

  @Test func consumersComeAndGoThroughAFailover() throws {
    let (plan, history) = try simulate("consumer-churn", kinds: [.quorum])
    #expect(try HistoryJudge.judge(history, plan: plan).verdict == .valid)
    let cancels = history.events.filter { event in
      guard case .invoked(let invocation) = event.event else { return false }
      return invocation.action == .cancel
    }
    #expect(cancels.count > 50)
  }

  @Test func aForgottenQueueIsFound() throws {
    let (plan, history) = try simulate("queue-churn", kinds: [.plain, .quorum])
    #expect(try judgements(of: .queueLifecycle, history, plan) == [.held, .held])
    var mutated = history
    // Queue 0 of each client is declared first, and kept until the audit.
    mutated.events = history.events.compactMap { event -> TimedEvent? in
      guard var operation = churn(in: event), operation.number == 0,
        case .broker(var broker) = event.event
      else { return event }
      if operation.function == .get { return nil }
      if operation.function == .probe, operation.stage == .ok { operation.stage = .returned }
      broker.evidence = .churn(operation)
      return TimedEvent(at: event.at, .broker(broker))
    }
    #expect(try judgements(of: .queueLifecycle, mutated, plan) == [.violated, .violated])
  }

  @Test(arguments: [1, 2] as [Int64]) func transientQueuesMayVanish(durability: Int64) throws {
    let (plan, history) = try simulate(
      "queue-churn", kinds: [.plain], set: [WorkloadSettings.Entry("durability", durability)])
    #expect(try judgements(of: .queueLifecycle, history, plan) == [.held])
    let functions = history.events.compactMap { churn(in: $0)?.function }
    #expect(functions.contains(.declareTransient) && !functions.contains(.declare))
  }
}
