import Environment
import Harness
import Operations
import Testing

@testable import Simulator

/// The invariants and the attribution of losses, on hand-written steps. n1 is the first master.
@Suite struct MirroredQueueWatchTests {
  private struct Script {
    static let message = MessageID(client: ClientID(0), sequence: 0)

    var watch: MirroredQueueWatch
    var failures = FailureLog()
    var now = Instant.zero
    var mirrors = [NodeID(2)]
    private var history: History

    init(promotion: Promotion = .always, publisher: UInt32 = 1) {
      let plan = SimulationSamples.plan(kinds: [.mirrored])
      var queue = plan.queues[0]
      queue.mirroring.promoteOnFailure = promotion
      watch = MirroredQueueWatch(queue, receivesMessagesOnce: true)
      let client = ClientDescription(
        id: ClientID(0), role: .publisher, node: NodeID(publisher), queue: queue.id)
      let header = HistoryHeader(
        name: "script", seed: 1, system: "script", originUnixNanoseconds: 0, nodes: plan.nodes,
        queues: plan.queueDescriptions, clients: [client])
      history = History(header: header, events: [])
      failures.record(.connected(to: NodeID(2)), on: NodeID(1), at: now)
      step(1, .master)
    }

    mutating func step(
      _ node: UInt32, _ role: ReplicaView.Role, _ events: [ReplicaEvent] = [],
      holding contents: [MessageID] = []
    ) {
      now = now + .seconds(1)
      let view = ReplicaView(role: role, master: NodeID(1), mirrors: mirrors)
      watch.observe(events, on: NodeID(node), view: view, at: now) { contents }
    }

    mutating func join() { step(2, .mirror, [.joined(holding: 0)]) }

    mutating func publish(on master: UInt32 = 1, isEnqueued: Bool = true) {
      let invocation = Invocation(
        operation: OperationID(0), client: ClientID(0), queue: QueueID(0),
        action: .publish(Self.message))
      history.events.append(TimedEvent(at: now, .invoked(invocation)))
      if isEnqueued { step(master, .master, [.enqueued(Self.message)], holding: [Self.message]) }
      history.events.append(TimedEvent(at: now, .completed(OperationID(0), .ok(.confirmed))))
    }

    mutating func cut() { failures.record(.lost(peer: NodeID(2)), on: NodeID(1), at: now) }

    mutating func record(_ kinds: [FailureLog.Kind], on node: UInt32) {
      for kind in kinds {
        now = now + .seconds(1)
        failures.record(kind, on: NodeID(node), at: now)
      }
    }

    mutating func killMaster(_ node: UInt32 = 1) {
      watch.endProcess(on: NodeID(node), at: now)
      failures.record(.ended, on: NodeID(node), at: now)
    }

    mutating func promote(isSynchronised: Bool) {
      let synchronised = isSynchronised ? [NodeID(2)] : []
      step(2, .master, [.promoted(candidates: [NodeID(2)], synchronised: synchronised)])
    }

    var cause: LossCause? {
      var attribution = LossAttribution()
      attribution.keepingMasterOnShutdown = [QueueID(0)]
      attribution.lineages[QueueID(0)] = watch.lineage
      attribution.failures = failures
      attribution.clients = ClientRecord(history)
      return attribution.cause(ofLosing: Self.message, from: QueueID(0))
    }

    mutating func violated() -> [Invariant] {
      watch.check(against: ClientRecord(history), removesWithoutAck: false)
      return watch.takeViolations().compactMap(\.invariant)
    }
  }

  @Test(
    arguments: [(false, LossCause.unsynchronisedPromotion), (true, nil)] as [(Bool, LossCause?)])
  func onlyAnUnsynchronisedMirrorMayLackOlderMessages(isSynchronised: Bool, cause: LossCause?) {
    var script = Script()
    script.publish()
    script.join()
    script.killMaster()
    script.promote(isSynchronised: isSynchronised)
    #expect(script.cause == cause)
  }

