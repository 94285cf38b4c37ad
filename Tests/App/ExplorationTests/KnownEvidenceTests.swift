import Environment
import Harness
import Judging
import Operations
import TestSupport
import Testing

@testable import Diagnosis
@testable import Exploration

/// A known bug does not match a failure that lacks its evidence.
@Suite struct KnownEvidenceTests {
  @Test(
    arguments: [
      ([" stream-election", ""], true), ([" forgotten-listener", ""], false), (["", ""], false),
      (["", " incomplete"], false), (["", nil], false), ([nil, nil], false),
    ] as [([String?], Bool)])
  func aNodeMustShowASign(signs: [String?], isShown: Bool) {
    let files = signs.map { found in
      found.map {
        "% stoat-states 1\n% queue 0: stream-election\n% queue 1:\($0)\n\n"
          + "% queue 1: stream-election\n"
      }
    }
    #expect(StateEvidence(files: files).has(.streamElection, in: QueueID(1)) == isShown)
  }

  @Test func version4OfTheStatesOpens() throws {
    let states = try StateEvidence(files: [ProjectFiles.text("Tests/Fixtures/states-4.txt")])
    #expect((0..<3).filter { states.has(.missedDeliveries, in: QueueID($0)) } == [2])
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
    let omissions: [KnownBug.Sign?] = [nil, .lateConfirms, .state(.streamElection)]
    let matches = omissions.map { missing in
      KnownMatch(
        loss, version: "4.3.6", holds: { _ in true },
        explains: { $0.signs.allSatisfy { $0 != missing } }
      )
      .bugs.map(\.scenario)
    }
    #expect(matches == [["stream-sequence-gap"], [], []])
  }

  @Test(arguments: [
    ("same-leader-again", false, true), ("slow-publisher", true, false),
    ("stream-lost-listener", true, true),
  ])
  func aBugExplainsOnlyItsOwnStalls(name: String, ofPublishers: Bool, ofConsumers: Bool) throws {
    let bug = try #require(KnownBug.all.first { $0.scenario == name })
    #expect(
      [bug.mayCause(.noConfirms), bug.mayCause(.noDeliveries)] == [ofPublishers, ofConsumers])
  }

  @Test func everyBugHasASignOrACrashSite() {
    let bare = KnownBug.labelled.filter {
      $0.signs.isEmpty && $0.crashSite == nil
    }
    #expect(bare.map(\.scenario) == [])
  }

  /// Message i is published at second i, and confirmed at once, or after 1.5 s if it is `late`.
  private func signs(late: UInt32? = nil) -> HistorySigns {
    let events = (0..<8 as Range<UInt32>).flatMap { number in
      let (operation, at) = (OperationID(number), Instant.zero + .seconds(number))
      let publish = Invocation(
        operation: operation, client: ClientID(0), queue: QueueID(0), action: .publish(id(number)))
      return [
        TimedEvent(at: at, .invoked(publish)),
        TimedEvent(
          at: at + .milliseconds(number == late ? 1_500 : 1), .completed(operation, .ok(.confirmed))
        ),
      ]
    }
    return HistorySigns(of: events.sorted { $0.at < $1.at })
  }

  private func id(_ number: UInt32) -> MessageID {
    MessageID(client: ClientID(0), sequence: number)
  }

  @Test(
    arguments: [([4, 5], true), ([3, 4], true), ([4, 6], false), ([5], false), ([1, 4], false)]
      as [([UInt32], Bool)])
  func aResendExplainsOnlyTheLossesThatFollowIt(lost: [UInt32], isExplained: Bool) {
    #expect(signs(late: 2).followResends(Set(lost.map(id))) == isExplained)
  }

  @Test(
    arguments: [
      ([2, 3, 4], true), ([2, 3, 4, 5], true), ([0, 2, 3, 4], false), ([3, 4, 7], false),
      ([2, 3], false),
    ] as [([UInt32], Bool)])
  func maintenanceExplainsOnlyAWholeBacklog(lost: [UInt32], isExplained: Bool) {
    let period = Instant.zero + .milliseconds(4_500)...Instant.zero + .milliseconds(5_500)
    #expect(signs().isBacklog(Set(lost.map(id)), during: period) == isExplained)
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
    #expect(HistorySigns(of: events).firstDeliveries == [events[2].at, events[5].at])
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
    #expect(HistorySigns(of: events).confirmedLate == [messages[1]])
    events[6].at = .zero + .seconds(2)
    #expect(HistorySigns(of: events).confirmedLate == [messages[1], messages[3]])
    events[4].event = .completed(OperationID(0), .info(.timeout))
    #expect(HistorySigns(of: events).confirmedLate.contains(messages[0]))
  }
}
