import PromptDeliveryKit
import StoatKit
import Testing

@Suite struct PromptDeliveryTests {
  private let queue = QueueDescription(id: QueueID(0), name: "jobs", kind: .quorum)
  private let message = MessageID(client: ClientID(0), sequence: 0)

  private func at(_ seconds: Int, _ event: Event) -> TimedEvent {
    TimedEvent(at: Instant.zero + Duration.seconds(seconds), event)
  }

  private var delivery: Event {
    let receipt = Receipt(session: SessionID(0), tag: 1, message: message, redelivered: false)
    return .delivered(Delivery(queue: queue.id, receipt: receipt))
  }

  /// The finding for a history in which the publish of one message ends at 1 s, before `rest`.
  private func finding(publish: Outcome = .ok(.confirmed), _ rest: [TimedEvent]) throws -> Finding {
    let client = ClientDescription(
      id: ClientID(0), role: .publisher, node: NodeID(1), queue: queue.id)
    let header = HistoryHeader(
      name: "test", seed: 1, system: "test", originUnixNanoseconds: 0, nodes: [client.node],
      queues: [queue], clients: [client])
    let invocation = Invocation(
      operation: OperationID(0), client: client.id, queue: queue.id, action: .publish(message))
    let start = [at(0, .invoked(invocation)), at(1, .completed(invocation.operation, publish))]
    let report = try PromptDelivery.check(
      History(header: header, events: start + rest),
      criteria: Criteria(minimumConfirmed: 1, unavailabilityBound: .seconds(60)))
    return try #require(report.findings.first)
  }

  @Test(arguments: [(1, Judgement.held), (4, Judgement.held), (5, Judgement.violated)])
  func theLimitIsThreeSeconds(delivered: Int, expected: Judgement) throws {
    let found = try finding([at(delivered, delivery), at(9, .phase(.done))])
    #expect(found.judgement == expected)
  }

  @Test(arguments: [(2, Verdict.unknown), (9, Verdict.invalid)])
  func anUndeliveredMessageCountsOnceTheLimitHasPassed(end: Int, expected: Verdict) throws {
    #expect(try finding([at(end, .phase(.done))]).judgement.verdict == expected)
  }

  @Test func aWitnessNamesTheMessageAndItsTimes() throws {
    let found = try finding([at(5, delivery), at(9, .phase(.done))])
    let text = "message 0.0, confirmed at 1.000000 s, was first delivered at 5.000000 s"
    #expect(found.violations == 1 && found.witnesses.map(\.text) == [text])
  }

  @Test func aStallOfTheHarnessIsNotBlamedOnTheBroker() throws {
    let stall = Event.watched(HarnessWatch(loopLag: .seconds(2)))
    let found = try finding([at(5, delivery), at(6, stall), at(9, .phase(.done))])
    #expect(found.judgement.name == "unknown")
  }

  @Test func withoutAConfirmNothingIsHeld() throws {
    let found = try finding(publish: .info(.timeout), [at(9, .phase(.done))])
    #expect(found.judgement.name == "not exercised")
  }

  @Test func aWorkloadCanRequireIt() {
    var requirements = Requirements.usual(of: .quorum, isFaulted: false)
    let builtIn = requirements.required
    requirements.set(.promptDelivery, isRequired: true)
    #expect(requirements.required == builtIn + [Guarantee.promptDelivery])
  }
}
