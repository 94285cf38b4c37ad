import Harness
import Hosts
package import LogScans
package import Operations
import Locks
package import SystemControl

extension NodeProcesses {
  /// The bytes of a log that are read at once, and of all of it: more than a disk has room for.
  private static let piece = 4 << 20
  private static let mostBytes = 1 << 36
  /// The characters of a line that are kept: enough for the reason and the first frame of a crash.
  private static let mostCharacters = 1_000

  /// Notes how long the logs are now: what follows belongs to the next run.
  package func markLogs() async {
    for node in nodes {
      guard let program = try? program(of: node) else { continue }
      // A log that is not there yet begins at 0, and so does one whose host does not answer.
      let size = (try? await program.host.size(of: program.log)) ?? 0
      state.withLock { $0.marks[node] = size }
    }
  }

  /// The lines that the node has logged since its log was marked and that match one of the
  /// patterns, at most `limit` of each; nil if there is no log. All of it is read, piece by piece;
  /// if that does not come to the end, the reading says so.
  package func logLines(
    of node: NodeID, matching patterns: [LogPattern], limit: Int,
    time: (Substring) -> Int64? = { _ in nil }
  ) async -> LogReading? {
    guard let program = try? program(of: node),
      let size = (try? await program.host.size(of: program.log)) ?? nil
    else { return nil }
    let mark = state.withLock { $0.marks[node] ?? 0 }
    // A log that is shorter than it was began anew: what it had is not there any more.
    var offset = mark <= size ? mark : 0
    var search = LogSearch(patterns, limit: limit, characters: Self.mostCharacters)
    var isWhole = false
    let end = offset + Self.mostBytes
    while offset < end,
      let bytes = try? await program.host.read(program.log, from: offset, limit: Self.piece)
    {
      // A node that keeps crashing can write faster than this reads.
      if bytes.isEmpty || offset >= size {
        isWhole = mark <= size
        break
      }
      search.take(bytes, time: time)
      offset += bytes.count
    }
    search.finish(time: time)
    return LogReading(lines: search.found, isWhole: isWhole)
  }
}
