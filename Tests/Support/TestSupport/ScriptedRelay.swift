import Hosts
import Locks

/// A relay on a scripted host: it answers that it has done what it was told, and remembers it.
package final class ScriptedRelay: Sendable {
  private let process: Int32
  private let lines = Lock<[String]>([])

  /// A relay that says that it is this process, and that takes commands at `socket`.
  package init(at socket: String, on host: ScriptedHost, process: Int32) {
    self.process = process
    host.listen(at: .unix(socket)) { [self] in answer($0) }
  }

  /// The commands that came, in order, but for the question who it is.
  package var told: [String] { lines.withLock { $0.filter { $0 != "pid" } } }

  private func answer(_ request: [UInt8]) -> [UInt8] {
    let new = request.split(separator: UInt8(ascii: "\n")).map {
      String(decoding: $0, as: UTF8.self)
    }
    lines.withLock { $0 += new }
    return new.flatMap { line in
      Array((line == "pid" ? "ok pid=\(process) protocol=2 uptime-us=1\n" : "ok\n").utf8)
    }
  }
}
