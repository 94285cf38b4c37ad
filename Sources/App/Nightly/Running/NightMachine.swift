import Hosts
import Execution
import Environment

/// What a night needs from the machine. Tests replace it.
struct NightMachine: Sendable {
  /// Throws `DamagedRun` instead of a doubtful verdict.
  var run:
    @Sendable (RunRequest, RunWorker, @escaping RunWorker.DirectoryHandler) async throws ->
      JudgedRun
  /// A monotonic time.
  var now: @Sendable () -> Duration
  var freeBytes: @Sendable (_ path: String) -> Int?
  /// The wait before a retry.
  var retryPause: Duration

  static func local() -> NightMachine {
    let clock = MonotonicClock()
    return NightMachine(
      // A report that could not be written is among the result's warnings.
      run: { try await JudgedRun($1.run($0, onDirectory: $2).result, of: $0) },
      now: { clock.now() - Instant.zero }, freeBytes: { LocalHost().freeBytes(at: $0) },
      retryPause: .seconds(3))
  }
}
