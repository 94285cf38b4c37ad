import Hosts

/// Chooses the number of runs at a time from the CPU usage of the whole machine, so that starved
/// nodes do not miss their net ticks.
struct JobGovernor {
  /// Boots and elections come in bursts, which need the rest.
  private static let targetUsage = 0.85
  /// A shorter measurement would be that of a single phase of the runs.
  private static let shortestInterval = Duration.seconds(30)
  /// A harness that is this late lacks CPU time even if the machine idles, as under a CPU quota.
  private static let lagLimit = Duration.milliseconds(500)

  private(set) var jobs: Int
  private let limit: Int
  private var last: (figures: MachineFigures, time: Duration)?
  private var hasLagged = false
  /// The busy ticks so far, and the ticks that passed, counted once per job.
  private var ticks = (busy: 0.0, ofJobs: 0.0)

  init(jobs: Int, limit: Int) {
    self.jobs = jobs
    self.limit = limit
  }

  /// `lag` is the worst delay of the harness in a run that has just finished.
  mutating func observe(_ figures: MachineFigures, lag: Duration = .zero, at time: Duration) {
    if lag > Self.lagLimit { hasLagged = true }
    guard let earlier = last else { return last = (figures, time) }
    guard time - earlier.time >= Self.shortestInterval else { return }
    let total = Double(figures.totalTicks) - Double(earlier.figures.totalTicks)
    let idle = Double(figures.idleTicks) - Double(earlier.figures.idleTicks)
    let (busy, ofJobs) = (total - idle, max(1, total) * Double(jobs))
    ticks = (ticks.busy + busy, ticks.ofJobs + ofJobs)
    // Runs that wait for a stalled cluster are idle for minutes, but the next ones will not be.
    let usagePerJob = max(0.001, busy / ofJobs, ticks.busy / ticks.ofJobs)
    let fitting = Int(Self.targetUsage / usagePerJob)
    jobs = max(1, min(fitting, hasLagged ? jobs - 1 : jobs + 1, limit))
    (last, hasLagged) = ((figures, time), false)
  }
}
