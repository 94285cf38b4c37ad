-module(stoat_preflight).
%% The checks that come before a change. They only read the broker.
-export([cluster/1, plugins/1, export/1, unchanged/1, headroom/1, require_room/3]).
-import(stoat_command, [stop/2, note/2, text/2, label/1]).
-import(stoat_record, [fetch/1]).

cluster([Size, Version]) ->
    Members = stoat_broker:members(),
    length(Members) =:= binary_to_integer(Size)
        orelse stop("it has ~b nodes, but the procedure is for ~s", [length(Members), Size]),
    stoat_broker:require_healthy(),
    [stoat_upgrade:require_version(Node, Version) || Node <- Members],
    stoat_broker:require_no_alarm().

plugins(Names) ->
    [stop("~s does not run ~s", [Node, Name])
     || {Node, Running} <- stoat_broker:on_all(application, which_applications, []), Name <- Names,
        not lists:keymember(binary_to_atom(Name, utf8), 1, Running)].

%% Compares the cluster with the export or, later in a migration, with what the steps have made of
%% it. Prints what is in the queues.
export([Json]) ->
    stoat_broker:require_healthy(),
    Queues = lists:sort([{stoat_broker:name(Found), Found} || Found <- stoat_broker:queues()]),
    File = rabbit_json:decode(Json),
    Listed = maps:from_list([{{Vhost, Name}, true} || #{<<"vhost">> := Vhost, <<"name">> := Name}
                                                          <- maps:get(<<"queues">>, File)]),
    [catch describe(Queue, Found, maps:is_key(Queue, Listed)) || {Queue, Found} <- Queues],
    note("may expire: messages with their own expiration, in any queue, while consumers pause", []),
    case lists:member(stoat_command:option(position), [<<>>, <<"begun check">>]) of
        false -> unchanged([]);
        true ->
            Findings = stoat_definitions:expect_export(File) ++ stoat_routes:removed(File),
            [note("differs: ~ts", [Text]) || {_, Text} <- Findings],
            [stop("~ts; export and rehearse again", [Text]) || {_, Text} <- Findings],
            stoat_definitions:expect_bindings(),
            stoat_hazards:check_queues(
                [Queue || {Queue, Found} <- Queues, stoat_broker:is_lasting(Found),
                          stoat_broker:type(Found) =/= <<"stream">>,
                          fetch(route) =:= <<"blue-green">>
                              orelse maps:is_key(Queue, fetch(converted))])
    end.

describe(Queue, Found, IsListed) ->
    [note("may expire: ~ts, whose TTL is ~b ms", [label(Queue), Ttl])
     || Ttl <- [stoat_broker:setting(<<"message-ttl">>, Found)], is_integer(Ttl)],
    [note("mirrors: ~ts has no synchronised mirror, so it depends on one node", [label(Queue)])
     || length(stoat_broker:members()) > 1, {_, _, []} <- stoat_upgrade:mirrors(Found)],
    #{total := Total, bytes := Bytes} = stoat_broker:depth(Queue),
    case IsListed orelse stoat_broker:is_lasting(Found) of
        true -> note("backlog: ~ts: ~b messages, ~b bytes, ~b consumers",
                     [label(Queue), Total, Bytes, stoat_broker:consumers(Queue)]);
        false -> [note("not moved: ~ts has ~b messages", [label(Queue), Total]) || Total > 0]
    end.

unchanged(_) ->
    stoat_broker:require_healthy(),
    stoat_broker:require_no_alarm(),
    fetch(diverted) =:= #{} andalso stoat_definitions:expect_bindings(),
    stoat_progress:report(
        lists:usort(stoat_definitions:differences() ++ stoat_definitions:queue_differences())).

%% Whether there is room for the holding queues of each batch. Scope is "all" or "limited".
headroom([Scope | Words]) ->
    [begin
         Queues = [Queue || Queue <- stoat_holding:existing(Batch),
                            Scope =:= <<"all">> orelse stoat_limits:is_in_reach(Queue)],
         New = [Queue || Queue <- Queues,
                         not stoat_broker:exists(stoat_holding:at(backlog, Queue))],
         Connections = case Scope of <<"limited">> when Queues =/= [] -> 2; _ -> 1 end,
         require_room(Vhost, #{queues => 2 * length(New), connections => Connections},
                      lists:map(fun stoat_broker:depth/1, Queues))
     end || [Vhost | _] = Batch <- stoat_command:batches(Words)].

%% Depths are those of the queues whose messages arrive. A quorum queue keeps each message in the
%% write-ahead log and in a segment on every member. Memory holds an index entry for each message,
%% and the write-ahead log until its flush has ended. A message may be moved twice.
require_room(Vhost, #{queues := Queues, connections := Connections}, Depths) ->
    rabbit_vhost:exists(Vhost) andalso
        require_limit("max-queues", Vhost, rabbit_vhost_limit:queue_limit(Vhost), Queues,
                      fun() -> length(rabbit_amqqueue:list(Vhost)) end),
    require_limit("cluster_queue_limit", "the cluster",
                  application:get_env(rabbit, cluster_queue_limit), Queues,
                  fun rabbit_amqqueue:count/0),
    rabbit_vhost:exists(Vhost) andalso fetch(transfers) =:= #{} andalso
        require_limit("max-connections", Vhost, rabbit_vhost_limit:connection_limit(Vhost),
                      Connections, fun() -> length(rabbit_connection_tracking:list(Vhost)) end),
    Count = lists:sum([Total || #{total := Total} <- Depths]),
    Disk = 2 * (lists:sum([Bytes || #{bytes := Bytes} <- Depths]) + 500 * Count),
    Log = application:get_env(ra, wal_max_size_bytes, 512 bsl 20),
    Memory = 200 * Count + min(Disk, 2 * Log) + Queues * (256 bsl 10),
    stoat_progress:report(
        [{{Kind, Node}, text("~s has ~b MiB of ~s left before an alarm, and the messages of ~ts "
                             "may need ~b MiB",
                             [Node, Free bsr 20, Kind, Vhost, 1 + (Needed bsr 20)])}
         || Node <- stoat_broker:members(), {Kind, Needed} <- [{disk, Disk}, {memory, Memory}],
            Free <- [free(Kind, Node)], Free < Needed]).

require_limit(Name, Subject, {ok, Limit}, Needed, Count) when is_integer(Limit), Needed > 0 ->
    Used = Count(),
    Used + Needed =< Limit orelse
        stop("~s of ~ts is ~b, but ~b are in use and the script needs ~b more; raise the limit",
             [Name, Subject, Limit, Used, Needed]);
require_limit(_, _, _, _, _) -> ok.

free(disk, Node) ->
    difference(disk, Node, stoat_broker:call(Node, rabbit_disk_monitor, get_disk_free, []),
               stoat_broker:call(Node, rabbit_disk_monitor, get_disk_free_limit, []));
free(memory, Node) ->
    difference(memory, Node, stoat_broker:call(Node, vm_memory_monitor, get_memory_limit, []),
               stoat_broker:call(Node, vm_memory_monitor, get_process_memory, [])).

difference(_, _, Left, Right) when is_integer(Left), is_integer(Right) -> Left - Right;
difference(Kind, Node, _, _) ->
    note("~s does not know how much ~s it has left", [Node, Kind]),
    infinity.
