package import Environment
package import Operations
import SystemControl

// For modules that bring their own commands.
extension RabbitMQSystem {
  /// The directory of the CLI tools of a local node's version, and the environment in which they
  /// reach that node.
  package func tools(of node: NodeID) -> (directory: String, environment: [String: String]) {
    let installation = call.installation(of: node)
    var environment = configuration.environment(of: node, installation: installation)
    // They must neither listen on other interfaces nor spin on the cores of the nodes.
    environment["RABBITMQ_CTL_ERL_ARGS"] =
      "-kernel inet_dist_use_interface {127,0,0,1} -start_epmd false +S 1:1 +sbwt none "
      + "+sbwtdcpu none +sbwtdio none"
    return (installation.serverScript.cut(atLast: "/")?.before ?? "", environment)
  }

  /// Evaluates Erlang on the first node. The expression has the functions of `EscapedLines`, and
  /// returns a binary of what `Line` makes.
  package func evaluate(_ expression: String, asking subject: String, timeout: Duration)
    async throws(SystemFailure) -> [String]
  {
    try await call.lines(
      EscapedLines.prelude + "\n" + expression, on: nodes[0], asking: subject, timeout: timeout
    ).map(EscapedLines.decode)
  }
}
