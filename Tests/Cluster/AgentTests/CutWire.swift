import Agent
import Environment
import Glibc
import Hosts
import TestSupport

/// What lies between an agent and its client, and may be cut.
final class CutWire: Sendable {
  private let inner: AgentOpener
  /// What carries the bytes.
  let line: CutLine

  /// The nth connection is cut at the nth of `cuts`; those after the last one are whole.
  init(_ cuts: [CutLine.Cut], _ inner: @escaping AgentOpener) {
    self.inner = inner
    line = CutLine(cuts)
  }

  func open() async throws(SystemFailure) -> AgentChannel {
    let channel = try await inner()
    var pair: [Int32] = [-1, -1]
    guard socketpair(AF_UNIX, Int32(SOCK_STREAM.rawValue), 0, &pair) == 0 else {
      throw SystemFailure(.failed, "no sockets")
    }
    let (near, far) = (pair[0], pair[1])
    let isStarted = startOwnThread { [self] in
      line.connect(far, channel.descriptor) {
        close(far)
        channel.close()
      }
    }
    guard isStarted else { throw SystemFailure(.failed, "no thread") }
    return AgentChannel(descriptor: near) { close(near) }
  }
}
