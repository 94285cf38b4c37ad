import CanonicalJSON
package import Configurations
package import Environment
import Harness

extension RabbitMQSystem {
  /// Imports a proposal, and returns how the node's queues and bindings then differ from it.
  package func differences(afterImporting proposal: MigrationProposal) async throws(SystemFailure)
    -> [String]
  {
    let definitions = proposal.definitions().json
    let byVhost = proposal.queues.grouped(by: \.vhost)
    let bindings = if case .array(let all)? = definitions["bindings"] { Set(all).count } else { 0 }
    let expression = """
      \(EscapedLines.prelude)
      Vhosts = [\(byVhost.map(\.[0].vhost.erlangBinary).joined(separator: ","))],
      [rabbit_vhost:add(V, <<"stoat">>) || V <- Vhosts, not rabbit_vhost:exists(V)],
      Result = (catch rabbit_definitions:import_raw(\(definitions.text().erlangBinary))),
      Bindings = length([S || V <- Vhosts,
        {binding, {_, _, _, S}, _, _, _} <- rabbit_binding:list(V), S =/= <<>>]),
      iolist_to_binary(case {Result, Bindings} of
        {ok, \(bindings)} -> [];
        {ok, _} -> Line(["the node has ", Term(Bindings), " of \(bindings) bindings"]);
        _ -> Line(["the import failed: ", Term(Result)]) end)
      """
    var problems = try await call.lines(
      expression, on: nodes[0], asking: "an import", timeout: .seconds(180)
    ).map(EscapedLines.decode)
    for queues in byVhost where problems.isEmpty {
      let query = EffectiveQueue.expression(for: queues.map(\.name), in: queues[0].vhost)
      let found = EffectiveQueue.queues(
        in: try await call.lines(query, on: nodes[0], asking: "its queues", timeout: .seconds(60)))
      guard found.count == queues.count else {
        return ["the virtual host \(queues[0].vhost) has \(found.count) of \(queues.count) queues"]
      }
      for (queue, effective) in zip(queues, found) {
        let expected =
          "policy: \((queue.policy?.definition ?? [:]).summary); arguments: "
          + "\(queue.arguments.summary)"
        if effective.summary != expected {
          problems.append("\(queue.name) has \(effective.summary) (expected \(expected))")
        }
      }
    }
    return problems
  }
}
