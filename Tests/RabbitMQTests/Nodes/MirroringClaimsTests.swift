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
  /// What textbooks say of clusters and mirrored queues, asked of a real one: see
  /// docs/reference/results.md. The tests run in source order; the last one kills a node and
  /// restarts it.
  @Suite(.serialized) struct MirroringClaimsTests {
    private let n1 = NodeID(1)
    private let n2 = NodeID(2)
    private let n3 = NodeID(3)

    /// The commands that every introduction has, letter by letter.
    private static let commands = [
      #"rabbitmqctl set_policy ha-all "^ha\\." '{"ha-mode":"all"}'"#,
      #"rabbitmqctl set_policy ha-two "^two\\." "#
        + #"'{"ha-mode":"exactly", "ha-params": 2, "ha-sync-mode": "automatic"}'"#,
      #"rabbitmqctl set_policy ha-nodes "^nodes\\." "#
        + #"'{"ha-mode": "nodes", "ha-params": ["rabbit@nodeA","rabbit@nodeB"]}'"#,
    ]

    private var system: RabbitMQSystem { get throws { try SharedCluster.current.system } }

    private func evaluate(_ expression: String, on node: NodeID = NodeID(1)) async throws
      -> [String]
    {
      try await system.call.lines(
        expression, on: node, asking: "what the test wants", timeout: .seconds(60))
    }

    /// Declares a durable queue on the first node, with its policy before that.
    private func declare(_ name: String, as mirroring: Mirroring? = nil) async throws {
      if let mirroring { try await system.setMirroring(mirroring, of: [Self.queue(name)]) }
      let said = try await evaluate(
        """
        atom_to_binary(element(1, rabbit_amqqueue:declare(rabbit_misc:r(<<"/">>, queue,
          \(name.erlangBinary)), true, false, [], none, <<"test">>)), utf8)
        """)
      #expect(said == ["new"])
    }

    private func publish(_ count: Int, to name: String) async throws {
      _ = try await evaluate(
        """
        [rabbit_basic:publish(rabbit_misc:r(<<"/">>, exchange, <<>>), \(name.erlangBinary),
          [{delivery_mode, 2}], <<"message">>) || _ <- lists:seq(1, \(count))], <<>>
        """)
    }

    private static func queue(_ name: String) -> QueuePlan {
      QueuePlan(
        id: QueueID(0), name: name, kind: .mirrored, mirroring: mirrors([]), groupSize: 0,
        required: [])
    }

    private static func mirrors(
      _ named: [NodeID], replicas: Int = 0, sync: SyncMode = .automatic
    ) -> Mirroring {
      Mirroring(replicas: replicas, syncMode: sync, promoteOnFailure: .always, named: named)
    }

    /// Waits until the queue is as it should be; the leader comes first, then the oldest mirror.
    private func expect(
      _ name: String, seenBy node: NodeID = NodeID(2), location: SourceLocation = #_sourceLocation,
      _ isRight: (QueueState) -> Bool
    ) async throws {
      var last: QueueState?
      let came = try await eventually {
        last = try await system.queueStates([name], on: node).first
        return last.map(isRight) ?? false
      }
      #expect(came, "\(name): \(last.map { "\($0)" } ?? "unknown")", sourceLocation: location)
    }

    // Swift 6.3 crashes over this when it compiles for the thread sanitizer, which runs no test
    // that has a cluster.
    #if !TSAN
      @Test func whatIsDeclaredOnOneNodeIsThereOnAll() async throws {
        let resource = #"rabbit_misc:r(<<"/">>, exchange, <<"shared">>)"#
        _ = try await evaluate(
          "rabbit_exchange:declare(\(resource), direct, true, false, false, [], <<\"test\">>), <<>>"
        )
        for node in [n1, n2, n3] {
          let seen = try await evaluate(
            "case rabbit_exchange:lookup(\(resource)) of {ok, _} -> <<\"there\">>; _ -> <<>> end",
            on: node)
          #expect(seen == ["there"], "\(node)")
        }
        // A queue lives on one node unless a policy says otherwise.
        try await declare("alone")
        try await expect("alone") { $0.leader == n1 && $0.replicas.map(\.node) == [n1] }
      }
    #endif

    @Test func theUsualPoliciesAreTakenAsTyped() async throws {
      let installation = try await RabbitMQInstallation.find(
        home: TestedRabbitMQ.home, on: LocalHost())
      let scripts = installation.serverScript.split(separator: "/").dropLast()
        .reduce("") { "\($0)/\($1)" }
      var environment = try system.configuration.environment(of: n1, installation: installation)
        .filter { name, _ in
          name == "HOME" || name == "LANG" || name == "RABBITMQ_NODENAME"
            || name == "RABBITMQ_CONF_ENV_FILE" || name.hasPrefix("ERL_INETRC")
            || name == "ERL_EPMD_PORT"
        }
      environment["PATH"] = "\(scripts):/usr/local/bin:/usr/bin:/bin"
      for command in Self.commands {
        let result = try await LocalHost().run(
          Command("/bin/bash", ["-c", command], environment: environment), timeout: .seconds(60))
        #expect(result.succeeded, "\(command): \(result.output)\(result.errors)")
      }
      for name in ["ha.a", "two.a", "nodes.a"] { try await declare(name) }
      try await expect("ha.a") { state in
        state.leader == n1 && state.replicas.count { $0.online && $0.synchronised } == 3
      }
      try await expect("two.a") { state in
        state.leader == n1 && state.replicas.count { $0.online && $0.synchronised } == 2
          && state.replicas.count == 2
      }
      // Nodes that do not exist are no error, and mirror nothing.
      try await expect("nodes.a") { $0.leader == n1 && $0.replicas.map(\.node) == [n1] }
      // RabbitMQClusterTests checks the complete list of policies on this cluster.
      _ = try await evaluate(
        """
        [rabbit_policy:delete(<<"/">>, N, <<"test">>)
          || N <- [<<"ha-all">>, <<"ha-two">>, <<"ha-nodes">>]], <<>>
        """)
    }

    @Test func aMasterThatIsNotNamedMoves() async throws {
      try await declare("moves", as: Self.mirrors([n1, n2]))
      try await expect("moves") { $0.leader == n1 && $0.replicas.map(\.node) == [n1, n2] }
      try await publish(5, to: "moves")
      // One change at a time: adding n3 while the master stops can leave the queue without one.
      try await system.setMirroring(Self.mirrors([n1, n2, n3]), of: [Self.queue("moves")])
      try await expect("moves") { $0.replicas.count { $0.online && $0.synchronised } == 3 }
      try await system.setMirroring(Self.mirrors([n2, n3]), of: [Self.queue("moves")])
      try await expect("moves") { state in
        state.leader == n2 && state.replicas.map(\.node) == [n2, n3] && state.ready == 5
      }
    }

    /// A mirror that comes later has what comes later; the rest has to be consumed, or copied.
    @Test func aLateMirrorIsSynchronisedOnceTheBacklogIsGone() async throws {
      try await declare("late", as: Self.mirrors([], replicas: 1))
      try await publish(5, to: "late")
      try await expect("late") { $0.ready == 5 }
      try await system.setMirroring(
        Self.mirrors([n1, n2], sync: .manual), of: [Self.queue("late")])
      try await expect("late") { $0.replicas.map(\.synchronised) == [true, false] }
      try await publish(2, to: "late")
      try await expect("late") { state in
        state.replicas.map(\.depth) == [7, 2]
          && state.replicas.map(\.synchronised) == [true, false]
      }
      _ = try await evaluate(
        """
        {ok, Q} = rabbit_amqqueue:lookup(rabbit_misc:r(<<"/">>, queue, <<"late">>)),
        rabbit_amqqueue:purge(Q), <<>>
        """)
      try await expect("late") { $0.replicas.map(\.synchronised) == [true, true] }
    }

    @Test func theOldestMirrorIsPromoted() async throws {
      for (name, mirrors) in [("young", [n1, n2]), ("old", [n1, n3])] {
        try await declare(name, as: Self.mirrors(mirrors))
        try await expect(name) { $0.replicas.map(\.node) == mirrors }
        try await system.setMirroring(Self.mirrors([]), of: [Self.queue(name)])
        try await expect(name) { state in
          state.replicas.map(\.node) == mirrors + [n1, n2, n3].filter { !mirrors.contains($0) }
            && state.replicas.allSatisfy(\.synchronised)
        }
      }
      try await system.kill(n1)
      try await expect("young") { $0.leader == n2 }
      try await expect("old") { $0.leader == n3 }
      try await restartFirstNode()
    }

    /// Leaves a complete cluster for the next suite.
    private func restartFirstNode() async throws {
      let system = try system
      try await system.launch(n1)
      try await system.awaitBoot(n1) { print("retry: \($0)") }
      let healthy = ClusterView(running: [n1, n2, n3], partitioned: [])
      let isHealthy = await eventually(within: .seconds(120)) {
        var views: [ClusterView?] = []
        for node in [n1, n2, n3] { views.append(try? await system.clusterView(of: node)) }
        return views.allSatisfy { $0 == healthy }
      }
      #expect(isHealthy)
    }
  }
}