  @Test(arguments: [false, true], [false, true])
  func aSynchronisedMirrorHasTheBacklog(isCopied: Bool, isRemoved: Bool) {
    var script = Script()
    script.mirrors = []
    script.publish()
    script.mirrors = [NodeID(2)]
    script.step(1, .master, holding: [Script.message])
    script.join()
    if isRemoved { script.step(1, .master, [.removed(Script.message)]) }
    let view = ReplicaView(role: .mirror, master: NodeID(1), isSynchronised: true)
    script.watch.observe([], on: NodeID(2), view: view, at: script.now) {
      isCopied ? [Script.message] : []
    }
    let violated = script.watch.takeViolations().map(\.invariant)
    #expect(violated == (isCopied || isRemoved ? [] : [.equalMirrors]))
  }

  @Test(arguments: [false, true])
  func aMirrorThatTheConfirmAwaitedHasNoExcuse(isSynchronised: Bool) {
    var script = Script()
    script.join()
    script.publish()
    script.killMaster()
    script.promote(isSynchronised: isSynchronised)
    #expect(script.cause == nil)
  }

  @Test func aPartitionBeforeTheJoinIsNoExcuse() {
    var script = Script()
    script.cut()
    script.join()
    script.publish()
    script.killMaster()
    script.promote(isSynchronised: true)
    #expect(script.cause == nil)
  }

  @Test(
    arguments: [(false, LossCause.unsynchronisedPromotion), (true, nil)] as [(Bool, LossCause?)])
  func aShutdownPromotesNoUnsynchronisedMirror(isGraceful: Bool, cause: LossCause?) {
    var script = Script()
    script.publish()
    script.join()
    if isGraceful { script.failures.record(.shutDown, on: NodeID(1), at: script.now) }
    script.killMaster()
    script.promote(isSynchronised: false)
    #expect(script.cause == cause)
  }

  @Test(arguments: [(true, LossCause.rollingRestart), (false, nil)] as [(Bool, LossCause?)])
  func aRunningMirrorNeedsAReasonToDiscard(hasNewPolicy: Bool, cause: LossCause?) {
    var script = Script()
    let view = ReplicaView(role: .mirror, master: NodeID(1), isSynchronised: true)
    script.watch.observe([.joined(holding: 0)], on: NodeID(2), view: view, at: script.now) { [] }
    script.publish()
    if hasNewPolicy { script.record([.changedPolicy], on: 1) }
    script.step(2, .absent, [.discarded])
    script.join()
    script.killMaster()
    script.promote(isSynchronised: false)
    #expect(script.cause == cause)
  }

  @Test(arguments: [(false, LossCause.singleSurvivor), (true, nil)] as [(Bool, LossCause?)])
  func aPowerLossTakesOnlyUnsyncedMessages(hasSynced: Bool, cause: LossCause?) {
    var script = Script()
    script.join()
    script.publish()
    script.killMaster()
    let joinedAt = script.now
    let promotion = ReplicaEvent.promoted(candidates: [NodeID(2)], synchronised: [NodeID(2)])
    script.step(2, .master, [promotion], holding: [Script.message])
    script.step(2, .master, holding: [Script.message])
    script.killMaster(2)
    script.record([.lostPower, .lostWrites(since: hasSynced ? script.now : joinedAt)], on: 2)
    script.step(2, .master, [.recovered])
    #expect(script.cause == cause)
  }

  @Test func aPurgeExplainsTheLoss() {
    var script = Script()
    script.join()
    script.publish()
    script.step(2, .mirror, [.purgedForSync])
    script.killMaster()
    script.promote(isSynchronised: false)
    #expect(script.cause == .interruptedSync)
  }

  @Test(arguments: [(true, LossCause.singleSurvivor), (false, LossCause.splitBrain)])
  func aMasterThatIsCutOffConfirmsAlone(diesFirst: Bool, cause: LossCause) {
    var script = Script()
    script.join()
    script.cut()
    script.publish()
    if diesFirst { script.killMaster() }
    script.promote(isSynchronised: true)
    script.step(2, .master)
    script.killMaster()
    #expect(script.cause == cause)
  }

  @Test func aStaleMasterMayRecoverOnlyAfterAPowerLoss() {
    let cases: [([FailureLog.Kind], LossCause?)] = [([], nil), ([.lostPower], .singleSurvivor)]
    for (failures, cause) in cases {
      var script = Script()
      script.join()
      script.killMaster()
      script.record([.lost(peer: NodeID(1))], on: 2)
      script.promote(isSynchronised: true)
      script.publish(on: 2)
      script.killMaster(2)
      script.record(failures, on: 2)
      script.step(1, .master, [.recovered])
      #expect(script.cause == cause, "\(failures)")
    }
  }

