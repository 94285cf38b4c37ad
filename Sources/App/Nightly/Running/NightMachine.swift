import Campaign
import Environment

/// What a night needs from the machine. Tests replace it.
struct NightMachine: Sendable {
  typealias Warn = @Sendable (String) -> Void

  var makeWorker: @Sendable (_ runsDirectory: String, _ warn: @escaping Warn) -> any JobWorker
  /// A monotonic time.
  var now: @Sendable () -> Duration
  var freeBytes: @Sendable (_ path: String) -> Int?
  /// The wait before a retry.
  var retryPause: Duration

  static func local() -> NightMachine {
    let (gate, clock) = (BootGate(), MonotonicClock())
    return NightMachine(
      makeWorker: { directory, warn in
        ClusterWorker(runsDirectory: directory, bootGate: gate, warn: warn)
      },
      now: { clock.now() - Instant.zero }, freeBytes: { DiskSpace.free(at: $0) },
      retryPause: .seconds(3))
  }
}
