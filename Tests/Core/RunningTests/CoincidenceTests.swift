import Environment
import Harness
import Operations
import Simulator
import TestNeeds
import Testing
import VirtualWorld

@testable import Running

/// Evidence that something else could have left is none: each of these was once a proof.
@Suite struct CoincidenceTests {
  private static let n2 = RunSamples.n2
  private static let other = Mirroring(replicas: 2, syncMode: .manual, promoteOnFailure: .always)

  private func last(
    of faults: [Fault], kinds: [QueueKind] = QueueKind.defaults,
    _ change: (inout Script) -> Void = { _ in }
  ) throws -> FaultEvent {
    let plan = RunSamples.plan(
      faults.enumerated().map { (.seconds($0 + 2), $1) }, kinds: kinds, nodes: 5,
      load: .seconds(20))
    let history = try VirtualRun(plan, script: .with(change)).run().history
    return try #require(history.changes(of: UInt32(faults.count - 1)).last?.event)
  }

  @Test(.needs(.time)) func anotherPolicyThanTheWantedOneIsNoProof() throws {
    let event = try last(of: [.setMirroring(Self.other)]) { $0.otherPolicy = "something else" }
    #expect(event.stage == .unproved && event.detail.contains("something else"))
    #expect(event.evidence?.figure(.changedPolicies) == 0)
  }

  @Test func aMirrorThatIsGoneIsNotSynchronised() throws {
    let event = try last(of: [.synchronise], kinds: [.mirrored]) { script in
      script.lackingFrom = .zero + .seconds(1)
      script.mirrorsVanish = true
    }
    #expect(event.stage == .unproved, "\(event.detail)")
    #expect(event.evidence?.figure(.vanished) == 1)
  }

  /// That nobody can tell whether a process runs is no sign of its death.
  @Test(.needs(.time), arguments: [Fault.kill(n2), .stop(n2), .killHost(n2)])
  func whatCannotBeReadIsNotGone(fault: Fault) throws {
    let event = try last(of: [fault], kinds: [.quorum]) { $0.deadAreUnreadable = true }
    #expect(event.stage == .unproved && event.detail.contains("whether n2 runs cannot be read"))
  }

  @Test(.needs(.time)) func oneResetVerifiesTheFault() throws {
    let event = try last(of: [.resetClients(.all)]) { $0.resetsOnlyFirst = true }
    #expect(event.stage == .proved && event.detail.contains("0 client connections of n5"))
    #expect(event.evidence?.figure(.resetConnections, of: NodeID(1)) ?? 0 > 0)
    #expect(event.evidence?.figure(.resetConnections, of: NodeID(5)) == 0)
    #expect(try last(of: [.resetClients(.all)]).stage == .proved)
  }

  @Test(
    .needs(.time),
    arguments: [
      (WeakShape.noJitter, LinkConditions(jitter: .milliseconds(50))),
      (.noJitter, LinkConditions(delay: .milliseconds(100), jitter: .milliseconds(50))),
      (.noLimit, LinkConditions(bandwidth: 1_000_000)),
      (.oneSilent, LinkConditions(delay: .milliseconds(100))),
      (.oneWithoutStall, LinkConditions(stallEvery: .seconds(5), stallFor: .seconds(1))),
    ])
  func conditionsThatTrafficDidNotShowAreNoProof(
    weak: WeakShape, conditions: LinkConditions
  ) throws {
    let slow = Fault.slowLinks(Self.n2, conditions)
    let event = try last(of: [slow]) { $0.weakShape = weak }
    #expect(event.stage == .unproved, "\(event.detail)")
    #expect(try last(of: [slow]).stage == .proved)
  }

  /// A cut of packets would end what a cut of the stream leaves alone, and the other way round.
  @Test(.needs(.time), arguments: [true, false]) func aCutDoesNotEndAnotherOneEarly(
    isStreamFirst: Bool
  ) throws {
    let faults = [isStreamFirst, !isStreamFirst].map {
      Fault.partition(.oneWay(Self.n2, onlyStream: $0))
    }
    let second = try last(of: faults)
    #expect(second.stage == .failed && second.detail.contains("fault 0 cuts n2 → n1"))
    let healed = try last(of: faults + [.heal(FaultID(0))])
    #expect(healed.stage == .proved, "the first was in force until then: \(healed.detail)")
    // What is cut in the same way may be cut by both.
    #expect(try last(of: [faults[0], faults[0]]).stage == .proved)
  }

  @Test(.needs(.time)) func everyQueueOfTheKindIsMoved() throws {
    let kinds: [QueueKind] = [.quorum, .mirrored, .quorum]
    var plan = RunSamples.plan(
      [(.seconds(2), .transferLeader(.quorum, Self.n2))], kinds: kinds, load: .seconds(20))
    plan.queues[2].name = "second"
    let history = try VirtualRun(plan).run().history
    let event = try #require(history.changes(of: 0).last?.event)
    #expect(event.stage == .proved, "\(event.detail)")
    #expect(event.evidence?.figure(.changedQueues) == 2)
    #expect(event.detail.contains("second was led by n1 before, by n2 after"))
    let again = try last(of: [
      .transferLeader(.quorum, Self.n2), .transferLeader(.quorum, Self.n2),
    ])
    #expect(again.stage == .failed && again.detail.contains("leads every quorum queue already"))
  }

  /// A log of which only a part was read was not read.
  @Test func aLogThatWasNotReadToItsEndIsNotRead() throws {
    let line = LogLine(pattern: "crash", line: "CRASH")
    let plan = RunSamples.plan(load: .seconds(5))
    let history = try VirtualRun(
      plan,
      script: .with { script in
        script.longLogs = [NodeID(2)]
        script.logged = [NodeID(2): [line]]
      }
    ).run().history
    let told = history.told(.logged).map(\.event)
    #expect(told.filter { $0.log == .read }.map(\.node) == [NodeID(1), NodeID(3)])
    #expect(told.filter { $0.log == .matched(line) }.map(\.node) == [NodeID(2)])
  }

  /// A node that has paused itself answers, reports no partition, and serves nobody.
  @Test func aNodeThatHasPausedItselfIsDown() throws {
    let plan = RunSamples.plan(load: .seconds(20))
    let history = try VirtualRun(
      plan,
      script: .with { script in
        script.pausedByThemselves = ([NodeID(3)], .zero + .seconds(5), .seconds(8))
        script.partitionStays = false
      }
    ).run().history
    let down = try #require(history.told(.nodeDown).first)
    #expect(down.event.node == NodeID(3))
    guard case .node(let state) = down.event.evidence else {
      Issue.record("a node that is down has a state")
      return
    }
    #expect(state.isServing == true && state.isPortOpen == false && state.hasProcess == true)
    #expect(history.told(.nodeUp).map(\.event.node) == [NodeID(3)])
    #expect((.seconds(7) ... .seconds(10)).contains(history.told(.nodeUp)[0].at - down.at))
  }

  /// Nobody reports a partition while the side that would is paused: that is no heal.
  @Test func aPartitionIsNotHealedByThoseWhoPause() throws {
    let plan = RunSamples.plan(load: .seconds(20))
    let history = try VirtualRun(
      plan,
      script: .with { script in
        script.illness = (.zero + .seconds(3), .seconds(4))
        script.pausedByThemselves = ([NodeID(3)], .zero + .seconds(5), .seconds(8))
      }
    ).run().history
    let healed = try #require(history.told(.healed).first)
    let up = try #require(history.told(.nodeUp).first)
    #expect(history.told(.partitioned).count == 1)
    #expect(healed.at >= up.at, "\(healed.at) before \(up.at)")
  }
}
