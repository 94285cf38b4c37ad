import Configurations
import Features
import Harness
import SystemControl

/// The Erlang expressions of operator actions, for RabbitMQ 3.8 and later. A command yields no line
/// if it succeeds, and otherwise the reason. Node names come from `RabbitMQLayout`.
enum OperatorCommand {
  /// How long Ra may take to commit a new member, in milliseconds.
  private static let memberTimeout = 10_000
  /// How long one member may take to name the others, in milliseconds.
  private static let queryTimeout = 1_000

  /// `Report` turns a result into a line without the quotes and backslashes that `ErlangCall`
  /// cannot read. `Each` applies a function to all elements in parallel.
  private static let prelude = """
    Report = fun(ok) -> <<>>; (Bad) -> iolist_to_binary([lists:sublist(
      [Ch || Ch <- lists:flatten(io_lib:format("~0p", [Bad])),
        Ch >= 32, Ch < 127, Ch =/= 34, Ch =/= 92], 300), 10]) end,
    Each = fun(Work, Items) ->
      Jobs = [spawn_monitor(fun() -> exit({done, catch Work(Item)}) end) || Item <- Items],
      [receive {'DOWN', Ref, process, _, {done, Value}} -> Value;
        {'DOWN', Ref, process, _, Crash} -> Crash end || {_, Ref} <- Jobs] end,
    Has = fun(Mod, Fun, Arity) ->
      _ = code:ensure_loaded(Mod), erlang:function_exported(Mod, Fun, Arity) end,
    """

  /// `Listed` gives the members in a queue's metadata, and `Actual` those that its Raft leader has,
  /// or `unknown`. The local member is asked first, because it is always reachable.
  private static let memberPrelude = """
    Lookup = fun(QName) ->
      {ok, Found} = rabbit_amqqueue:lookup(\(QualifiedName.resource("QName"))), Found end,
    Listed = fun(Q1) -> case amqqueue:get_type_state(Q1) of
      #{nodes := Map} when is_map(Map) -> lists:usort(maps:keys(Map));
      #{nodes := List} -> lists:usort(List) end end,
    IsStream = fun(Q3) -> amqqueue:get_type(Q3) =:= rabbit_stream_queue end,
    Replicas = fun(Q4) ->
      case catch rabbit_stream_coordinator:members(maps:get(name, amqqueue:get_type_state(Q4))) of
        {ok, Roles} -> lists:sort(maps:keys(Roles)); _ -> unknown end end,
    Voters = fun(Q2) ->
      {Server, _} = amqqueue:get_pid(Q2),
      {Here, There} = lists:partition(fun(N1) -> N1 =:= node() end, Listed(Q2)),
      lists:foldl(fun(N2, unknown) -> case catch ra:members({Server, N2}, \(queryTimeout)) of
          {ok, Ids, _} -> lists:usort([N3 || {_, N3} <- Ids]); _ -> unknown end;
        (_, Known) -> Known end, unknown, Here ++ There) end,
    Actual = fun(Q5) -> case IsStream(Q5) of true -> Replicas(Q5); false -> Voters(Q5) end end,
    """

  private static func command(_ body: String) -> String {
    "\(prelude)\nReport(catch begin \(body) end)"
  }

  private static func list(_ texts: [String]) -> String {
    "[" + texts.map(\.erlangBinary).joined(separator: ",") + "]"
  }

  private static func forEach(_ queues: [String], _ body: String) -> String {
    """
    \(prelude)
    \(memberPrelude)
    iolist_to_binary([Report(Result) || Result <- Each(fun(Name) -> \(body) end, \(list(queues)))])
    """
  }

  /// After a removal that timed out, the metadata may list a member that Raft has dropped. RabbitMQ
  /// would then add nothing, so the removal is completed first. RabbitMQ 3.10 refuses to delete
  /// such a member, and only its repair function corrects the metadata.
  static func addMember(_ node: String, to queues: [String]) -> String {
    forEach(
      queues,
      """
      Q = Lookup(Name), {resource, Vhost, queue, Own} = amqqueue:get_name(Q), Members = Actual(Q),
      IsStale = is_list(Members) andalso lists:member('\(node)', Listed(Q) -- Members),
      _ = IsStale andalso not IsStream(Q)
        andalso rabbit_quorum_queue:delete_member(Vhost, Own, '\(node)') =/= ok
        andalso rabbit_quorum_queue:repair_amqqueue_nodes(Vhost, Own),
      case IsStream(Q) of true -> rabbit_stream_queue:add_replica(Vhost, Own, '\(node)');
        false -> rabbit_quorum_queue:add_member(Vhost, Own, '\(node)', \(memberTimeout)) end
      """)
  }

  /// Each request to a stream starts an election, so one that was accepted is not repeated.
  static func removeMember(_ node: String, from queues: [String]) -> String {
    forEach(
      queues,
      """
      {resource, Vhost, queue, Own} = amqqueue:get_name(Lookup(Name)),
      case IsStream(Lookup(Name)) of
        true -> case lists:member('\(node)', Listed(Lookup(Name))) of
          true -> rabbit_stream_queue:delete_replica(Vhost, Own, '\(node)'); false -> ok end;
        false -> rabbit_quorum_queue:delete_member(Vhost, Own, '\(node)') end
      """)
  }

