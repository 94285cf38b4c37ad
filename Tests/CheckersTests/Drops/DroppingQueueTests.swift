import Checkers
import Environment
import Harness
import Operations
import TestNeeds
import Testing

@testable import Judging
@testable import Stories

/// A queue that drops exactly what its allowance permits, and records the history.
private struct DroppingQueue {
  private struct Entry {
    var message: MessageID
    var enqueuedAt: Instant
    var bytes: Int
    var returns = 0
  }

  private(set) var story = Story()
  private(set) var dropped = 0
  var isWitnessed: Bool { unreported.count == dropped }
  private let allowance: QueueAllowance
  private var draws: SeededGenerator
  private var ready: [Entry] = []
  private var held: [Entry] = []
  private var unreported: [MessageID] = []
  private var session: UInt32 = 2
  private let prefetch: UInt16

  /// With `lies`, it also loses one message while it is otherwise empty and healthy.
  init(_ allowance: QueueAllowance, seed: UInt64, lies: Bool) {
    self.allowance = allowance
    draws = SeededGenerator(seed: seed, stream: 0xD209)
    prefetch = allowance.acknowledgesAutomatically || seed % 2 == 0 ? 0 : 2
    story.consume(prefetch: prefetch)
    story.report(.bound)
    let calmSteps = draws.index(of: 60)
    for _ in 0..<calmSteps { step(choices: 8) }
    drain()
    if lies { story.publish() }
    story.pass(2)
    for _ in 0..<200 { step(choices: 11) }
    drain()
    story.drained()
    for message in unreported { story.report(.dropped(message)) }
  }

  private var credit: Int { prefetch == 0 ? Int.max : Int(prefetch) - held.count }

  private mutating func step(choices: Int) {
    switch draws.index(of: choices) {
    case 0...3:
      let (now, bytes) = (story.now, 50 + draws.index(of: 51))
      let message = story.publish()
      ready.append(Entry(message: message, enqueuedAt: now, bytes: bytes))
    case 4, 5: deliver()
    case 6: settle(.ack)
    case 7: story.wait(.milliseconds(draws.index(of: 30)))
    case 8, 9: settle(.requeue)
    default: fail()
    }
    enforceLimits()
  }

  private mutating func deliver() {
    guard !ready.isEmpty else { return }
    if credit == 0 { settle(.ack) }
    let entry = ready.removeFirst()
    story.deliver(entry.message, to: session, redelivered: entry.returns > 0)
    held.append(entry)
    if allowance.acknowledgesAutomatically { settle(.ack) }
  }

  private mutating func settle(_ kind: SettlementKind) {
    guard let entry = held.popLast() else { return }
    story.settle(entry.message, by: session, kind)
    if kind == .requeue { requeue(entry, toBack: draws.index(of: 2) == 0) }
  }

  private mutating func requeue(_ entry: Entry, toBack: Bool) {
    var entry = entry
    entry.returns += 1
    if entry.returns > (allowance.policy.deliveryLimit ?? Int.max) {
      dropped += 1
      unreported.append(entry.message)
    } else {
      ready.insert(entry, at: toBack ? ready.count : 0)
    }
  }

  /// The consumer's session is lost with deliveries in flight; sometimes its node is killed.
  private mutating func fail() {
    let unseen = Array(ready.prefix(min(credit, draws.index(of: 3))))
    ready.removeFirst(unseen.count)
    let kills = draws.index(of: 4) == 0
    if kills { story.fault(session, "kill", .proved) }
    story.lose(session: session)
    if allowance.acknowledgesAutomatically {
      dropped += unseen.count
    } else {
      for entry in (held + unseen).reversed() { requeue(entry, toBack: false) }
    }
    held = []
    if kills, allowance.isTransient {
      dropped += ready.count
      ready = []
    }
    session += 10
    story.open(session: session, client: 2)
    story.consume(prefetch: prefetch, session: session)
  }

  private mutating func enforceLimits() {
    let policy = allowance.policy
    while let head = ready.first {
      let isExpired = story.now - head.enqueuedAt >= (policy.messageTTL ?? Duration.seconds(3_600))
      let bytes = ready.reduce(0) { $0 + $1.bytes }
      let isOver =
        ready.count > (policy.maxLength ?? Int.max) || bytes > (policy.maxLengthBytes ?? Int.max)
      guard isExpired || isOver else { return }
      unreported.append(ready.removeFirst().message)
      dropped += 1
    }
  }

  private mutating func drain() {
    while !ready.isEmpty { deliver() }
    while !held.isEmpty { settle(.ack) }
  }
}

@Suite struct DroppingQueueTests {
  static let allowances: [QueueAllowance] = [
    .test(DropPolicy(messageTTL: .milliseconds(40))), .test(DropPolicy(maxLength: 4)),
    .test(DropPolicy(maxLengthBytes: 450)), .test(DropPolicy(deliveryLimit: 1)),
    .test(autoAck: true), .test(transient: true),
    .test(DropPolicy(messageTTL: .milliseconds(90), maxLength: 4, deliveryLimit: 2)),
    .test(DropPolicy(maxLength: 4), autoAck: true, transient: true),
  ]

  @Test(.needs(.time), arguments: DroppingQueueTests.allowances, [false, true])
  func onlyTheUnexplainedDropIsALoss(allowance: QueueAllowance, lies: Bool) throws {
    var criteria = Story.criteria
    criteria.allowances = [allowance]
    var dropped = 0
    for seed in 0..<20 as Range<UInt64> {
      let queue = DroppingQueue(allowance, seed: seed, lies: lies)
      let report = CheckerSuite.check(
        queue.story.history, criteria: criteria, checkers: [Ledger.self])
      let totals = try #require(report.totals.first, "seed \(seed): \(report.failures)")
      let allowed = totals[.droppedByPolicy] + totals[.lostByClientChoice]
      #expect(allowed == queue.dropped, "seed \(seed)")
      #expect(totals[.lost] == (lies ? 1 : 0), "seed \(seed)")
      let honest: Verdict = queue.isWitnessed ? .valid : .unknown
      #expect(report.judgement(.atLeastOnce)?.verdict == (lies ? .invalid : honest), "seed \(seed)")
      dropped += queue.dropped
    }
    #expect(dropped > 20)
  }
}
