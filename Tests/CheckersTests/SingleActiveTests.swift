import CheckerModels
import Checkers
import Environment
import Harness
import Mutations
import Operations
import Testing

@testable import Judging
@testable import Stories

@Suite struct SingleActiveTests {
  private static var criteria: Criteria {
    var criteria = Story.criteria
    criteria.singleActiveQueues = [QueueID(0), QueueID(1)]
    return criteria
  }

  private func finding(_ history: History, of queue: QueueID = QueueID(0)) throws -> Finding {
    let report = CheckerSuite.check(history, criteria: Self.criteria, checkers: [SingleActive.self])
    #expect(report.failures == [])
    return try #require(report.finding(.singleActive, of: queue))
  }

  /// Sessions 2 and 3 subscribe to queue 0.
  private func subscribed(prefetch: UInt16 = 0, isFaulted: Bool = false) -> Story {
    var story = Story()
    story.consume(2, prefetch: prefetch)
    story.consume(3, prefetch: prefetch)
    if isFaulted { story.fault(0, "isolate", .proved) }
    return story
  }

  /// Publishes, delivers and acks one message after another.
  private func serve(_ sessions: [UInt32], in story: inout Story, every pause: Duration = .zero) {
    for session in sessions {
      let message = story.publish()
      story.deliver(message, to: session)
      story.settle(message, by: session)
      story.wait(pause)
    }
  }

  private func alternating(_ count: Int) -> [UInt32] {
    (0..<count).map { $0 % 2 == 0 ? 2 : 3 }
  }

  @Test(arguments: [(1, false, 0), (3, false, 0), (4, false, 1), (12, true, 0), (13, true, 1)])
  func switchesAreLimited(deliveries: Int, isFaulted: Bool, violations: Int) throws {
    var story = subscribed(isFaulted: isFaulted)
    serve(alternating(deliveries), in: &story)
    let found = try finding(story.history)
    #expect(found.violations == violations)
    #expect(found.judgement == (violations == 0 ? Judgement.held : Judgement.violated))
  }

  @Test func slowHandoversDuringAFaultAreAllowed() throws {
    var story = subscribed(isFaulted: true)
    serve(alternating(40), in: &story, every: .seconds(1))
    #expect(try finding(story.history).judgement == .held)
  }

  @Test func aFailureThatIsSeenLateExcusesEarlierHandovers() throws {
    var story = subscribed()
    serve(alternating(4), in: &story)
    story.add(.broker(BrokerEvent(kind: .nodeDown, node: NodeID(1))))
    #expect(try finding(story.history).judgement == .held)
  }

  @Test func deliveriesInFlightMayInterleave() throws {
    var story = subscribed()
    let messages = (0..<20).map { _ in story.publish() }
    for (message, session) in zip(messages, alternating(20)) { story.deliver(message, to: session) }
    #expect(try finding(story.history).judgement == .held)
  }

  @Test func thePrefetchDatesDeliveriesFromABacklog() throws {
    var story = subscribed(prefetch: 1)
    let messages = (0..<40).map { _ in story.publish() }
    for (message, session) in zip(messages, alternating(40)) {
      story.deliver(message, to: session)
      story.settle(message, by: session)
    }
    #expect(try finding(story.history).judgement == .violated)
  }

  @Test func aVisitorOfHigherPriorityMayRotateTheWaitingConsumers() throws {
    var story = subscribed()
    for visit in UInt32(0)..<6 {
      serve([2 + visit % 2], in: &story)
      story.open(session: 10 + visit, client: 3)
      story.consume(3, prefetch: 0, session: 10 + visit)
      story.lose(session: 10 + visit)
    }
    #expect(try finding(story.history).judgement == .held)
  }

  @Test func aLoneConsumerOrAnOrdinaryQueueDoesNotExerciseIt() throws {
    var lone = Story()
    lone.consume(2, prefetch: 0)
    serve([2, 2], in: &lone)
    #expect(try finding(lone.history).judgement.verdict == .unknown)
    var competing = subscribed()
    serve(alternating(8), in: &competing)
    let report = CheckerSuite.check(competing.history, criteria: Story.criteria)
    #expect(report.judgement(.singleActive)?.verdict == .unknown)
  }

  @Test func theCounterexampleHasFourMessages() throws {
    var story = subscribed()
    serve([2, 2, 2, 3, 3, 2, 3, 2, 2], in: &story)
    let history = story.history
    var selector = ExcerptSelector(header: history.header, finding: try finding(history))
    for event in history.events { selector.observe(event) }
    let minimal = selector.finish().minimalWitness(criteria: Self.criteria)
    #expect(minimal.isVerified)
    #expect(minimal.messages.count == 4)
  }

  @Test func aCorrectBrokerIsNeverBlamedAndItsMutationAlwaysIs() throws {
    for seed in Sample.seeds(0..<300) {
      var broker = HandoverBroker(seed: seed)
      let history = broker.run()
      try #require(try finding(history).violations == 0, "seed \(seed)")
      var draws = SeededGenerator(seed: seed, stream: 1)
      let applied = HistoryMutator.activateTwo.apply(to: history, using: &draws)
      let mutation = try #require(applied)
      let witnesses = try history.header.queues.flatMap {
        try finding(mutation.history, of: $0.id).witnesses
      }
      try #require(witnesses.contains { mutation.isNamed(by: $0) }, "seed \(seed)")
    }
  }
}

/// A correct broker for queue 0 of a story. Its deliveries arrive late, and its active consumer
/// changes when that one cancels, when a fault strikes or when another preempts it on arrival.
private struct HandoverBroker {
  private var story = Story()
  private var draws: SeededGenerator
  /// The subscribed sessions, the active one first.
  private var line: [UInt32] = [2, 3]
  private var inFlight: [UInt32: [MessageID]] = [:]
  private var faults: UInt32 = 0

  init(seed: UInt64) {
    draws = SeededGenerator(seed: seed)
  }

  mutating func run() -> History {
    for session in line { story.consume(session, prefetch: 0) }
    let hasFaults = draws.index(of: 2) == 0
    for _ in 0..<150 {
      switch draws.index(of: 20) {
      case 0: resubscribe(line[0], preempting: false)
      case 1: resubscribe(line[1], preempting: true)
      case 2 where hasFaults: failOver()
      case 3..<11:
        let message = story.publish()
        inFlight[line[0], default: []].append(message)
      default:
        let place = draws.index(of: 2)
        arrive(at: line[place])
      }
    }
    return story.history
  }

  private mutating func resubscribe(_ session: UInt32, preempting: Bool) {
    let cancel = story.begin(.cancel, client: session, session: session)
    story.add(.completed(cancel, .ok(.accepted)))
    story.consume(session, prefetch: 0)
    line.removeAll { $0 == session }
    line.insert(session, at: preempting ? 0 : line.count)
  }

  private mutating func failOver() {
    story.fault(faults, "isolate", .began)
    story.fault(faults, "isolate", .proved)
    faults += 1
    line.reverse()
  }

  private mutating func arrive(at session: UInt32) {
    guard let message = inFlight[session]?.first else { return }
    inFlight[session]?.removeFirst()
    story.deliver(message, to: session)
    story.settle(message, by: session)
  }
}
