import Environment
import Harness
import Hosts
package import Operations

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
          let bytes =
            (try? await program.host.read(program.log, from: start, limit: Self.followLimit)) ?? nil
        {
          // An incomplete last line is read again, unless it alone fills the limit.
          let skipped = bytes.count == Self.followLimit ? bytes.count : 0
          let end = bytes.lastIndex(of: 0x0A).map { $0 + 1 } ?? skipped
          for line in bytes[..<end].split(separator: 0x0A) {
            onLine(String(decoding: line, as: UTF8.self))
          }
          start += end
        }
        offset = start
      }
      try? await clock.sleep(for: Self.followInterval)
    }
  }
}
