import CScripts
package import Environment
import Harness
import Hosts
package import Operations
import SystemControl

/// How Assets/stoat_trace.erl gets into a node.
enum TraceModule {
  static let fileName = "stoat_trace.erl"
  static var source: String { String(cString: stoat_trace_module()) }

  /// Runs before RabbitMQ boots. The node compiles the module once, with its own Erlang. Other
  /// Erlang processes that the node starts must not inherit the variable.
  static let environment = [
    "ERL_AFLAGS": """
    -eval 'os:unsetenv("ERL_AFLAGS"), Home = os:getenv("HOME"), Path = Home ++ "/stoat_trace", \
    filelib:is_file(Path ++ ".beam") orelse compile:file(Path, [{outdir, Home}, deterministic]), \
    {module, _} = code:load_abs(Path), stoat_trace:start()'
    """
  ]
}

extension RabbitMQSystem: ReplicaTracing {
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
    let host = hosts[layout.places.sitePlace(of: node)].place.host
    let path = layout.places.configDirectory(of: node) + "/replicas.tsv"
    var bytes: [UInt8] = []
    while bytes.count <= ReplicaTraces.maxBytes,
      let piece = try await host.read(path, from: bytes.count, limit: Self.tracePiece),
      !piece.isEmpty
    {
      bytes += piece
    }
    try await host.remove(path)
    return bytes + (isDown ? ReplicaTraces.downMarker : "").utf8
  }
}
