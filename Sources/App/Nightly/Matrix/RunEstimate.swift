package import Planning
import Harness

/// How long a run takes if nothing hangs.
package enum RunEstimate {
  /// A run on a reused cluster has no boot and no control run.
  package static func duration(of spec: RunSpec, bootsCluster: Bool) -> Duration {
    let isRabbitMQ = spec.system.broker == .rabbitmq
    // Setup, recovery, drain and checking.
    let overhead = Duration.seconds(isRabbitMQ ? 10 : 3)
    guard bootsCluster else { return spec.plan.load + overhead }
    let nodes = max(3, spec.plan.cluster.nodes)
    var total = Duration.seconds(isRabbitMQ ? 20 : 2) * nodes / 3
    for plan in spec.plans { total += plan.load + overhead }
    return total
  }
}
