import Capabilities
package import Planning
import Harness

/// How long a run takes if nothing hangs.
package enum RunEstimate {
  /// A run on a reused cluster has no boot and no control run.
  package static func duration(of spec: RunSpec, bootsCluster: Bool) -> Duration {
    let traits = spec.system.traits
    let overhead = traits.runOverhead
    guard bootsCluster else { return spec.plan.expectedLoad + overhead }
    let nodes = max(3, spec.plan.cluster.nodes)
    var total = traits.bootTime * nodes / 3
    for plan in spec.plans { total += plan.expectedLoad + overhead }
    return total
  }
}
