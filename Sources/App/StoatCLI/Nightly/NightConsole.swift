import Program
import Glibc
import Locks
import Nightly

/// Shows a night on the terminal: progress on standard error, and the summary on standard output.
final class NightConsole: Sendable {
  /// The store as the user named it.
  private let store: String
  private let isQuiet: Bool
  private let log: Lock<NightLog>

  init(store: String, isQuiet: Bool) {
    self.store = store
    self.isQuiet = isQuiet
    let width: Int? = Terminal.isInteractive ? Terminal.width : nil
    log = Lock(NightLog(terminalWidth: width, isQuiet: isQuiet))
  }

  func show(_ event: NightRunner.Event) {
    log.withLock { Terminal.tell($0.text(for: event)) }
  }

  func show(_ summary: NightSummary) {
    Terminal.say(summary.terminalText(store: store))
  }

  /// Runs the night and returns its exit code. After a signal, it ends the process instead.
  /// `resumption` names the command that resumes the night.
  func run(_ driver: NightDriver, announcement: String, resumption: String) async throws -> Int32 {
    if !isQuiet { tell(announcement) }
    let ending = try await InterruptWatch.finish {
      defer { self.log.withLock { Terminal.tell($0.finish()) } }
      return try await CopyDisplay.showing(isQuiet: self.isQuiet, tell: self.tell) {
        try await driver.run()
      }
    } onInterrupt: {
      self.tell("stoat: interrupted: stopping all clusters")
      await driver.stop()
    }
    if let summary = ending.summary { show(summary) }
    if ending.isInterrupted || ending.summary?.night.status.phase == .interrupted {
      Terminal.complain("finished runs are kept; \(resumption) resumes the night")
    }
    if ending.isInterrupted {
      if let failure = ending.failure { Terminal.complain(failure.message) }
      // After SIGHUP, the output may have failed; that does not change the exit code.
      Glibc.exit(ExitStatus.interrupted)
    }
    if let failure = ending.failure { throw failure }
    return ending.summary?.exitCode ?? ExitStatus.failure
  }

  private func tell(_ line: String) {
    log.withLock { Terminal.tell($0.message(line)) }
  }
}
