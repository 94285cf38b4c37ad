import Execution
import Judging
import Locks
import Report

/// Shows the copying of RabbitMQ to the hosts: a progress bar on a terminal, and otherwise a line
/// after one second and then every ten.
final class CopyDisplay: Sendable {
  private static let erase = "\r\u{1B}[K"
  private static let cells = 20

  /// Prints a line that stays.
  private let tell: @Sendable (String) -> Void
  /// When the last line about the current copy was printed.
  private let lastLine = Lock<Duration?>(nil)

  private init(tell: @escaping @Sendable (String) -> Void) { self.tell = tell }

  /// Shows the copies that the runs of `body` make.
  static func showing<Value>(
    isQuiet: Bool, tell: @escaping @Sendable (String) -> Void = { Terminal.tell($0 + "\n") },
    _ body: () async throws -> Value
  ) async throws -> Value {
    if isQuiet { return try await body() }
    let display = CopyDisplay(tell: tell)
    return try await CopyProgress.observer.withValue({ display.show($0) }) { try await body() }
  }

  private func show(_ progress: CopyProgress) {
    let subject = Readable.printable(
      "RabbitMQ \(progress.version) to \(progress.hosts.joined(separator: ", "))")
    let amount = "\(progress.sentBytes >> 20) of \(progress.totalBytes >> 20) MiB"
    lastLine.withLock { last in
      if progress.stage != .sending {
        last = nil
        if Terminal.isInteractive { Terminal.tell(Self.erase) }
        guard progress.stage == .done else { return }
        let size = progress.totalBytes >> 20
        tell("copied \(subject): \(size) MiB in \(Readable.duration(progress.elapsed))")
      } else if Terminal.isInteractive {
        let filled = Self.cells * progress.sentBytes / max(1, progress.totalBytes)
        let bar =
          String(repeating: "#", count: filled) + String(repeating: "-", count: Self.cells - filled)
        let line = "[\(bar)] \(amount) · copying \(subject)"
        Terminal.tell(Self.erase + Readable.shortened(line, to: max(20, Terminal.width) - 2))
      } else if progress.elapsed >= last.map({ $0 + ProgressLine.plainInterval }) ?? .seconds(1) {
        last = progress.elapsed
        tell("copying \(subject): \(amount)")
      }
    }
  }
}
