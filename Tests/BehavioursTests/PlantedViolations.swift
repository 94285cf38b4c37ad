import Environment
import Harness
import Operations

@testable import Stories

/// A history that is legal unless a violation is planted in it, and the one rule that sees that.
struct PlantedViolation: Sendable, CustomStringConvertible {
  let description: String
  let rule: Guarantee
  /// The parameters that it needs besides the behaviour under test.
  var settings: [WorkloadSettings.Entry] = []
  let write: @Sendable (inout BehaviourStory, _ isPlanted: Bool) -> Void

  init(
    _ description: String, _ rule: Guarantee, with settings: [WorkloadSettings.Entry] = [],
    write: @escaping @Sendable (inout BehaviourStory, Bool) -> Void
  ) {
    (self.description, self.rule, self.settings, self.write) = (description, rule, settings, write)
  }
}

// MARK: - Publishers

extension PlantedViolation {
  static let lostMessage = Self("a confirmed message is lost", .atLeastOnce) { run, isPlanted in
    let (first, second) = (run.publish(), run.publish())
    if !isPlanted { run.process(first) }
    run.process(second)
  }

  static let reordered = Self("a publisher's messages change places", .channelOrder) {
    run, isPlanted in
    let (first, second) = (run.publish(), run.publish())
    if isPlanted { run.process(second, first) } else { run.process(first, second) }
  }

  static let truncated = Self("a large body is cut", .integrity) { run, isPlanted in
    let message = run.publish()
    var receipt = run.story.receipt(message, 2, redelivered: false)
    if isPlanted { receipt.defects = .length }
    run.story.add(.delivered(Delivery(queue: QueueID(0), receipt: receipt)))
    run.story.settle(message)
  }

  static let lostBeforeClose = Self("a publish before an answered close is lost", .atLeastOnce) {
    run, isPlanted in
    _ = run.publishWithoutConfirm(endingAs: .info(isPlanted ? .closedInOrder : .connectionLost))
    run.process(run.publish())
  }

  static let rollbackDelivered = Self("a rolled back message is delivered", .integrity) {
    run, isPlanted in
    run.process(
      run.publishWithoutConfirm(endingAs: isPlanted ? .fail(.notWritten) : .ok(.confirmed)))
  }

  static let returnDelivered = Self("a returned message is delivered", .integrity) {
    run, isPlanted in
    let message = run.publishWithoutConfirm(endingAs: .fail(.returned))
    if isPlanted { run.process(message) }
  }

  static let lowPriorityFirst = Self("a message overtakes one of its own priority", .priorityOrder)
  {
    run, isPlanted in
    // The first message of every publisher has the same priority.
    let (first, second) = (run.publish(), run.publishWithoutConfirm(endingAs: .ok(.confirmed)))
    if isPlanted { run.process(second, first) } else { run.process(first, second) }
  }

  static let expiredWithoutTTL = Self("a message without an expiration expires", .queueLimits) {
    run, isPlanted in
    let marks = run.marks
    let message = run.publish { (marks.expiration(of: $0) == nil) == isPlanted }
    run.story.wait(.seconds(2))
    run.witnessDrop(of: message)
  }
}

// MARK: - Consumers

extension PlantedViolation {
  static let emptyWhileReady = Self("a get finds a queue with a message empty", .emptyWhileReady) {
    run, isPlanted in
    let message = run.publish()
    if isPlanted {
      run.story.add(.completed(run.story.begin(.get, client: 2, session: 2), .ok(.empty)))
    }
    run.story.get(message)
    run.story.settle(message)
  }

  static func lostAfter(_ kind: SettlementKind, multiple: Bool = false) -> Self {
    Self("a requeued message is lost", .atLeastOnce) { run, isPlanted in
      let (first, second) = (run.publish(), run.publish())
      for message in [first, second] { run.story.deliver(message) }
      if !multiple { run.story.settle(first, kind) }
      run.story.settle(second, kind, multiple: multiple)
      if !isPlanted { run.process(first, redelivered: true) }
      run.process(second, redelivered: true)
    }
  }

