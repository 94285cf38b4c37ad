package import Broker
import Harness
package import Operations
import SystemControl

extension ClusterView {
  /// A paused node sees no running node, as in RabbitMQ.
  package init(_ status: ClusterStatus, nodes: [NodeID]) {
    let running = nodes.filter { status.running.contains($0.description) }
    let partitioned = nodes.filter { status.partitions.contains($0.description) }
    self = ClusterView(running: status.isPaused ? [] : running, partitioned: partitioned)
  }
}
