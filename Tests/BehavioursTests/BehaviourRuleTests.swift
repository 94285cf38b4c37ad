import Environment
import Harness
import Operations
import Testing
import Workloads

@testable import Stories

@Suite struct BehaviourRuleTests {
  /// By the name of a behaviour: what must still be seen under it.
  private static let planted: [String: [PlantedViolation]] = [
    "publish-bursts": [.reordered], "idle-publishers": [.lostMessage],
    "mixed-sizes-bytes": [.truncated],
    "short-lived-publishers": [.lostMessage], "unconfirmed-publishers": [.lostBeforeClose],
    "transactional-publishers": [.rollbackDelivered], "unroutable-publishes": [.returnDelivered],
    "transient-messages": [.lostMessage], "resends": [.lostMessage],
    "message-priorities": [.lowPriorityFirst], "message-expiration": [.expiredWithoutTTL],
    "fan-out": [.lostMessage], "pollers": [.emptyWhileReady], "only-pollers": [.emptyWhileReady],
    "auto-ack": [.lostMessage], "unlimited-prefetch": [.reordered],
    "nack-requeues": [.lostAfter(.requeue), .lostAfter(.requeue, multiple: true)],
    "reject-requeues": [.lostAfter(.reject)], "discards": [.returnsAfter(.discard)],
    "multiple-acks": [.returnsAfter(.ack, multiple: true)],
    "recovers": [.lostAfter(.requeue, multiple: true)],
    "transactional-consumers": [.returnsAfter(.ack)],
    "out-of-order-settles": [.returnsAfter(.ack)], "long-holds": [.takenFromHolder],
    "stalling-consumers": [.overPrefetch], "late-consumers": [.reordered],
    "resubscriptions": [.repeatedAfterResubscription], "cancels": [.takenFromHolder],
    "channel-closes": [.lostWithSession], "connection-closes": [.lostWithSession],
    "crashing-consumers": [.lostWithSession], "consumer-priorities": [.topConsumerStarved],
    "exclusive-consumer": [.lostMessage], "shared-connections": [.overPrefetch],
    "failover": [.lostWithSession], "message-ttl": [.deliveredAfterTTL],
    "zero-ttl": [.waitsWithoutTTL],
    "max-length": [.overLength, .droppedWithRoom], "max-length-bytes": [.droppedWithRoom],
    "reject-publish": [.nackedWithRoom], "reject-publish-dlx": [.nackedWithRoom],
    "delivery-limit": [.overDeliveryLimit], "no-delivery-limit": [.lostAfter(.requeue)],
    "dead-letters": [.lettersReversed, .letterWithoutCause],
    "at-least-once-dead-letters": [.lostLetter],
    "full-dead-letter-queue": [.lostLetter], "single-active-consumer": [.twoActive],
    "consumer-timeout": [.takenFromHolder], "queue-expiry": [.lostMessage],
    "single-replica": [.lostMessage], "limits-by-policy": [.deliveredAfterTTL],
    "limits-by-operator-policy": [.deliveredAfterTTL],
    "purges": [.survivesPurge, .lostBesidePurge, .lostAfterPurge],
    "redeclares": [.survivesDelete, .lostBeforeDelete, .lostAfterDeclare],
    "policy-changes": [.nackedWithoutPolicy],
  ]

  @Test(arguments: Behaviour.all.map(\.name))
  func onlyItsRuleSeesAPlantedViolation(name: String) throws {
    let behaviour = try #require(Behaviour.all.first { $0.name == name })
    for violation in try #require(Self.planted[name], "add a planted violation") {
      for isPlanted in [false, true] {
        var run = BehaviourStory([behaviour.example] + violation.settings)
        violation.write(&run, isPlanted)
        #expect(try run.violations() == (isPlanted ? [violation.rule] : []), "\(violation)")
      }
    }
  }

  @Test func anEarlyExpiryIsALossAndHasNoCause() throws {
    var run = BehaviourStory(PlantedViolation.expiredEarly.settings)
    PlantedViolation.expiredEarly.write(&run, true)
    #expect(try run.violations().contains(.queueLimits))
  }

  @Test(arguments: [(0, false), (4, false), (7, true)])
  func aCloseCoversOnlyWhatNoFaultFollowedAtOnce(seconds: Int, isOwed: Bool) throws {
    var run = BehaviourStory([.init("unconfirmed-publishers", 5)])
    _ = run.publishWithoutConfirm(endingAs: .info(.closedInOrder))
    run.story.wait(.seconds(seconds))
    for stage in [FaultStage.began, .proved] { run.story.fault(0, "restart", stage) }
    #expect(try run.violations() == (isOwed ? [.atLeastOnce] : []))
  }

  /// Whether a message of the lowest priority may overtake an older one of the highest.
  @Test(arguments: [
    (QueueKind.plain, "4.2.5", false), (.quorum, "3.13.7", false), (.quorum, "4.2.5", true),
    (.quorum, "4.3.6", false),
  ])
  func onlyTwoLevelsLetALowerPriorityOvertake(kind: QueueKind, version: String, isLegal: Bool)
    throws
  {
    var run = BehaviourStory([.init("message-priorities", 3)], kind: kind, version: version)
    let marks = run.marks
    let high = run.publish { marks.priority(of: $0) == MessageMarks.highestPriority }
    var later = [run.publish()]
    while later.last.flatMap(marks.priority) != 1 { later.append(run.publish()) }
    for message in later.suffix(1) + [high] + later.dropLast() { run.process(message) }
    #expect(try run.violations() == (isLegal ? [] : [.priorityOrder]))
  }

  @Test(arguments: [("4.2.5", [Guarantee.queueLimits]), ("4.3.6", [])])
  func nacksCountTowardsTheDeliveryLimitBefore43(version: String, expected: [Guarantee]) throws {
    var run = BehaviourStory([.init("delivery-limit", 1)], version: version)
    let message = run.publish()
    for turn in 0..<2 { run.process(message, redelivered: turn > 0, as: .requeue) }
    run.process(message, redelivered: true)
    #expect(try run.violations() == expected)
  }
}