  static func returnsAfter(_ kind: SettlementKind, multiple: Bool = false) -> Self {
    Self("a settled message comes back", .noResurrection) { run, isPlanted in
      let (first, second) = (run.publish(), run.publish())
      for message in [first, second] { run.story.deliver(message) }
      run.story.settle(second, kind, multiple: multiple)
      if !multiple { run.story.settle(first, kind) }
      if isPlanted { run.process(first, redelivered: true) }
    }
  }

  static let lostWithSession = Self("a message is lost with its consumer", .atLeastOnce) {
    run, isPlanted in
    let message = run.publish()
    run.story.deliver(message)
    run.story.lose(session: 2)
    if !isPlanted { run.process(message, by: 3, redelivered: true) }
  }

  static let takenFromHolder = Self("a held message goes to another consumer", .exclusiveHold) {
    run, isPlanted in
    let message = run.publish()
    run.story.deliver(message)
    run.story.wait(.seconds(1))
    if !isPlanted { run.story.settle(message, .requeue) }
    run.story.deliver(message, to: 3, redelivered: true)
    run.story.settle(message, by: 3)
  }

  static let repeatedAfterResubscription = Self("a held message is sent again", .flaggedRedelivery)
  {
    run, isPlanted in
    run.story.consume(prefetch: 5)
    let message = run.publish()
    run.story.deliver(message)
    run.story.add(.completed(run.story.begin(.cancel, client: 2, session: 2), .ok(.accepted)))
    run.story.consume(prefetch: 5)
    if isPlanted { run.story.deliver(message) }
    run.story.settle(message, multiple: true)
  }

  static let overPrefetch = Self("a consumer gets more than its prefetch", .prefetch) {
    run, isPlanted in
    run.story.consume(prefetch: isPlanted ? 1 : 2)
    let (first, second) = (run.publish(), run.publish())
    for message in [first, second] { run.story.deliver(message) }
    run.story.settle(second, multiple: true)
  }

  static let topConsumerStarved = Self(
    "the consumer of the highest priority is passed over", .progress
  ) {
    run, isPlanted in
    for client: UInt32 in [2, 3] { run.story.consume(client, prefetch: 5) }
    for _ in 0..<200 {
      run.process(run.publish(), by: isPlanted ? 2 : 3)
      run.story.wait(.milliseconds(250))
    }
  }

  static let twoActive = Self("two consumers are active", .singleActive) { run, isPlanted in
    for client: UInt32 in [2, 3] { run.story.consume(client, prefetch: 5) }
    for turn: UInt32 in 0..<8 { run.process(run.publish(), by: isPlanted ? 2 + turn % 2 : 2) }
  }
}

// MARK: - Queues and operators

extension PlantedViolation {
  private static let ttl = [WorkloadSettings.Entry("message-ttl", time: .seconds(1))]

  static let deliveredAfterTTL = Self("an expired message is delivered", .queueLimits, with: ttl) {
    run, isPlanted in
    let message = run.publish()
    run.story.wait(.milliseconds(isPlanted ? 3_000 : 500))
    run.story.get(message)
    run.story.settle(message)
  }

  static let waitsWithoutTTL = Self("a message waits despite a TTL of 0", .queueLimits) {
    run, isPlanted in
    let message = run.publish()
    if isPlanted { run.story.wait(.seconds(3)) }
    run.story.get(message)
    run.story.settle(message)
  }

  static let expiredEarly = Self("a message expires early", .queueLimits, with: ttl) {
    run, isPlanted in
    let message = run.publish()
    run.story.wait(.milliseconds(isPlanted ? 500 : 1_100))
    run.witnessDrop(of: message)
  }

  static let overLength = Self(
    "a full queue keeps its head", .queueLimits, with: [.init("max-length", 2)]
  ) {
    run, isPlanted in
    let messages = (0..<(isPlanted ? 3 : 2)).map { _ in run.publish() }
    for message in messages {
      run.story.get(message)
      run.story.settle(message)
    }
  }

