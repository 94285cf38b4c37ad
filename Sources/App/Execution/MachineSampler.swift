import Hosts
import Locks
import Operations
import SystemControl

/// Follows how busy this machine is during one run, which begins when the sampler is created.
final class MachineSampler: Sendable {
  private let host: LocalHost
  private let start: MachineFigures?
  private let worstLoadHundredths = Lock<UInt64?>(nil)

  init(of host: LocalHost) {
    self.host = host
    start = host.figures()
  }

  /// The machine's state now, for the history.
  func sample() -> HarnessWatch {
    let now = host.figures()
    if let now { worstLoadHundredths.withLock { $0 = max($0 ?? 0, now.loadHundredths) } }
    return SelfWatch.machine(since: start, now: now)
  }

  /// The figures of the run, which has just ended.
  func conclude(loopLag: Duration, system: any System) async -> SelfWatch {
    var watch = await SelfWatch(
      loopLag: loopLag, system: system, before: start, after: host.figures())
    watch.worstLoadHundredths = worstLoadHundredths.withLock { $0 }
    return watch
  }
}
