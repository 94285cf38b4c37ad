import TestClusters
import TestNeeds
import Testing

/// Parent of the suites whose proxies lie in front of one shared RabbitMQ node.
@Suite(.needs(.rabbitMQ, gate: .attached), .serialized, SharedCluster(nodes: 1))
struct LiveLiarTests {}
