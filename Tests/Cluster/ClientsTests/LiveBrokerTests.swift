import TestClusters
import Testing

/// Parent of the suites that need a RabbitMQ node, so that they share one boot.
@Suite(SharedCluster(nodes: 1)) struct LiveBrokerTests {}