  /// One line per queue: `members NODE...`, or `unknown` if no leader answers or a change has
  /// reached only one of Raft and the metadata.
  static func members(of queues: [String]) -> String {
    """
    \(prelude)
    \(memberPrelude)
    Agreed = fun(Name) -> Q = Lookup(Name),
      case Actual(Q) =:= Listed(Q) of true -> {ok, Listed(Q)}; false -> unknown end end,
    iolist_to_binary([case Answer of
      {ok, Nodes} -> ["members", [[32, atom_to_list(N)] || N <- Nodes], 10];
      _ -> ["unknown", 10] end || Answer <- Each(Agreed, \(list(queues)))])
    """
  }

  /// What `rabbitmqctl forget_cluster_node` does. Before 4.2.6 it removes the node from the cluster
  /// first and from its quorum queues afterwards. Stream replicas are always deleted: one that is
  /// started again in the blank data directory would keep the node from joining.
  static func forget(_ node: String, on version: String) -> String {
    let shrinksFirst = BrokerRelease(version)?.has(.shrinkBeforeForgetting) ?? true
    return command(
      """
      _ = [catch rabbit_stream_coordinator:delete_replica(Id, '\(node)')
        || Q <- rabbit_amqqueue:list(), amqqueue:get_type(Q) =:= rabbit_stream_queue,
          #{name := Id} <- [amqqueue:get_type_state(Q)]],
      _ = is_pid(whereis(rabbit_stream_coordinator))
        andalso (catch rabbit_stream_coordinator:forget_node('\(node)')),
      Shrink = fun() -> case [{Queue, Why} || {{_, _, _, Queue}, {error, _, Why}}
          <- rabbit_quorum_queue:shrink_all('\(node)'), Why =/= last_node] of
        [] -> ok; Failed -> {failed_to_shrink, Failed} end end,
      Forget = fun() -> case Has(rabbit_db_cluster, forget_member, 2) of
        true -> rabbit_db_cluster:forget_member('\(node)', false);
        false -> rabbit_mnesia:forget_cluster_node('\(node)', false) end end,
      \(shrinksFirst ? "Shrunk = Shrink(), ok = Forget(), Shrunk" : "ok = Forget(), Shrink()")
      """)
  }

  /// One line per member of the cluster.
  static let clusterMembers = """
    \(prelude)
    iolist_to_binary([[atom_to_list(N), 10] || N <- case Has(rabbit_nodes, list_members, 0) of
      true -> rabbit_nodes:list_members(); false -> rabbit_mnesia:cluster_nodes(all) end])
    """

  static let drain = command(
    """
    ok = application:set_env(stoat, drain, self()),
    try rabbit_maintenance:drain() after application:unset_env(stoat, drain) end
    """)

  /// A drain goes on after its caller has given up, and would stop the revived node's replicas.
  static let revive = command(
    """
    AwaitDrain = fun Again() ->
      Drain = application:get_env(stoat, drain, none),
      case is_pid(Drain) andalso is_process_alive(Drain) of
        true -> timer:sleep(100), Again();
        false -> ok
      end end,
    AwaitDrain(),
    rabbit_maintenance:revive()
    """)

  /// `true` or `false`.
  static let isDrained =
    "atom_to_binary(rabbit_maintenance:is_being_drained_local_read(node()), utf8)"

  /// One line per flag.
  static let disabledFeatureFlags = """
    iolist_to_binary([[atom_to_list(Flag), 10]
      || Flag <- lists:sort(maps:keys(rabbit_feature_flags:list(disabled, stable)))])
    """

  static func enableFeatureFlags(_ flags: [String]) -> String {
    command(
      "rabbit_feature_flags:enable([binary_to_existing_atom(Flag, utf8) || Flag <- \(list(flags))])"
    )
  }

  /// Sets a limit that no machine meets. The node itself keeps the original one, so that both are
  /// gone after a restart.
  static func raise(_ alarm: ResourceAlarm) -> String {
    let (monitor, limit, unmet) = setting(of: alarm)
    return command(
      """
      Original = application:get_env(stoat, \(limit), \(monitor):get_\(limit)()),
      ok = application:set_env(stoat, \(limit), Original),
      \(monitor):set_\(limit)(\(unmet))
      """)
  }

  /// A node that has paused itself has no monitor, and reads its configuration when it resumes.
  static func clear(_ alarm: ResourceAlarm) -> String {
    let (monitor, limit, _) = setting(of: alarm)
    return command(
      """
      case {application:get_env(stoat, \(limit)), whereis(\(monitor))} of
        {{ok, Original}, Pid} when is_pid(Pid) -> \(monitor):set_\(limit)(Original);
        _ -> ok end
      """)
  }

  private static func setting(
    of alarm: ResourceAlarm
  ) -> (monitor: String, limit: String, unmet: String) {
    switch alarm {
    case .memory: ("vm_memory_monitor", "vm_memory_high_watermark", "0")
    case .disk: ("rabbit_disk_monitor", "disk_free_limit", "1 bsl 58")
    }
  }
}
