import CanonicalJSON
import Environment
import Harness
import Judging
import Operations
import TestSupport
import Testing

@testable import Diagnosis
@testable import Exploration
@testable import Nightly

/// The signs in the history of the bugs that storms meet, and the causes of single queues.
@Suite struct StormSignTests {
  private static let queue = QueueID(0)
  private static let message = MessageID(client: ClientID(9), sequence: 1)

  /// Client i has session i on node i + 1. Each step is at the second of its position.
  private static func events(_ steps: [Event]) -> [TimedEvent] {
    let openings = (UInt32(0)...1).map {
      let opening = SessionOpening(
        session: SessionID($0), client: ClientID($0), node: NodeID($0 + 1))
      return TimedEvent(at: .zero, .sessionOpened(opening))
    }
    return openings + steps.enumerated().map { TimedEvent(at: .zero + .seconds($0), $1) }
  }

  private static func call(_ action: Action) -> Event {
    .invoked(
      Invocation(operation: OperationID(0), client: ClientID(0), queue: queue, action: action))
  }

  private static func receipt(_ session: UInt32, isFlagged: Bool = false) -> Receipt {
    Receipt(session: SessionID(session), tag: 1, message: message, redelivered: isFlagged)
  }

  private static func delivery(to session: UInt32, isFlagged: Bool = false) -> Event {
    .delivered(Delivery(queue: queue, receipt: receipt(session, isFlagged: isFlagged)))
  }

  /// Client 0 receives the message at 1 s, and it comes again at 3 s.
  private func replayed(
    _ first: [Event], again session: UInt32, node: UInt32 = 1, at second: Int = 2
  )
    -> [Bool]
  {
    let found = ReplayedDeliveries(
      of: Self.queue, in: Self.events(first + [Self.delivery(to: session)]),
      replays: [(NodeID(node), .zero + .seconds(second))])
    return [found.repeated, found.requeued].map { $0.contains(Self.message) }
  }

  @Test func aReplayRepeatsOnlyAfterAResubscription() {
    let consume = Self.call(.consume(prefetch: 1))
    let resubscribed = [consume, Self.delivery(to: 0), consume]
    #expect(replayed(resubscribed, again: 0) == [true, false])
    #expect(replayed(resubscribed, again: 1) == [false, false])
    #expect(replayed(resubscribed, again: 0, node: 2) == [false, false])
    #expect(replayed([consume, Self.delivery(to: 0), .phase(.load)], again: 0) == [false, false])
  }

