import TestClusters
import Testing

/// Parent of the suites whose proxies lie in front of one shared RabbitMQ node.
@Suite(.serialized, SharedCluster(nodes: 1)) struct LiveLiarTests {}
