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
  /// The shared cluster has no `cluster_name`, like a default installation.
  @Suite struct AttachedClusterTests {
    @Test func nodesWithoutAClusterNameAreOneCluster() async throws {
      let cluster = try SharedCluster.current.system
      let scratch = try ScratchDirectory()
      let login = "\(cluster.credentials.user):\(cluster.credentials.password)"
      let addresses = try cluster.nodes.map { node -> AttachedAddress in
        let endpoint = cluster.endpoint(of: node)
        return try AttachedAddress(parsing: "amqp://\(login)@\(endpoint.host):\(endpoint.port)")
      }
      let attached = try await AttachedSystem(
        addresses, from: LocalHost(), directory: scratch.path, journal: RecordingJournal(),
        token: "attached-\(UInt64.random(in: 0 ... .max))",
        options: AttachedSystem.Options(nodeExecutable: StoatProgram.path("stoat-node")))
      await #expect(throws: Never.self) { try await attached.checkMembership() }
      #expect(await attached.stop() == [])
      let expression = """
        iolist_to_binary([[element(4, amqqueue:get_name(Q)), 10] || Q <- rabbit_amqqueue:list()])
        """
      let queues = try await cluster.call.lines(
        expression, on: NodeID(1), asking: "its queues", timeout: .seconds(60))
      let left = queues.filter { $0.hasPrefix("stoat.membership") }
      #expect(left.isEmpty)
    }
  }
}
