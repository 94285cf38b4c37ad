package import Configurations
package import Environment
import Harness

extension RabbitMQSystem {
  /// Defines `Route`, which asks RabbitMQ's own router for the queues that a probe reaches in a
  /// virtual host. The form of a message changed with 3.13.
  private static let router = """
    Route = fun(V, #{<<"exchange">> := Name, <<"key">> := Key, <<"headers">> := Headers}) ->
      X = rabbit_misc:r(V, exchange, Name),
      Content = rabbit_basic:build_content(
        rabbit_basic:properties([{headers, rabbit_misc:to_amqp_table(Headers)}]), <<>>),
      Message = case code:which(mc_amqpl) of
        non_existing ->
          {ok, Basic} = rabbit_basic:message(X, Key, Content),
          rabbit_basic:delivery(false, false, Basic, undefined);
        _ -> case mc_amqpl:message(X, Key, Content) of {ok, M} -> M; M -> M end end,
      case rabbit_exchange:lookup(X) of
        {ok, Exchange} -> lists:usort([Q || {resource, _, queue, Q} <-
          rabbit_exchange:route(Exchange, Message)]);
        _ -> [<<"no exchange">>] end end,
    """

  /// Imports a sample of a proposal beside the same part of its export. Returns which probes then
  /// reach other queues, and how the moved queues differ from the proposal.
  package func differences(afterImporting sample: ProposalSample, of proposal: MigrationProposal)
    async throws(SystemFailure) -> [String]
  {
    let routes = try await routeDifferences(afterImporting: sample)
    if !routes.isEmpty { return routes }
    return try await differences(of: sample.queues, from: proposal)
  }

  /// How the arguments and effective policies of moved queues differ from the proposal.
  package func differences(of moved: [MigrationProposal.Queue], from proposal: MigrationProposal)
    async throws(SystemFailure) -> [String]
  {
    var problems: [String] = []
    for queues in moved.grouped(by: \.vhost) where problems.isEmpty {
      let query = EffectiveQueue.expression(for: queues.map(\.name), in: queues[0].vhost)
      let found = EffectiveQueue.queues(
        in: try await call.lines(query, on: nodes[0], asking: "its queues", timeout: .seconds(60)))
      guard found.count == queues.count else {
        return ["the virtual host \(queues[0].vhost) has \(found.count) of \(queues.count) queues"]
      }
      for (queue, effective) in zip(queues, found) {
        let policy = proposal.effectivePolicy(of: queue).map { "policy: \($0.summary); " }
        let expected = (policy ?? "") + "arguments: \(queue.arguments.summary)"
        if !effective.withoutFederation.summary.hasSuffix(expected) {
          problems.append("\(queue.name) has \(effective.summary) (expected \(expected))")
        }
      }
    }
    return problems
  }

  /// Older versions skip an invalid binding on both sides, so the bindings are counted too.
  private func routeDifferences(afterImporting sample: ProposalSample) async throws(SystemFailure)
    -> [String]
  {
    let expression = """
      \(EscapedLines.prelude)
      \(Self.router)
      #{<<"original">> := Original, <<"proposed">> := Proposed, <<"probes">> := Probes} =
        rabbit_json:decode(\(sample.json.erlangBinary)),
      Before = fun(V) -> iolist_to_binary([\(ProposalSample.originalPrefix.erlangBinary), V]) end,
      Vhosts = [\(sample.vhosts.map(\.erlangBinary).joined(separator: ","))],
      [rabbit_vhost:add(V, <<"stoat">>) || V <- Vhosts ++ lists:map(Before, Vhosts),
        not rabbit_vhost:exists(V)],
      Import = fun(D) ->
        catch rabbit_definitions:import_raw(iolist_to_binary(rabbit_json:encode(D))) end,
      Names = fun([]) -> "no queue"; (Queues) -> lists:join(", ", Queues) end,
      Results = {Import(Proposed), Import(Original)},
      Wanted = length(lists:usort(maps:get(<<"bindings">>, Proposed))),
      Bound = length([S || V <- Vhosts,
        {binding, {_, _, _, S}, _, _, _} <- rabbit_binding:list(V), S =/= <<>>]),
      iolist_to_binary(case Results of
        {ok, ok} when Bound =/= Wanted ->
          Line(["the node has ", Term(Bound), " of ", Term(Wanted), " bindings"]);
        {ok, ok} -> lists:sublist([Line(["in ", V, ", a message to ", Name, " with the key '", Key,
            "' reaches ", Names(New), " instead of ", Names(Old)])
          || #{<<"vhost">> := V, <<"exchange">> := Name, <<"key">> := Key} = Probe <- Probes,
            Old <- [Route(Before(V), Probe)], New <- [Route(V, Probe)], Old =/= New], 10);
        {ok, Error} -> Line(["the import of the export's routes failed: ", Term(Error)]);
        {Error, _} -> Line(["the import failed: ", Term(Error)]) end)
      """
    return try await call.lines(
      expression, on: nodes[0], asking: "an import", timeout: .seconds(300)
    ).map(EscapedLines.decode)
  }
}
