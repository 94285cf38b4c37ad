import TestClusters
import TestNeeds
import Testing

/// Parent of the suites that need a RabbitMQ node, so that they share one boot.
@Suite(.needs(.rabbitMQ, gate: .extended), SharedCluster(nodes: 1)) struct LiveBrokerTests {}
