package import Broker
import BrokerControl
package import Environment
import Harness
package import Operations

extension SimulatedSystem: ControlledBroker {
  package func send(
    _ request: ControlRequest, to node: NodeID, timeout: Duration
  ) async throws(SystemFailure) -> ControlAnswer {
    try await ask(request, of: node, within: timeout)
  }
}
