package import Broker
import CanonicalJSON
package import Environment
package import Hosts

/// A controller's view of a running node, on whatever host: each question has a connection of its
/// own.
package struct NodeControl: Sendable {
  /// The host on which it runs.
  package let host: any Host
  /// The path of its control socket there.
  package let path: String

  /// A view of the node at `path`; nothing is connected yet.
  package init(on host: any Host, path: String) {
    self.host = host
    self.path = path
  }

  /// What the node answers. Throws `timedOut` if it does not in time, and `failed` if nobody is
  /// there, or if it refuses.
  package func ask(
    _ request: ControlRequest, timeout: Duration
  ) async throws(SystemFailure) -> ControlAnswer {
    let answer = try await send(request, timeout: timeout)
    if case .refused(let reason) = answer {
      throw SystemFailure(
        .failed, "the node at \(path)\(host.onName) rejected the request: \(reason)")
    }
    return answer
  }

  /// Like `ask`, but a refusal is returned.
  package func send(
    _ request: ControlRequest, timeout: Duration
  ) async throws(SystemFailure) -> ControlAnswer {
    let line = request.json.bytes() + [UInt8(ascii: "\n")]
    let bytes = try await host.exchange(
      line, with: .unix(path), until: .hangUp, timeout: timeout)
    do throws(JSONError) {
      return try ControlAnswer(JSONReader(try JSONValue(parsing: bytes), path: "answer"))
    } catch {
      throw SystemFailure(.failed, "the node at \(path)\(host.onName) answered \(error)")
    }
  }
}
