import Environment
import Mirroring
import TestNeeds
import Testing

@Suite struct MirrorGroupTests {
  private let all = MirrorPolicy(mode: .all)

  /// Five confirmed messages on the master, and two mirrors that joined after them.
  private func lateMirrors(_ policy: MirrorPolicy) -> MirrorNetwork {
    var network = MirrorNetwork(MirrorPolicy(mode: .exactly(1)))
    network.publish(5, from: 1)
    network.settle()
    network.setPolicy(policy)
    network.settle()
    return network
  }

  @Test(.needs(.time, gate: .extended), arguments: [UInt64](1...60))
  func `single failures of synchronised replicas lose and duplicate nothing`(seed: UInt64) throws {
    var policy = all
    policy.syncMode = .automatic
    policy.syncBatchSize = 3
    var network = MirrorNetwork(policy, count: 3 + Int(seed % 2), seed: seed)
    for _ in 0..<4 {
      let victim = network.generator.index(of: network.nodes.count)
      for round in 0..<12 {
        if round == 6 { network.kill(victim) }
        if round == 9 { network.start(victim) }
        let publisher = network.generator.index(of: network.nodes.count)
        network.publish(2, from: publisher)
        if round % 3 == 0 { network.acknowledge() }
        let packets = network.generator.index(of: 16)
        network.deliver(packets)
      }
      network.settle()
    }
    try #require(network.masters.count == 1)
    let master = network.masters[0]
    let contents = network.contents(of: master)
    let kept = Set(contents + network.acknowledged)
    let lost = network.confirmed.filter { !kept.contains($0) }
    #expect(!network.confirmed.isEmpty)
    #expect(lost.isEmpty)
    #expect(Set(contents).count == contents.count)
    #expect(network.view(on: master).synchronised.count == network.nodes.count - 1)
    for node in network.nodes.indices {
      #expect(network.contents(of: node) == contents)
      #expect(network.nodes[node].tracker.unsettled.isEmpty)
    }
  }

  @Test(arguments: [false, true])
  func `a buffered publish is enqueued once at the promotion`(isPlanted: Bool) {
    var network = MirrorNetwork(all, planted: isPlanted ? [.dropBufferedPublishes] : [])
    network.publish(from: 2)
    network.deliver(from: 2, to: 1)
    network.kill(0)
    network.settle()
    #expect(network.masters == [1])
    #expect(network.confirmed.count == 1)
    #expect(network.contents(of: 1).count == (isPlanted ? 0 : 1))
  }

  @Test func `what one mirror received from the dead master reaches the other`() {
    var network = MirrorNetwork(all)
    network.publish(2, from: 1)
    network.settle()
    network.acknowledge()
    network.deliver(from: 0, to: 2)
    network.kill(0)
    network.settle()
    #expect(network.contents(of: 1) == [network.confirmed[1]])
    #expect(network.contents(of: 2) == [network.confirmed[1]])
  }

  @Test func `late mirrors are synchronised when the earlier messages are gone`() {
    var network = lateMirrors(all)
    network.publish(from: 0)
    network.acknowledge(4)
    network.settle()
    #expect(network.view(on: 0).synchronised.isEmpty)
    network.acknowledge()
    network.settle()
    #expect(network.view(on: 0).synchronised.sorted() == [1, 2])
  }

  @Test(arguments: [false, true])
  func `a promoted late mirror has the backlog only after a sync`(isSynced: Bool) {
    var network = lateMirrors(all)
    if isSynced { network.request(.sync) }
    network.settle()
    network.kill(0)
    network.settle()
    #expect(network.masters.map { network.contents(of: $0).count } == [isSynced ? 5 : 0])
  }

  @Test(arguments: [false, true])
  func `when-synced keeps the queue down until its master returns`(isGraceful: Bool) {
    var policy = all
    if !isGraceful { policy.promoteOnFailure = .whenSynced }
    var network = lateMirrors(policy)
    if isGraceful { network.shutDown(0) } else { network.kill(0) }
    network.settle()
    #expect(network.masters.isEmpty)
    #expect(network.nodes[1].tracker.route.isDown)
    network.start(0)
    network.settle()
    #expect(network.masters == [0])
    #expect(network.contents(of: 0) == network.confirmed)
  }

  @Test func `both sides of a partition confirm, and the restarted master discards`() {
    var network = MirrorNetwork(all)
    network.isolate(0)
    network.settle()
    network.publish(3, from: 0)
    network.publish(2, from: 2)
    network.settle()
    #expect(network.masters == [0, 1])
    #expect(network.confirmed.count == 5)
    network.kill(0)
    network.start(0)
    network.settle()
    #expect(network.masters == [1])
    #expect(network.contents(of: 1).count == 2)
    #expect(network.contents(of: 0).isEmpty)
    #expect(network.view(on: 1).mirrors == [2, 0])
  }

  @Test(arguments: [UInt64](1...8))
  func `of two connected masters one remains`(seed: UInt64) {
    var network = MirrorNetwork(all, seed: seed)
    network.isolate(0)
    network.settle()
    network.kill(2)
    network.start(2)
    network.settle()
    network.kill(1)
    network.settle()
    #expect(network.masters.count == 1)
    #expect(network.view(on: 0) == network.view(on: 2))
  }

  @Test func `after all nodes stop, the last master recovers`() {
    var network = MirrorNetwork(all)
    network.kill(0)
    network.settle()
    network.publish(3, from: 2)
    network.settle()
    network.kill(1, 2)
    network.start(0)
    network.start(2)
    network.settle()
    #expect(network.masters.isEmpty)
    network.start(1)
    network.settle()
    #expect(network.masters == [1])
    #expect(network.contents(of: 1).count == 3)
  }

  @Test func `exactly replaces a lost mirror`() {
    var network = MirrorNetwork(MirrorPolicy(mode: .exactly(2)))
    #expect(network.view(on: 0).mirrors == [1])
    network.kill(1)
    network.settle()
    #expect(network.view(on: 0).mirrors == [2])
  }

  @Test func `a master that the policy omits moves once a listed mirror is synchronised`() {
    var network = lateMirrors(MirrorPolicy(mode: .nodes(["rabbit@n3", "n9"])))
    #expect(network.masters == [0])
    network.request(.sync)
    network.settle()
    #expect(network.masters == [2])
    #expect(network.contents(of: 2) == network.confirmed)
    #expect(network.contents(of: 0).isEmpty)
  }

  @Test func `a publish from before the mirroring waits only for the master`() {
    var tracker = ConfirmTracker(route: MirrorRoute(master: 0))
    tracker.track(1, isReplicated: false)
    _ = tracker.reroute(MirrorRoute(master: 0, mirrors: [1]))
    tracker.track(2)
    let resent = tracker.unsettled
    let settled = tracker.answer(1...2, from: 0, isConfirmed: true)
    #expect(resent == [2])
    #expect(settled.map(\.number) == [1])
  }

  @Test func `a publish is acked if one replica confirmed it, and nacked if none did`() {
    var tracker = ConfirmTracker(route: MirrorRoute(master: 0, mirrors: [1]))
    tracker.track(1)
    tracker.track(2)
    let early = tracker.answer(1...1, from: 0, isConfirmed: true)
    let settled = tracker.reroute(MirrorRoute(master: nil)).settled
    #expect(early.isEmpty)
    #expect(settled.map(\.isConfirmed) == [true, false])
  }
}
