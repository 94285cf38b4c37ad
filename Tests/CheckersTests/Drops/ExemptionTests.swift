import Checkers
import Environment
import Harness
import Operations
import Testing

@testable import Judging
@testable import Stories

/// Each exemption needs evidence, and reaches no further than its cause.
@Suite struct ExemptionTests {
  private let ttl = QueueAllowance.test(DropPolicy(messageTTL: .seconds(5)))

  /// `witness` is whether a witness saw the drop; nil for a run without one.
  @Test(
    arguments: [
      (nil, nil, 6, .valid), ("reset-clients", nil, 6, .valid), ("isolate", nil, 6, .unknown),
      ("isolate", true, 6, .valid), ("isolate", false, 6, .unknown), (nil, false, 6, .unknown),
      (nil, true, 1, .invalid),
    ] as [(String?, Bool?, Int, Verdict)])
  func anExpiryNeedsEvidence(fault: String?, witness: Bool?, seconds: Int, verdict: Verdict) throws
  {
    var story = Story()
    if witness != nil { story.report(.bound) }
    if let fault { story.inject(fault) }
    let message = story.publish()
    story.wait(.seconds(seconds))
    if witness == true { story.report(.dropped(message)) }
    story.pass(3)
    story.drained()
    let finding = try #require(story.check(allowing: ttl).finding(.atLeastOnce, of: QueueID(0)))
    #expect(finding.judgement.verdict == verdict)
    let counted = ExemptionCount(.messageTTL, count: 1, hasEvidence: verdict == .valid)
    #expect(finding.exemptions == (verdict == .invalid ? [] : [counted]))
  }

  /// Three messages are gone from a mirrored queue that holds two. A broker that drops all of them
  /// was never full, unless a second master may have had others.
  @Test(arguments: [("kill", 1, 2), ("kill", 3, 3), ("isolate", 1, 2), ("isolate", 3, 0)])
  func lostMessagesMayHaveFilledAQueue(fault: String, witnessed: Int, lost: Int) {
    var story = Story()
    story.report(.bound)
    story.inject(fault)
    let messages = (0..<3).map { _ in story.publish() }
    for message in messages.prefix(witnessed) { story.report(.dropped(message)) }
    story.drained()
    let report = story.check(allowing: .test(DropPolicy(maxLength: 2)))
    let placements = report.accounts.first?.missing.map(\.placement) ?? []
    #expect(placements.count { $0 == .lost } == lost)
    #expect(placements.count { $0 == .unaccounted(.possiblyDropped(.lengthLimit)) } == 3 - lost)
  }

  @Test(arguments: [false, true]) func aDropDoesNotHideAReordering(reorders: Bool) {
    var story = Story()
    story.publish()
    story.wait(.seconds(6))
    let messages = [story.publish(), story.publish()]
    for message in reorders ? messages.reversed() : messages {
      story.get(message)
      story.settle(message, by: 2)
    }
    story.drained()
    #expect((story.check(allowing: ttl).judgement(.linearizableFIFO) == .violated) == reorders)
  }

  @Test(arguments: [(2, 0, false), (3, 0, true), (0, 1, true)])
  func aCancelExplainsOnePrefetchOfEarlierMessages(before: Int, after: Int, isViolated: Bool) {
    var story = Story()
    story.consume(prefetch: 2)
    var messages = (0..<before).map { _ in story.publish() }
    let cancel = story.begin(.cancel, client: 2, session: 2)
    story.add(.completed(cancel, .ok(.accepted)))
    story.wait(.seconds(5))
    messages += (0..<after).map { _ in story.publish() }
    story.consume(prefetch: 2)
    for message in messages {
      story.deliver(message, redelivered: true)
      story.settle(message, by: 2)
    }
    story.drained()
    #expect((story.check().judgement(.flaggedRedelivery) == .violated) == isViolated)
  }

  @Test(arguments: [(2, 0, false), (3, 0, true), (0, 1, true)])
  func aSlowCancelReleasesOnlyWhatCameBeforeItsAnswer(before: Int, after: Int, isViolated: Bool) {
    var header = Story.header
    header.queues[0].kind = .quorum
    var story = Story(header: header)
    story.consume(prefetch: 2)
    let cancel = story.begin(.cancel, client: 2, session: 2)
    story.wait(.seconds(600))
    var messages = (0..<before).map { _ in story.publish() }
    story.add(.completed(cancel, .ok(.accepted)))
    story.wait(.seconds(600))
    messages += (0..<after).map { _ in story.publish() }
    for message in messages {
      story.get(message, redelivered: true)
      story.settle(message, by: 2)
    }
    story.drained()
    let report = CheckerSuite.check(story.history, criteria: Story.criteria)
    #expect((report.judgement(.linearizableBag) == .violated) == isViolated)
  }

  @Test(arguments: [("isolate", false), ("reset-clients", true)])
  func onlyANodeFaultExplainsARepeatInAnOpenSession(fault: String, isViolated: Bool) {
    var header = Story.header
    header.queues[0].kind = .quorum
    var story = Story(header: header)
    story.inject(fault)
    let message = story.publish()
    for isRepeat in [false, true] {
      story.get(message, redelivered: isRepeat)
      story.settle(message, by: 2)
    }
    story.drained()
    let report = CheckerSuite.check(story.history, criteria: Story.criteria)
    #expect((report.judgement(.linearizableBag) == .violated) == isViolated)
  }

  @Test(arguments: [
    (1, SettlementKind.ack, Verdict.unknown), (30, .ack, .invalid), (1, .requeue, .invalid),
  ])
  func aDrainIsStuckOnlyWithoutProgress(idle: Int, answer: SettlementKind, verdict: Verdict) {
    var story = Story()
    let messages = (0..<10).map { _ in story.publish() }
    story.add(.phase(.drain))
    story.consume(prefetch: 1)
    for message in messages.prefix(5) {
      story.wait(.seconds(5))
      story.deliver(message)
      story.settle(message, by: 2, answer)
    }
    story.wait(.seconds(idle))
    story.undrained()
    #expect(story.check().judgement(.eventualDrain)?.verdict == verdict)
  }
}

extension Story {
  mutating func report(_ report: DropReport) {
    add(.broker(BrokerEvent(report, on: NodeID(1), of: QueueID(0))))
  }

  fileprivate mutating func inject(_ name: String) {
    fault(0, name, .began)
    fault(0, name, .proved)
  }
}
