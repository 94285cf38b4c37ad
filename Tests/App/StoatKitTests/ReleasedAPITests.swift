import KitAdditions
import KitClient
import KitGuarantees
import StoatKit
import Testing

/// The three Kit targets use the whole released API, so building these tests checks it.
@Suite struct ReleasedAPITests {
  private let queue = QueueDescription(id: QueueID(0), name: "jobs", kind: .quorum)

  /// A new case would break a `switch` without a `default`.
  @Test func faultsKeepTheirReleasedCases() {
    #expect(FaultKind.allCases.count == 36 && FaultKind(rawValue: "clock-jump") == nil)
    var step = FaultStep(id: FaultID(0), at: .zero, fault: .kill(.all))
    #expect(step.fault.kind.endedBy == .start)
    step.fault = .transferLeader(.quorum, .random)
    #expect(step.fault == .transferLeader(.quorum, .random) && step.faultName == "transfer-leader")
  }

  @Test(arguments: [
    (Outcome.ok(.confirmed), Verdict.valid, 0), (.info(.nacked), .invalid, 3),
    (.info(.timeout), .unknown, 0),
  ])
  func aReleasedWorkloadAndCheckerStillWork(
    outcome: Outcome, verdict: Verdict, violations: Int
  ) throws {
    let settings = WorkloadSettings(defaultsOf: CountedWorkload.parameters)
    let clients = CountedWorkload(seed: 1, parameters: settings)
      .clients(nodes: [NodeID(1)], queues: [queue]).map(\.description)
    let publisher = try #require(clients.first)

    let events = (0..<UInt32(settings["messages"])).flatMap { number -> [TimedEvent] in
      let invocation = Invocation(
        operation: OperationID(number), client: publisher.id, queue: queue.id,
        action: .publish(MessageID(client: publisher.id, sequence: number)))
      let at = Instant(nanoseconds: Int64(number))
      return [
        TimedEvent(at: at, .invoked(invocation)),
        TimedEvent(at: at, .completed(invocation.operation, outcome)),
      ]
    }
    let end = TimedEvent(at: Instant(nanoseconds: 10), .phase(.done))
    let header = HistoryHeader(
      name: "test", seed: 1, system: "test", originUnixNanoseconds: 0, nodes: [NodeID(1)],
      queues: [queue], clients: clients)
    let report = try NackChecker.check(
      History(header: header, events: events + [end]),
      criteria: Criteria(minimumConfirmed: 1, unavailabilityBound: .seconds(60)))
    #expect(report.findings.map(\.judgement.verdict) == [verdict])
    #expect(report.findings.map(\.violations) == [violations])
  }
}
