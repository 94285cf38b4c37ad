import Harness
import SystemControl
import Systems
import TestClusters

/// The node of `LiveBrokerTests`; STOAT_RABBITMQ names another version than the installed one.
enum SharedBroker {
  static var endpoint: Endpoint {
    get throws { try SharedCluster.current.endpoint }
  }

  static var credentials: Credentials {
    get throws { try SharedCluster.current.system.credentials }
  }
}
