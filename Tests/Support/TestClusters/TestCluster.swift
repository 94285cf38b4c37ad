package import Harness
import Hosts
package import SystemControl
package import Systems
package import TestSupport
import Testing

/// A running RabbitMQ cluster of a test.
package struct TestCluster: Sendable {
  package let system: RabbitMQSystem
  package let journal: RecordingJournal
  /// What marks its processes.
  package let token: String

  /// The address of the first node.
  package var endpoint: Endpoint { system.endpoint(of: system.nodes[0]) }

  /// `USER:PASSWORD`.
  package var login: String { "\(system.credentials.user):\(system.credentials.password)" }

  /// The AMQP URI of the first node.
  package var uri: String { "amqp://\(login)@\(endpoint.host):\(endpoint.port)" }

  package static func plan(nodes: Int) -> ClusterPlan {
    ClusterPlan(
      nodes: nodes, partitionHandling: .ignore, netTick: .seconds(5), bootDeadline: .seconds(120))
  }

  /// A cluster that has not started. A nil `home` selects the installed RabbitMQ.
  package init(
    _ plan: ClusterPlan, home: String? = TestedRabbitMQ.home, in scratch: ScratchDirectory,
    adjust: (inout ClusterOptions) -> Void = { _ in }
  ) async throws {
    var options = ClusterOptions(nodeExecutable: StoatProgram.path("stoat-node")) { print($0) }
    adjust(&options)
    journal = RecordingJournal()
    token = "test-\(UInt32.random(in: 0 ... .max))"
    system = try await RabbitMQSystem(
      installation: RabbitMQInstallation.find(home: home, on: LocalHost()), on: LocalHost(),
      plan: plan, directory: scratch.file("cluster"), journal: journal, token: token,
      options: options)
  }

  /// Boots a cluster, runs `body`, and expects the cluster to stop without leaving anything.
  package static func run(
    nodes: Int, home: String? = TestedRabbitMQ.home,
    adjust: (inout ClusterOptions) -> Void = { _ in }, _ body: (TestCluster) async throws -> Void
  ) async throws {
    let scratch = try ScratchDirectory()
    defer { withExtendedLifetime(scratch) {} }
    let cluster = try await TestCluster(plan(nodes: nodes), home: home, in: scratch, adjust: adjust)
    do {
      try await cluster.system.start()
      try await body(cluster)
    } catch {
      _ = await cluster.system.stop()
      throw error
    }
    let left = await cluster.system.stop()
    #expect(left.isEmpty, "\(left)")
  }
}
