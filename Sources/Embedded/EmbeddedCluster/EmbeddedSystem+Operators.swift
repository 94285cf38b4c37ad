package import Broker
import BrokerControl
import BrokerServer
package import Environment
import Harness
package import Operations
import Systems

extension EmbeddedSystem: ControlledBroker {
  package func send(
    _ request: ControlRequest, to node: NodeID, timeout: Duration
  ) async throws(SystemFailure) -> ControlAnswer {
    try await control(of: node).send(request, timeout: timeout)
  }
}
