package import Environment
package import Operations
import SystemControl

/// A queue as a node lists it.
package struct ListedQueue: Hashable, Sendable {
  package let vhost: String
  package let name: String
  /// `classic`, `quorum` or `stream`.
  package let type: String
  /// Nil if the queue does not answer. The count of a quorum queue may be 5 s old.
  package let messages: Int?
}

// What a rehearsal needs besides faults. It does not go through the script that it tests.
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

  /// Imports definitions, and gives the run's user access to every virtual host.
  package func importDefinitions(_ json: [UInt8]) async throws(SystemFailure) {
    let expression = """
      \(EscapedLines.prelude)
      Raw = \(String(decoding: json, as: UTF8.self).erlangBinary),
      Vhosts = [V || #{<<"name">> := V} <- maps:get(<<"vhosts">>, rabbit_json:decode(Raw))],
      [rabbit_vhost:add(V, <<"stoat">>) || V <- Vhosts, not rabbit_vhost:exists(V)],
      [rabbit_vhost:await_running_on_all_nodes(V, 60000) || V <- Vhosts],
      [rabbit_auth_backend_internal:set_permissions(\(credentials.user.erlangBinary), V,
        <<".*">>, <<".*">>, <<".*">>, <<"stoat">>) || V <- Vhosts],
      case catch rabbit_definitions:import_raw(Raw) of
        ok -> <<>>; Error -> iolist_to_binary(Line(Term(Error))) end
      """
    let refused = try await call.lines(
      expression, on: nodes[0], asking: "an import", timeout: .seconds(300))
    guard let reason = refused.first.map(EscapedLines.decode) else { return }
    throw SystemFailure(.rejected, "RabbitMQ rejected the definitions: \(reason)")
  }

  /// The queues of all virtual hosts.
  package func listQueues() async throws(SystemFailure) -> [ListedQueue] {
    let expression = """
      \(EscapedLines.prelude)
      iolist_to_binary([begin
        {resource, V, queue, N} = amqqueue:get_name(Q),
        Count = case catch rabbit_amqqueue:info(Q, [messages]) of [{messages, C}] -> C; _ -> no end,
        [Line(V), Line(N), Line(Show(amqqueue:get_type(Q))), Line(Term(Count))]
      end || Q <- rabbit_amqqueue:list()])
      """
    let lines = try await call.lines(
      expression, on: nodes[0], asking: "its queues", timeout: .seconds(60)
    ).map(EscapedLines.decode)
    return stride(from: 0, to: lines.count - 3, by: 4).map { first in
      // Such as rabbit_quorum_queue.
      let type = lines[first + 2].fields(separatedBy: "_").dropFirst().first
      return ListedQueue(
        vhost: lines[first], name: lines[first + 1], type: type ?? lines[first + 2],
        messages: Int(lines[first + 3]))
    }
  }

  /// Waits briefly for a transfer, and returns its node. A transfer is a shovel whose name has this
  /// prefix, or a mover of the script's `stoat_keeper`. Within two seconds, the node's received
  /// publishes and its movers' total must together grow by `count`.
  ///
  /// A transfer can be over before a signal arrives. With `suspending`, the node's movers, their
  /// writers and the channels of its shovels stop at once and for good, with the messages that they
  /// hold, so the caller must kill it. Deliveries count towards `count`, because a mover without
  /// acks takes a whole backlog before it publishes.
  package func nodeOfShovel(named prefix: String, afterPublishes count: Int, suspending: Bool)
    async throws(SystemFailure) -> NodeID?
  {
    let expression = """
      Shovelling = fun(Node) -> case rpc:call(Node, rabbit_shovel_status, status, [], 1000) of
        Shovels when is_list(Shovels) -> [Node || S <- Shovels, {_, Name} <- [element(1, S)],
          {running, _} <- [element(3, S)], string:prefix(Name, \(prefix.erlangBinary)) =/= nomatch];
        _ -> [] end end,
      Running = fun(Node) -> case rpc:call(Node, stoat_keeper, local_movers, [], 1000) of
        [_ | _] -> [Node]; _ -> Shovelling(Node) end end,
      Moved = fun(Node) -> case rpc:call(Node, stoat_keeper, local_total, [], 1000) of
        Sum when is_integer(Sum) -> Sum; _ -> 0 end end,
      Received = fun(Node) -> Moved(Node)
        + lists:sum([maps:get(messages_received_total, Counters, 0)
          + maps:get(messages_delivered_total, Counters, 0)
        || #{} = All <- [rpc:call(Node, rabbit_global_counters, overview, [], 1000)],
          Counters <- maps:values(All)]) end,
      Await = fun Await(Node, Total, Left) -> Left > 0 andalso Received(Node) < Total
        andalso begin timer:sleep(10), Await(Node, Total, Left - 1) end end,
      Transfers = fun(P) -> element(1, proc_lib:translate_initial_call(P)) =:= amqp_channel
        orelse element(2, process_info(P, initial_call)) =:= {stoat_mover, run, 1}
        orelse lists:keymember(mover, 1, element(2, process_info(P, dictionary))) end,
      Suspend = fun() -> [catch erlang:suspend_process(P) || P <- processes(),
        (catch Transfers(P)) =:= true], timer:sleep(infinity) end,
      (fun Poll(0) -> <<>>; Poll(Left) -> case lists:flatmap(Running, [node() | nodes()]) of
        [First | _] -> Start = Received(First), Await(First, Start + \(count), 200),
          case Received(First) - Start >= \(count) of
            true -> \(suspending) andalso is_pid(spawn(First, Suspend)),
              atom_to_binary(First, utf8);
            false -> <<>> end;
        [] -> timer:sleep(10), Poll(Left - 1) end end)(300)
      """
    let lines = try await call.lines(
      expression, on: nodes[0], asking: "its shovels", timeout: .seconds(60))
    return lines.first.flatMap(layout.node(named:))
  }
}
