package import Environment
import Harness
import Hosts
package import Operations
import SystemControl

extension RabbitMQSystem: ReplicaTracing {
  /// Starts the tracer and the limit on log entries before RabbitMQ boots. Other Erlang processes
  /// that the node starts must not inherit the variable.
  static let traceEnvironment = [
    "ERL_AFLAGS":
      "-eval 'os:unsetenv(\"ERL_AFLAGS\"), \(NodeModule.raft.loading), "
      + "\(NodeModule.log.loading), stoat_log:start(), "
      + "\(NodeModule.trace.loading), stoat_trace:start()'"
  ]

  private static let traceTimeout = Duration.seconds(30)
  private static let tracePiece = 4 << 20

  package var tracesReplicas: Bool { options.tracesReplicas }

  package func restartTraces() async throws(SystemFailure) {
    for node in nodes {
      _ = try await call.lines(
        "stoat_trace:restart()", on: node, asking: "a new trace", timeout: Self.traceTimeout)
    }
  }

  package func takeTrace(of node: NodeID) async throws(SystemFailure) -> [UInt8] {
    let isDown = try await incarnation(of: node) == nil
    if !isDown {
      _ = try? await call.lines(
        "stoat_trace:finish()", on: node, asking: "its trace", timeout: Self.traceTimeout)
    }
    return try await takeFile("replicas.tsv", of: node)
      + (isDown ? ReplicaTraces.downMarker : "").utf8
  }

  /// Reads and removes a file in the node's home directory.
  func takeFile(_ name: String, of node: NodeID) async throws(SystemFailure) -> [UInt8] {
    let host = hosts[layout.places.sitePlace(of: node)].place.host
    let path = "\(layout.places.configDirectory(of: node))/\(name)"
    var bytes: [UInt8] = []
    while bytes.count <= ReplicaTraces.maxBytes,
      let piece = try await host.read(path, from: bytes.count, limit: Self.tracePiece),
      !piece.isEmpty
    {
      bytes += piece
    }
    try await host.remove(path)
    return bytes
  }
}