  @Test(arguments: [1, 2] as [UInt32]) func twoMastersNeedAPartition(loser: UInt32) {
    let peer = NodeID(1)
    let cases: [([FailureLog.Kind], LossCause?)] = [
      ([], nil), ([.cut(to: peer), .opened(to: peer)], nil), ([.lost(peer: peer), .booted], nil),
      ([.cut(to: peer)], .splitBrain), ([.lost(peer: peer)], .splitBrain),
    ]
    for (failures, cause) in cases {
      var script = Script()
      script.record(failures, on: 2)
      script.join()
      script.promote(isSynchronised: true)
      script.publish(on: loser)
      script.killMaster(loser)
      #expect(script.cause == cause, "\(failures)")
    }
  }

  @Test(arguments: [(false, LossCause.splitBrain), (true, nil)] as [(Bool, LossCause?)])
  func aMirrorMayMissANodeThatHasJustBooted(hasJoined: Bool, cause: LossCause?) {
    var script = Script()
    script.join()
    script.record([.booted], on: 3)
    if hasJoined { script.record([.joined(peer: NodeID(3))], on: 2) }
    script.promote(isSynchronised: true)
    script.publish(on: 2)
    script.killMaster(2)
    #expect(script.cause == cause)
  }

  @Test(arguments: [(false, LossCause.singleSurvivor), (true, nil)] as [(Bool, LossCause?)])
  func aPublishersPartitionCountsUntilItEnds(hasEnded: Bool, cause: LossCause?) {
    var script = Script(publisher: 3)
    let mirror = NodeID(2)
    script.join()
    script.record([.connected(to: mirror), .lost(peer: mirror), .connected(to: mirror)], on: 3)
    if hasEnded { script.record([.joined(peer: mirror)], on: 3) }
    script.step(1, .master)
    script.publish()
    script.killMaster()
    script.promote(isSynchronised: true)
    #expect(script.cause == cause)
  }

  @Test(arguments: [(true, LossCause.singleSurvivor), (false, nil)] as [(Bool, LossCause?)])
  func aDroppedMirrorMayBePromotedOnlyIfItIsCutOff(isCut: Bool, cause: LossCause?) {
    var script = Script()
    script.join()
    if isCut { script.record([.cut(to: NodeID(2))], on: 1) }
    script.mirrors = []
    script.step(1, .master)
    script.publish()
    script.killMaster()
    script.record([.lost(peer: NodeID(1))], on: 2)
    script.promote(isSynchronised: true)
    #expect(script.cause == cause)
  }

  @Test func aConfirmWithoutAnEnqueueIsAViolation() {
    var script = Script()
    script.join()
    script.cut()
    script.publish(isEnqueued: false)
    script.promote(isSynchronised: true)
    #expect(script.cause == nil)
    let violated = script.violated()
    #expect(violated == [.enqueuedOnce])
  }

  @Test func eachViolationNamesItsInvariant() {
    var script = Script(promotion: .whenSynced)
    script.publish()
    script.step(2, .mirror, [.joined(holding: 1)])
    script.promote(isSynchronised: false)
    script.step(2, .master, [.enqueued(Script.message), .enqueued(Script.message)])
    let (now, nodes) = (script.now, [NodeID(1), NodeID(2)])
    script.watch.checkMasters(on: nodes, startedBefore: now, at: now)
    script.step(2, .master, [.removed(Script.message)])
    let violated = script.violated()
    #expect(violated == [.emptyJoin, .promotion, .enqueuedOnce, .oneMaster, .matchingAck])
  }

  @Test(arguments: [(2, []), (3, [.equalMirrors])] as [(Int, [Invariant])])
  func onlyALastingDifferenceIsAViolation(seconds: Int, expected: [Invariant]) {
    var script = Script()
    for second in 0...seconds {
      script.watch.compare(
        mirror: (NodeID(2), []), master: (NodeID(1), [Script.message]),
        at: Instant.zero + .seconds(second), limit: .seconds(2))
    }
    let violated = script.violated()
    #expect(violated == expected)
  }
}
