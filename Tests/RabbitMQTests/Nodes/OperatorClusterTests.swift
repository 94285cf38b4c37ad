import Environment
import Harness
import Hosts
import Operations
import SystemControl
import TestClusters
import TestSupport
import Testing

@testable import Systems

extension LiveClusterTests {
  /// Operator actions on a real cluster. The last test erases a node and joins it again.
  @Suite(.serialized) struct OperatorClusterTests {
    private let n1 = NodeID(1)
    private let n3 = NodeID(3)
    private let all = [NodeID(1), NodeID(2), NodeID(3)]
    private let names = (1...20).map { "quorum-\($0)" }

    private var system: RabbitMQSystem {
      get throws { try SharedCluster.current.system }
    }

    /// Repeats an attempt, which may fail during an election, until it returns true.
    private func eventually(_ attempt: () async throws -> Bool) async -> Bool {
      let deadline = ContinuousClock.now + .seconds(60)
      while ContinuousClock.now < deadline {
        if (try? await attempt()) == true { return true }
        await LocalHost().pause(.milliseconds(200))
      }
      return false
    }

    private func awaitMembers(_ nodes: [NodeID], after change: () async throws -> Void) async
      -> Bool
    {
      await eventually {
        try await change()
        return try await system.members(of: names, via: n1).allSatisfy { $0 == nodes }
      }
    }

    @Test func theRemovalOfAPolicyCanBeRepeated() async throws {
      let system = try system
      func policies() async throws -> [String] {
        try await system.call.lines(
          "integer_to_binary(length([P || P <- rabbit_policy:list(), "
            + "string:find(proplists:get_value(name, P), \"removed\") =/= nomatch]))",
          on: n1, asking: "the policies", timeout: .seconds(30))
      }
      var queue = QueuePlan(
        id: QueueID(0), name: "removed", kind: .quorum,
        mirroring: Mirroring(replicas: 0, syncMode: .manual, promoteOnFailure: .always),
        groupSize: 0,
        required: [])
      let bare = queue
      queue.policy["max-length"] = .integer(5)
      try await system.replacePolicy(of: queue)
      #expect(try await policies() == ["1"])
      for _ in 1...2 { try await system.replacePolicy(of: bare) }
      #expect(try await policies() == ["0"])
    }

    @Test func membersAreRemovedAndAdded() async throws {
      let system = try system
      _ = try await system.call.lines(
        """
        [{new, _} = rabbit_amqqueue:declare(rabbit_misc:r(<<"/">>, queue, N), true, false,
          [{<<"x-queue-type">>, longstr, <<"quorum">>}], none, <<"test">>)
          || N <- [\(names.map(\.erlangBinary).joined(separator: ","))]], <<>>
        """, on: n1, asking: "the test's queues", timeout: .seconds(60))
      let hasShrunk = await awaitMembers([n1, NodeID(2)]) {
        try await system.removeMember(n3, from: names, via: n1)
      }
      let hasGrown = await awaitMembers(all) { try await system.addMember(n3, to: names, via: n1) }
      #expect(hasShrunk && hasGrown)
      #expect(try await system.members(of: ["missing"], via: n1) == [nil])
    }

    /// A removal that Raft commits after its caller has timed out leaves this state behind.
    @Test func aMemberThatOnlyTheMetadataListsIsAddedAgain() async throws {
      let system = try system
      let isStale = await eventually {
        _ = try await system.call.lines(
          """
          {ok, Q} = rabbit_amqqueue:lookup(rabbit_misc:r(<<"/">>, queue, <<"quorum-1">>)),
          {Name, _} = amqqueue:get_pid(Q),
          ra:leave_and_delete_server(quorum_queues, {Name, node()},
            {Name, '\(system.layout.erlangName(of: n3))'}), <<>>
          """, on: n1, asking: "a removal from Raft alone", timeout: .seconds(30))
        return try await system.members(of: ["quorum-1"], via: n1) == [nil]
      }
      let hasGrown = await awaitMembers(all) { try await system.addMember(n3, to: names, via: n1) }
      #expect(isStale && hasGrown)
    }

    @Test func aDrainedNodeClosesItsPortUntilItIsRevived() async throws {
      let system = try system
      try await system.drain(n3)
      let drained = try await system.maintenanceStatus(of: n3)
      try await system.revive(n3)
      let revived = try await system.maintenanceStatus(of: n3)
      #expect(drained == MaintenanceStatus(isDrained: true, isListening: false))
      #expect(revived == MaintenanceStatus(isDrained: false, isListening: true))
    }

    /// The drain suspends the node's listeners through a supervisor, which waits for three seconds.
    @Test func aReviveWaitsForADrainThatIsStillRunning() async throws {
      let system = try system
      func evaluate(_ expression: String) async throws -> [String] {
        try await system.call.lines(expression, on: n3, asking: "a delay", timeout: .seconds(60))
      }
      _ = try await evaluate(
        """
        [{Ref, _} | _] = ranch_server:get_listener_sups(),
        Slow = ranch_server:get_listener_sup(Ref), ok = sys:suspend(Slow),
        spawn(fun() -> timer:sleep(3000), sys:resume(Slow) end), <<>>
        """)
      async let drain: Void = system.drain(n3)
      let isRunning = "atom_to_binary(is_pid(application:get_env(stoat, drain, none)), utf8)"
      try #require(await eventually { try await evaluate(isRunning) == ["true"] })
      try await system.revive(n3)
      let running = try await evaluate(isRunning)
      try await drain
      #expect(running == ["false"])
      #expect(try await system.maintenanceStatus(of: n3).isListening)
    }

    @Test(arguments: ResourceAlarm.allCases)
    func raisingAnAlarmTwiceKeepsTheOriginalLimit(alarm: ResourceAlarm) async throws {
      let system = try system
      try await system.raise(alarm, on: n3)
      try await system.raise(alarm, on: n3)
      let isRaised = await eventually { try await system.alarms(on: n3) == [alarm] }
      try await system.clear(alarm, on: n3)
      let isCleared = await eventually { try await system.alarms(on: n3).isEmpty }
      #expect(isRaised && isCleared)
    }

    @Test func aNewClusterHasAllStableFeatureFlags() async throws {
      let system = try system
      #expect(try await system.disabledFeatureFlags(on: n1) == [])
      try await system.enableFeatureFlags(["quorum_queue"], via: n1)
      await #expect(throws: SystemFailure.self) {
        try await system.enableFeatureFlags(["no such flag"], via: n1)
      }
    }

    /// `replace-node` forgets the node first; after `wipe` the launch does.
    @Test(arguments: [true, false])
    func aBlankNodeJoinsTheCluster(isForgotten: Bool) async throws {
      let system = try system
      try await system.kill(n3)
      if isForgotten {
        let hasLeft = await eventually {
          try await system.forget(n3, via: n1)
          return try await system.clusterMembers(via: n1) == [n1, NodeID(2)]
        }
        #expect(hasLeft)
      }
      try await system.reset(n3)
      try await system.launch(n3)
      try await system.awaitBoot(n3) { retry in #expect(!retry.hasSuffix("joining it again")) }
      #expect(try await system.clusterMembers(via: n3) == all)
      let hasGrown = await awaitMembers(all) { try await system.addMember(n3, to: names, via: n1) }
      #expect(hasGrown)
      // A node opens its port before it reports that it runs, and the next suite expects both.
      #expect(await eventually { try await system.clusterView(of: n3).running == all })
    }
  }
}
