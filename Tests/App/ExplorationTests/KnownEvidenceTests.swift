import Environment
import Harness
import Judging
import Operations
import Testing

@testable import Exploration

/// A known bug does not match a failure that lacks its evidence.
@Suite struct KnownEvidenceTests {
  @Test(
    arguments: [
      ([" stream-election", ""], true), ([" forgotten-listener", ""], false), (["", ""], false),
      (["", " incomplete"], false), (["", nil], true),
      ([nil, nil], true),
    ] as [([String?], Bool)])
  func theStatesOfAllNodesRuleASignOut(signs: [String?], isAllowed: Bool) {
    let files = signs.map { found in
      found.map {
        "% stoat-states 1\n% queue 0: stream-election\n% queue 1:\($0)\n\n"
          + "% queue 1: stream-election\n"
      }
    }
    #expect(StateEvidence(files: files).allows(.streamElection, in: QueueID(1)) == isAllowed)
  }

  @Test(
    arguments: [
      ([.outdatedAck], false, true), ([.outdatedAck], true, false),
      ([.outdatedAck, nil], false, false),
      ([.lostCommit, .outdatedAck, nil], true, true),
      ([.minorityCommit, .outdatedAck], false, false),
    ] as [([RaftFailure?], Bool, Bool)])
  func anOutdatedAckExplainsOnlyItsConsequences(found: [RaftFailure?], loses: Bool, isKnown: Bool) {
    let id = QueueID(0)
    var safety = Finding(guarantee: .stateMachineSafety, queue: id, judgement: .violated)
    safety.witnesses = found.map { failure in
      var witness = Witness(from: .zero, to: .zero, text: "broken")
      witness.raftFailure = failure
      return witness
    }
    let queue = QueueResult(
      description: QueueDescription(id: id, name: "q", kind: .quorum),
      required: [.atLeastOnce, .stateMachineSafety],
      findings: [
        safety, Finding(guarantee: .atLeastOnce, queue: id, judgement: loses ? .violated : .held),
      ], measures: [])
    #expect(queue.failedByOutdatedAck == isKnown)
  }

  @Test func aStreamLossNeedsAnElectionAndLateConfirms() {
    let loss = TrialFinding(
      FindingSignature(queueType: .stream, guarantee: "at-least-once", crashSite: nil), detail: "")
    let omissions: [KnownBug.Condition?] = [nil, .lateConfirms, .state(.streamElection)]
    let matches = omissions.map { missing in
      KnownMatch(loss, version: "4.3.6") { $0 != missing }.bugs.map(\.scenario)
    }
    #expect(matches == [["stream-sequence-gap"], [], []])
  }

  @Test func eachSubscriptionHasOneFirstDelivery() {
    let (client, session, queue) = (ClientID(0), SessionID(0), QueueID(0))
    let receipt = Receipt(
      session: session, tag: 1, message: MessageID(client: client, sequence: 0), redelivered: false)
    let delivery = Event.delivered(Delivery(queue: queue, receipt: receipt))
    let consume = Event.invoked(
      Invocation(
        operation: OperationID(0), client: client, queue: queue, action: .consume(prefetch: 1)))
    let opening = SessionOpening(session: session, client: client, node: NodeID(1))
    let events = [.sessionOpened(opening), consume, delivery, delivery, consume, delivery]
      .enumerated().map { TimedEvent(at: .zero + .seconds($0), $1) }
    #expect(StreamSigns(of: events).firstDeliveries == [events[2].at, events[5].at])
  }

  @Test func aConfirmIsLateIfItWaitedOrItsPublisherOvertookIt() {
    let messages = [(0, 0), (0, 1), (0, 2), (1, 0)].map {
      MessageID(client: ClientID($0.0), sequence: $0.1)
    }
    let publishes = messages.enumerated().map { place, message in
      Event.invoked(
        Invocation(
          operation: OperationID(UInt32(place)), client: message.client, queue: QueueID(0),
          action: .publish(message)))
    }
    let confirms = [0, 2, 3, 1].map { Event.completed(OperationID($0), .ok(.confirmed)) }
    var events = (publishes + confirms).map { TimedEvent(at: .zero, $0) }
    #expect(StreamSigns(of: events).confirmedLate == [messages[1]])
    events[6].at = .zero + .seconds(2)
    #expect(StreamSigns(of: events).confirmedLate == [messages[1], messages[3]])
    events[4].event = .completed(OperationID(0), .info(.timeout))
    #expect(StreamSigns(of: events).confirmedLate.contains(messages[0]))
  }
}