  @Test func aReplayRequeuesOnlyWhatIsHeldWithoutAConsumer() {
    let got = [
      Self.call(.get), .completed(OperationID(0), .ok(.message(Self.receipt(0)))), .phase(.load),
    ]
    let consume = Self.call(.consume(prefetch: 1))
    #expect(replayed(got, again: 1) == [false, true])
    #expect(replayed(got, again: 1, node: 2) == [false, false])
    #expect(replayed(got, again: 1, at: 0) == [false, false])
    #expect(
      replayed([consume, Self.delivery(to: 0), Self.call(.cancel)], again: 1) == [false, true])
    #expect(
      replayed([Self.call(.cancel), Self.delivery(to: 0), .phase(.load)], again: 1) == [
        false, false,
      ])
  }

  /// A message comes on n1 at 0 s, and on n2 at 1 s.
  @Test(
    arguments: [
      (1, 2, false, true), (3, 2, false, false), (1, 9, false, false), (1, 2, true, false),
    ]
      as [(UInt32, Int, Bool, Bool)])
  func aSubstitutionNeedsAStrayOnTheSameNodeBeforeTheAck(
    node: UInt32, second: Int, isFlagged: Bool, isSubstituted: Bool
  ) {
    let lost = MessageID(client: ClientID(8), sequence: 1)
    let events = Self.events([Self.delivery(to: 0), Self.delivery(to: 1, isFlagged: isFlagged)])
    let found = Substitutions(
      of: Self.queue, in: events, acks: [(lost, NodeID(node), .zero + .seconds(second))])
    #expect(found.lost == (isSubstituted ? [lost] : []))
    #expect(found.strays == (isSubstituted ? [Self.message] : []))
  }

  private func match(_ guarantee: Guarantee, signs: Set<KnownBug.Sign>) -> KnownMatch {
    let signature = FindingSignature(queueType: .quorum, guarantee: guarantee.rawValue)
    return KnownMatch(
      TrialFinding(signature, detail: ""), version: "4.3.6", isCombined: true, holds: { _ in true },
      explains: { !$0.signs.isEmpty && signs.isSuperset(of: $0.signs) })
  }

  @Test func onlyAnExplainedStallIsPassedOnAndOnlyBesideExplainedViolations() {
    let stall = match(.progress, signs: [.missedNodeUp])
    let loss = match(.atLeastOnce, signs: [.rejectedCommits])
    #expect(stall.passingOnStall(beside: nil)?.causes.map(\.scenario) == ["missed-nodeup"])
    #expect(
      stall.passingOnStall(beside: loss)?.causes.map(\.scenario) == [
        "missed-nodeup", "commit-after-reject",
      ])
    #expect(stall.passingOnStall(beside: match(.atLeastOnce, signs: [])) == nil)
    #expect(match(.progress, signs: []).passingOnStall(beside: nil) == nil)
    #expect(loss.passingOnStall(beside: nil) == nil)
  }

  @Test func aStallIsNotPassedOnToAnEarlierOne() {
    func stall(at second: Int) -> Witness {
      Witness(from: .zero + .seconds(second), to: .zero + .seconds(second + 10), text: "")
    }
    #expect(BugEvidence.canFollow([stall(at: 25), stall(at: 60)], from: [stall(at: 30)]))
    #expect(!BugEvidence.canFollow([stall(at: 5), stall(at: 60)], from: [stall(at: 30)]))
    #expect(!BugEvidence.canFollow([], from: []))
  }

  @Test func aDivergenceIsHarmOnlyOfAKnownSecondLeaderThatCameFirst() {
    func isHarm(_ failures: [RaftFailure?], known: Set<RaftFailure>, of rule: RaftFailure) -> Bool {
      BrokenRules(failures: failures, known: known).showHarm(after: rule)
    }
    let (leader, ack) = (RaftFailure.unelectedLeader, RaftFailure.unwrittenAck)
    #expect(isHarm([leader, nil], known: [leader], of: leader))
    #expect(!isHarm([leader, nil], known: [], of: leader))
    #expect(!isHarm([leader], known: [leader], of: leader))
    #expect(!isHarm([.minorityCommit, leader, nil], known: [leader], of: leader))
    #expect(!isHarm([leader, .unmatchedAppend, nil], known: [leader], of: leader))
    #expect(!isHarm([ack, nil], known: [ack], of: ack))
    #expect(isHarm([ack, .lostCommit, nil], known: [ack], of: ack))
  }

  @Test func anUnknownBrokenRuleIsNotCoveredByAKnownOne() {
    let known = BrokenRules(failures: [.unwrittenAck, nil], known: [.unwrittenAck])
    #expect(known.areKnownButForDivergence)
    #expect(!known.areKnown(including: .unwrittenAck))
    let planted = BrokenRules(failures: [.unwrittenAck, .staleVote], known: [.unwrittenAck])
    #expect(!planted.areKnownButForDivergence)
    #expect(!planted.areKnown(including: .unwrittenAck))
  }

  @Test(arguments: [Guarantee.noResurrection, .channelOrder, .linearizableFIFO])
  func aDivergenceExplainsOnlyDisputedMessages(guarantee: Guarantee) {
    let causes: [KnownBug.Sign] = [
      .harmAfterStep(.unelectedLeader), .revertedEntry, .failedWrite, .divergenceAfterGap,
      .partialSnapshot,
    ]
    for cause in causes {
      #expect(match(guarantee, signs: [cause, .disputedMessages]).isComplete)
      #expect(!match(guarantee, signs: [cause]).isComplete)
      #expect(!match(.progress, signs: [cause]).isComplete)
      #expect(match(.stateMachineSafety, signs: [cause]).isComplete)
    }
  }

  @Test func eachBugThatHasSomeOfTheMessagesIsNamed() {
    let both = match(.noResurrection, signs: [.resubscribedDuringFailure, .requeuedBySnapshot])
    #expect(Set(both.causes.map(\.scenario)) == ["resent-settlement", "deliveries-from-snapshot"])
  }

  @Test func anUnexplainedQueueDoesNotHideTheBugsOfTheOthers() {
    var whole = match(.progress, signs: [.missedNodeUp])
    whole.divide(among: [("a", whole), ("b", match(.progress, signs: []))])
    #expect(!whole.isComplete)
    #expect(
      whole.byQueue == [
        QueueCause(queue: "a", bugNames: ["missed-nodeup"], isExplained: true),
        QueueCause(queue: "b", bugNames: [], isExplained: false),
      ])
  }

  @Test func version4OfTheExplanationsOpens() throws {
    let text = try ProjectFiles.text("Tests/Fixtures/explained-record-4.json")
    let record = try RunRecord(JSONReader(JSONValue(parsing: text), path: "$"))
    let queues = try #require(record.outcome?.explanations).flatMap(\.queues)
    #expect(queues.contains { $0.isExplained && $0.bugNames.contains("unwritten-ack") })
    #expect(queues.contains { !$0.isExplained })
    #expect(record.json.text(pretty: true) == text)
  }
}
