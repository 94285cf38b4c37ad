import Environment
import Operations
import RecordingProxy
import SystemControl
import Systems

/// A queue as a node lists it.
struct ListedQueue: Hashable, Sendable {
  let name: QueueName
  /// `classic`, `quorum` or `stream`.
  let type: String
  /// Nil if the queue does not answer. The count of a quorum queue may be 5 s old.
  let messages: Int?
}

// What a rehearsal needs besides faults. It does not go through the script that it tests.
extension RabbitMQSystem {
  /// The user of `OLD_URI`. As in production, it is not the one whose name is in `user_id`.
  static let scriptUser = "stoat-migration"

  /// Imports definitions, and gives the run's two users access to every virtual host.
  func importDefinitions(_ json: [UInt8]) async throws(SystemFailure) {
    let expression = """
      Raw = \(String(decoding: json, as: UTF8.self).erlangBinary),
      Vhosts = [V || #{<<"name">> := V} <- maps:get(<<"vhosts">>, rabbit_json:decode(Raw))],
      [rabbit_vhost:add(V, <<"stoat">>) || V <- Vhosts, not rabbit_vhost:exists(V)],
      [rabbit_vhost:await_running_on_all_nodes(V, 60000) || V <- Vhosts],
      Script = \(Self.scriptUser.erlangBinary),
      catch rabbit_auth_backend_internal:add_user(
        Script, \(credentials.password.erlangBinary), <<"stoat">>),
      [rabbit_auth_backend_internal:set_permissions(U, V, <<".*">>, <<".*">>, <<".*">>, <<"stoat">>)
        || V <- Vhosts, U <- [Script, \(credentials.user.erlangBinary)]],
      case catch rabbit_definitions:import_raw(Raw) of
        ok -> <<>>; Error -> iolist_to_binary(Line(Term(Error))) end
      """
    let refused = try await evaluate(expression, asking: "an import", timeout: .seconds(300))
    guard let reason = refused.first else { return }
    throw SystemFailure(.rejected, "RabbitMQ rejected the definitions: \(reason)")
  }

  /// The queues of all virtual hosts.
  func listQueues() async throws(SystemFailure) -> [ListedQueue] {
    let expression = """
      iolist_to_binary([begin
        {resource, V, queue, N} = amqqueue:get_name(Q),
        Count = case catch rabbit_amqqueue:info(Q, [messages]) of [{messages, C}] -> C; _ -> no end,
        [Line(V), Line(N), Line(Show(amqqueue:get_type(Q))), Line(Term(Count))]
      end || Q <- rabbit_amqqueue:list()])
      """
    let lines = try await evaluate(expression, asking: "its queues", timeout: .seconds(60))
    return stride(from: 0, to: lines.count - 3, by: 4).map { first in
      // Such as rabbit_quorum_queue.
      let type = lines[first + 2].fields(separatedBy: "_").dropFirst().first
      return ListedQueue(
        name: QueueName(vhost: lines[first], name: lines[first + 1]),
        type: type ?? lines[first + 2],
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
  func nodeOfShovel(named prefix: String, afterPublishes count: Int, suspending: Bool)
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
              iolist_to_binary(Line(Show(First)));
            false -> <<>> end;
        [] -> timer:sleep(10), Poll(Left - 1) end end)(300)
      """
    let lines = try await evaluate(expression, asking: "its shovels", timeout: .seconds(60))
    return lines.first.flatMap(layout.node(named:))
  }
}
