import Environment
import Harness
import Operations
import Testing

@testable import Simulator

/// One publisher publishes once a second for 20 s, and the run ends at 40 s.
@Suite struct PublisherStallsTests {
  enum Answer { case ack, nack, silence, rollback, refusal }

  private func at(_ seconds: Int) -> Instant { Instant.zero + .seconds(seconds) }

  private func history(_ answer: Answer) -> History {
    let plan = SimulationSamples.plan(kinds: [.quorum])
    let (client, session, queue) = (ClientID(0), SessionID(0), QueueID(0))
    let opening = SessionOpening(session: session, client: client, node: NodeID(1))
    var events = [TimedEvent(at: at(0), .sessionOpened(opening))]
    for second in 1...20 {
      let (operation, sequence) = (OperationID(UInt32(second)), UInt64(second))
      let message = MessageID(client: client, sequence: UInt32(second))
      var step: [Event] = [
        .invoked(
          Invocation(
            operation: operation, client: client, queue: queue, action: .publish(message))),
        .written(Written(operation: operation, session: session, sequence: sequence)),
      ]
      // A refusal looks like a rollback, on a session that has had a publish with a confirm.
      if answer == .rollback || answer == .refusal && sequence > 1 {
        step[1] = .completed(operation, .fail(.notWritten))
      } else if answer != .silence {
        let frame = ConfirmAnswer(
          session: session, sequence: sequence, multiple: false, positive: answer != .nack)
        let outcome: Outcome = answer != .nack ? .ok(.confirmed) : .info(.nacked)
        step += [.answered(frame), .completed(operation, outcome)]
      }
      events += step.map { TimedEvent(at: at(second), $0) }
    }
    let publisher = ClientDescription(id: client, role: .publisher, node: NodeID(1), queue: queue)
    let header = HistoryHeader(
      name: "script", seed: 1, system: "script", originUnixNanoseconds: 0, nodes: plan.nodes,
      queues: plan.queueDescriptions, clients: [publisher])
    return History(header: header, events: events + [TimedEvent(at: at(40), .phase(.done))])
  }

  private func isStalled(_ answer: Answer, faultEvery period: Int, acceptsNacks: Bool) -> Bool {
    var calm = CalmPeriods()
    for second in 0...40 { calm.sample(isCalm: second % period != 0, at: at(second)) }
    var stalls = PublisherStalls(calm: calm, acceptsNacks: acceptsNacks)
    return stalls.first(in: history(answer)) != nil
  }

  @Test(arguments: [
    (Answer.ack, false), (.nack, true), (.silence, true), (.rollback, false), (.refusal, true),
  ])
  func onlyAStallInACalmClusterCounts(answer: Answer, expected: Bool) {
    #expect(isStalled(answer, faultEvery: 100, acceptsNacks: false) == expected)
    #expect(!isStalled(answer, faultEvery: 10, acceptsNacks: false))
  }

  @Test func aFullQueueMayNackButNotStaySilent() {
    #expect(!isStalled(.nack, faultEvery: 100, acceptsNacks: true))
    #expect(isStalled(.silence, faultEvery: 100, acceptsNacks: true))
  }
}
