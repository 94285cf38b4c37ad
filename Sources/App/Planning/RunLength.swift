import Program
import Environment
package import Harness
import Judging
import Relays

/// How long runs on one cluster may take if every wait uses up its deadline, and with them the
/// relay that carries the links.
package struct RunLength: Hashable, Sendable {
  /// The longest time from the boot of the cluster to its end.
  package let longest: Duration
  /// The longest load phase among the runs.
  private let load: Duration

  /// The most that `longest` may be: what fits into a relay's lifetime with its margin.
  package static let limit = (RelayEngine.Configuration.longestLifetime - .seconds(3600)) * 10 / 11

  /// The length of runs of these plans, one after the other on the cluster of the first.
  package init(_ plans: [TestPlan]) {
    load = plans.map(\.load).max() ?? .zero
    longest = plans.reduce(plans.first.map { Self.boot($0.cluster) } ?? .zero) { sum, plan in
      sum + Self.run(plan)
    }
  }

  /// How long the relay has to live: a tenth and an hour more than the runs may take, at least as
  /// long as it would by itself. It outlives a controller that is killed, until `stoat heal` ends
  /// it.
  ///
  /// Throws if no relay lives so long.
  package func relayLifetime() throws(RunTooLong) -> Duration {
    guard longest <= Self.limit else {
      let hours = (Self.limit - (longest - load)).components.seconds / 3600
      throw RunTooLong(length: longest, longestLoad: hours > 0 ? .seconds(hours * 3600) : nil)
    }
    let lifetime = longest + longest / 10 + .seconds(3600)
    return max(lifetime, RelayEngine.Configuration.usualLifetime)
  }

  /// Nodes boot side by side, and each may be started once more; then they have to find each other.
  private static func boot(_ cluster: ClusterPlan) -> Duration { cluster.bootDeadline * 3 }

  private static func run(_ plan: TestPlan) -> Duration {
    let (deadlines, cluster) = (plan.deadlines, plan.cluster)
    // Queues are declared, get their replicas, and clients their sessions.
    let setup = deadlines.open * 3
    // A fault of the load's last moment may have to wait for a boot, and for its evidence.
    let faults = (cluster.bootDeadline * 2 + cluster.netTick * 2) * plan.schedule.steps.count
    // Who hangs as the recovery ends is started once more, node by node.
    let recovery = deadlines.recovery + cluster.bootDeadline * 2 * cluster.nodes
    let load = plan.load + plan.loadExtension + LivenessPlan(plan).longestStuckClientWait
    let confirms = deadlines.confirm + LivenessPlan(plan).lateConfirmDeadline
    return setup + load + faults + confirms + recovery + deadlines.drain
      * LivenessPlan.drainExtension
  }
}

/// Runs that are longer than the relay between their nodes can live.
package struct RunTooLong: ExitStatusError, Hashable, CustomStringConvertible {
  package let exitStatus = ExitStatus.usage
  /// How long they may take.
  package var length: Duration
  /// The longest load phase that fits, in whole hours; nil if a shorter one is not enough.
  package var longestLoad: Duration?

  /// For people.
  package var description: String {
    let advice =
      longestLoad.map { "Use --load \($0.components.seconds / 3600)h or less" }
      ?? "Use a shorter load phase, net-tick or boot deadline, or fewer runs on one cluster"
    let days = RunLength.limit.components.seconds / 86_400
    return "the run may take \(Readable.duration(length)) including its timeouts; the limit is "
      + "\(Readable.duration(RunLength.limit)) (\(days) days). \(advice)"
  }
}