  /// The limit is that of the behaviour's example, and the queue is filled later in either case.
  static let droppedWithRoom = Self("a queue with room drops its head", .queueLimits) {
    run, isPlanted in
    let head = run.publish()
    if isPlanted { run.witnessDrop(of: head) }
    let others = (0..<15).map { _ in run.publish() }
    if !isPlanted { run.witnessDrop(of: head) }
    for message in others { run.process(message) }
  }

  static let nackedWithRoom = Self("a queue that has room again rejects", .queueLimits) {
    run, isPlanted in
    let backlog = (0..<15).map { _ in run.publish() }
    run.publish(isAccepted: false)
    for message in backlog { run.process(message) }
    run.story.wait(.seconds(4))
    if isPlanted { run.publish(isAccepted: false) }
  }

  static let overDeliveryLimit = Self("a message outlives its delivery limit", .queueLimits) {
    run, isPlanted in
    let message = run.publish()
    for turn in 0..<3 { run.process(message, redelivered: turn > 0, as: .reject) }
    if isPlanted { run.process(message, redelivered: true) } else { run.witnessDrop(of: message) }
  }

  static let lettersReversed = Self("dead letters are reversed", .deadLetterOrder) {
    run, isPlanted in
    let (first, second) = (run.publish(), run.publish())
    for message in [first, second] { run.story.deliver(message) }
    run.story.settle(second, .discard, multiple: true)
    // RabbitMQ's quorum queues flag these.
    for letter in isPlanted ? [second, first] : [first, second] {
      run.process(letter, by: 4, redelivered: true)
    }
  }

  static let letterWithoutCause = Self("a message is dead-lettered without cause", .queueLimits) {
    run, isPlanted in
    let message = run.publish()
    if !isPlanted { run.process(message, as: .discard) }
    run.process(message, by: 4)
  }

  static let lostLetter = Self("a dead letter is lost", .deadLetters) { run, isPlanted in
    let message = run.publish()
    run.process(message, as: .discard)
    if !isPlanted { run.process(message, by: 4) }
  }

  static let survivesPurge = Self("a ready message survives a purge", .finalRemoval) {
    run, isPlanted in
    let message = run.publish()
    run.operate(.purge, removed: 1)
    guard isPlanted else { return }
    run.story.get(message)
    run.story.settle(message)
  }

  static let lostBesidePurge = Self("more is missing than a purge counted", .atLeastOnce) {
    run, isPlanted in
    for _ in 0..<3 { run.publish() }
    run.operate(.purge, removed: isPlanted ? 2 : 3)
  }

  static let lostAfterPurge = Self("a message is lost after a purge", .atLeastOnce) {
    run, isPlanted in
    if !isPlanted { run.publish() }
    run.operate(.purge, removed: 1)
    if isPlanted { run.publish() }
  }

  static let survivesDelete = Self("the new queue has an old message", .finalRemoval) {
    run, isPlanted in
    let message = run.publish()
    for action in [OperatorAction.delete, .declare] { run.operate(action) }
    guard isPlanted else { return }
    run.story.get(message)
    run.story.settle(message)
  }

  static let lostBeforeDelete = Self("a message was lost long before a delete", .atLeastOnce) {
    run, isPlanted in
    let (_, second) = (run.publish(), run.publish())
    if isPlanted { run.process(second) }
    run.story.wait(.seconds(6))
    for action in [OperatorAction.delete, .declare] { run.operate(action) }
  }

  static let lostAfterDeclare = Self("the new queue loses a message", .atLeastOnce) {
    run, isPlanted in
    for action in [OperatorAction.delete, .declare] { run.operate(action) }
    if isPlanted { run.story.wait(.seconds(2)) }
    run.publish()
  }

  static let nackedWithoutPolicy = Self(
    "a removed limit still rejects", .queueLimits, with: [.init("reject-publish", 2)]
  ) { run, isPlanted in
    let backlog = (0..<2).map { _ in run.publish() }
    run.operate(isPlanted ? .removePolicy : .changePolicy)
    run.story.wait(.seconds(6))
    run.publish(isAccepted: false)
    for message in backlog { run.process(message) }
  }
}
