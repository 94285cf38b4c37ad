import TestClusters
import TestNeeds
import Testing

/// Parent of the suites that share one three-node RabbitMQ cluster.
///
/// Serialized child suites run in the order of their file names. `RabbitMQClusterTests` must be the
/// last, because its final test stops the cluster.
@Suite(.needs(.rabbitMQ, gate: .extended), .serialized, SharedCluster(nodes: 3))
struct LiveClusterTests {}
