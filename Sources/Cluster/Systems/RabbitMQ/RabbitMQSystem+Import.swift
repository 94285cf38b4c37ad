import CanonicalJSON
import Configurations
package import Environment
package import Harness
import Operations
import SystemControl

extension RabbitMQSystem: DefinitionsImport {
  package var hasVirtualHosts: Bool { true }

  package func create(_ definitions: ApplicationDefinitions, template: QueuePlan)
    async throws(SystemFailure)
  {
    let hosts = definitions.virtualHosts
    let users = definitions.users.map { name -> JSONValue in
      ["name": .string(name), "password": .string(credentials.password), "tags": ""]
    }
    let own = hosts.map { host -> JSONValue in
      [
        "user": .string(credentials.user), "vhost": .string(host.name), "configure": ".*",
        "write": ".*", "read": ".*",
      ]
    }
    let export: JSONValue = [
      "users": .array(users), "permissions": .array(own + hosts.flatMap(\.permissions)),
      "topic_permissions": .array(hosts.flatMap(\.topicPermissions)),
    ]
    let policies = hosts.flatMap { host in
      host.policies(with: template, layout.erlangName(of:)).reversed().enumerated().map {
        priority, policy in
        let arguments = [
          host.name.erlangBinary, policy.name.erlangBinary, policy.pattern.erlangBinary,
          PolicyCommand.term(policy.definition), "\(priority)", policy.applyTo.erlangBinary,
        ]
        return "{\(policy.isOperatorPolicy ? "set_op" : "set"),\(arguments.joined(separator: ","))}"
      }
    }
    let expression = """
      \(EscapedLines.prelude)
      Vhosts = [\(hosts.map(\.name.erlangBinary).joined(separator: ","))],
      [rabbit_vhost:add(V, <<"stoat">>) || V <- Vhosts, not rabbit_vhost:exists(V)],
      [rabbit_vhost:await_running_on_all_nodes(V, 60000) || V <- Vhosts],
      iolist_to_binary([case catch rabbit_definitions:import_raw(\(export.text().erlangBinary)) of
          ok -> []; Error -> Line(["users: ", Term(Error)]) end,
        [case rabbit_policy:Set(V, N, R, D, P, A, <<"stoat">>) of
          ok -> [];
          {error_string, Why} -> Line(["policy ", N, ": ", unicode:characters_to_binary(Why)]);
          Other -> Line(["policy ", N, ": ", Term(Other)]) end
         || {Set, V, N, R, D, P, A} <- [\(policies.joined(separator: ","))]]])
      """
    let refused = try await call.lines(
      expression, on: nodes[0], asking: "an import", timeout: .seconds(300))
    guard let first = refused.first else { return }
    let reason = EscapedLines.decode(first).replacing(credentials.password, with: "(password)")
    throw SystemFailure(.rejected, "RabbitMQ rejected the definitions: \(reason)")
  }
}

extension QualifiedName {
  /// Erlang for the resource of the queue whose name the Erlang expression `name` gives.
  static func resource(_ name: String) -> String {
    """
    (fun([QueuePart, VhostPart]) -> rabbit_misc:r(VhostPart, queue, QueuePart);
      ([QueuePart]) -> rabbit_misc:r(<<"/">>, queue, QueuePart) end)
      (string:split(\(name), \(separator.erlangBinary), trailing))
    """
  }
}
