import Environment
import Harness
import Hosts
import LogScans
package import Operations
import SystemControl

extension NodeProcesses {
  private static let followInterval = Duration.milliseconds(10)
  private static let followLimit = 1 << 20

  /// Passes on each line that the node logs from now on, until the task is cancelled.
  package func followLog(of node: NodeID, onLine: @Sendable (String) -> Void) async {
    guard let program = try? program(of: node) else { return }
    var offset: Int?
    while !Task.isCancelled {
      if let size = (try? await program.host.size(of: program.log)) ?? nil {
        // A log that has shrunk was truncated or replaced.
        var start = offset.map { $0 <= size ? $0 : 0 } ?? size
        if start < size,
          let bytes = try? await program.host.read(
            program.log, from: start, limit: Self.followLimit)
        {
          // An incomplete last line is read again, unless it alone fills the limit.
          start += LogLines.split(bytes, isFull: bytes.count == Self.followLimit, onLine: onLine)
        }
        offset = start
      }
      try? await clock.sleep(for: Self.followInterval)
    }
  }
}
