-module(stoat_blue_green).
%% The commands for two clusters. They come in pairs: one returns a term from the first cluster, and
%% the other takes it as its first argument on the second. The movers run in the new cluster.
-export([check_rights/1, summarize/1, check_new/1, require_unused/1, describe/1]).
-export([import/1, recreate/1]).
-export([view/1, carry/1, await_carried/1, finish/1, list_filled/1, prepare_return/1, return/1]).
-export([await_empty/1, retire/1, await_no_clients/1, require_nothing_left/1, unwatch/1]).
-import(stoat_command, [wait/2, stop/2, note/2, text/2, label/1, decode/1]).
-import(stoat_record, [fetch/1]).

%% On the old cluster: the user of OLD_URI must read the queues, and write for the way back.
check_rights(Words) ->
    [check_rights(Parameters, Vhost, stoat_holding:existing(Batch))
     || [Vhost | _] = Batch <- stoat_command:batches(Words),
        Parameters <- stoat_connections:parse(stoat_command:option(uris), Vhost)].

check_rights(Parameters, Vhost, Queues) ->
    [amqp_params_network, Name, Password | _] = tuple_to_list(Parameters),
    Needs = [{write, rabbit_misc:r(Vhost, exchange, <<"amq.default">>)} |
             [{read, stoat_broker:resource(stoat_holding:at(Place, Queue))}
              || Queue <- Queues, Place <- [queue, backlog, incoming]]],
    UsesCertificate = re:run(stoat_command:option(uris), "auth_mechanism=external", [caseless]),
    case rabbit_access_control:check_user_pass_login(Name, Password) of
        _ when UsesCertificate =/= nomatch ->
            note("the rights of the certificate in OLD_URI are not checked", []);
        {ok, User} ->
            [stop("the user of OLD_URI needs the ~s permission on the ~ts",
                  [Right, rabbit_misc:rs(Resource)])
             || {Right, Resource} <- Needs,
                (catch rabbit_access_control:check_resource_access(User, Resource, Right, #{}))
                    =/= ok];
        _ -> stop("the old cluster refuses the user or the password of OLD_URI", [])
    end.

summarize(Words) ->
    {term, #{starts => maps:keys(stoat_broker:counters()),
             names => [Name || {_, Name} <- stoat_broker:on_all(rabbit_nodes, cluster_name, [])],
             max_size => application:get_env(rabbit, max_message_size, infinity),
             backlog => [{Vhost, [{Queue, stoat_broker:depth(Queue)}
                                  || Queue <- stoat_holding:existing(Batch)]}
                         || [Vhost | _] = Batch <- stoat_command:batches(Words)]}}.

check_new([Summary]) ->
    #{starts := Starts, names := Names, max_size := OldSize, backlog := Backlog} = decode(Summary),
    Starts =/= maps:keys(stoat_broker:counters())
        orelse stop("OLD and NEW reach the same cluster", []),
    Depths = [Depth || {_, Queues} <- Backlog, {_, Depth} <- Queues],
    [begin
         require_old_cluster(Vhost, Names),
         Missing = [Queue || {Queue, _} <- Queues, not stoat_broker:exists(Queue)],
         stoat_preflight:require_room(Vhost, #{queues => length(Missing), connections => 0}, Depths)
     end || {Vhost, Queues} <- Backlog],
    [note("max_message_size is ~b in the new cluster and ~p in the old one. Larger messages are "
          "moved, but clients cannot publish them", [Size, OldSize])
     || Size <- [application:get_env(rabbit, max_message_size, infinity)], Size < OldSize].

%% A wrong address would take the messages of another installation.
require_old_cluster(Vhost, Names) ->
    [begin
         Connection = stoat_connections:connect(remote, Vhost, Uri),
         [{_, Properties}] = amqp_connection:info(Connection, [server_properties]),
         amqp_connection:close(Connection),
         [stop("OLD_URI reaches the cluster ~ts, but OLD reaches ~ts", [Other, hd(Names)])
          || {<<"cluster_name">>, _, Other} <- Properties, not lists:member(Other, Names)]
     end || Uri <- binary:split(stoat_command:option(uris), <<",">>, [global])].

%% It may belong to another application, or be left from an earlier export.
require_unused([Json]) ->
    lists:member(stoat_command:option(position),
                 [<<>>, <<"begun check">>, <<"done check">>, <<"begun build">>, <<"done build">>])
        andalso stoat_progress:report(
            [{{foreign, Key},
              text("the new cluster already has its own ~s ~ts. Remove it if an earlier attempt "
                   "left it. In a shared virtual host, policies may drop the wrong queue's "
                   "messages, and --back waits for all clients",
                   [string:replace(Kind, "_", " "), label({Vhost, Name})])}
             || {Kind, Vhost, Name} = Key <- stoat_definitions:foreign(rabbit_json:decode(Json))]).

%% Users go from the old cluster to the new one, and into no file.
describe(_) ->
    {term, {maps:with([users, permissions, topic_permissions],
                      rabbit_definitions:all_definitions()),
            maps:with([expected, converted, hidden, ignored_queues], stoat_record:read())}}.

import([Description, Json]) ->
    stoat_broker:require_healthy(),
    {Access, Record} = decode(Description),
    File = rabbit_json:decode(Json),
    stoat_broker:import(File#{<<"bindings">> := stoat_routes:importable(File)}),
    HasVhost = fun(Entry) ->
        lists:all(fun rabbit_vhost:exists/1, maps:values(maps:with([vhost, <<"vhost">>], Entry)))
    end,
    stoat_broker:import(maps:map(fun(_, Entries) -> lists:filter(HasVhost, Entries) end, Access)),
    stoat_definitions:expect_import(File, Record),
    stoat_watch:watch([{Vhost, Name}
                       || {<<"queue">>, Vhost, Name} <- maps:keys(fetch(expected))]).

unwatch(_) -> stoat_watch:unwatch(maps:keys(fetch(watched))).

%% Where the old cluster has the messages of a queue, oldest first.
places({Vhost, Name} = Queue) ->
    [Holding || Place <- [backlog, incoming], Holding <- [stoat_holding:name(Place, Name)],
                maps:is_key({Vhost, Holding}, fetch(holding)),
                stoat_broker:exists({Vhost, Holding})]
        ++ [Name || stoat_broker:exists(Queue)].

all_places(Arguments) -> [{Queue, places(Queue)} || Queue <- stoat_command:queues(Arguments)].

%% On the old cluster. A queue that has a guard is read through its holding queues.
view(Arguments) ->
    stoat_broker:require_healthy(),
    stoat_record:store(#{is_carried => true}),
    stoat_keeper:sync(),
    Places = all_places(Arguments),
    View = stoat_transfers:view([{Vhost, Name} || {{Vhost, _}, All} <- Places, Name <- All]),
    {term, View#{shared => maps:with([consumed, overflowing, delay_queues], stoat_record:read()),
                 sources => [{Queue, All -- [Name || maps:is_key(Queue, fetch(transfers))]}
                             || {{_, Name} = Queue, [_ | _] = All} <- Places]}}.

queues(#{sources := Sources}) -> [Queue || {Queue, _} <- Sources].

carry([Encoded]) ->
    stoat_broker:require_healthy(),
    #{sources := Sources, shared := Shared} = View = decode(Encoded),
    stoat_record:store(Shared),
    stoat_transfers:start([{Queue, #{from => {remote, Names}, to => {local, Name}}}
                           || {{_, Name} = Queue, Names} <- Sources], View),
    stoat_command:once(watched, fun() -> stoat_watch:watch(queues(View)) end).

await_carried([Encoded, Slack]) ->
    View = decode(Encoded),
    carry([Encoded]),
    [wait("~ts", [Alarm]) || #{alarm := Alarm} <- [View], Alarm =/= none],
    stoat_transfers:await_caught_up(queues(View), {binary_to_integer(Slack), View}).

finish([Encoded]) ->
    View = decode(Encoded),
    stoat_transfers:finish(queues(View), View).

await_empty(Arguments) ->
    stoat_broker:require_healthy(),
    stoat_transfers:await_empty(all_places(Arguments)).

%% No consumer returns to the old cluster, so its queues get their bindings back at once.
retire(Arguments) ->
    stoat_record:remove(diverted, stoat_command:queues(Arguments)),
    stoat_record:add(retired, [{Queue, true} || Queue <- stoat_command:queues(Arguments)]),
    stoat_holding:delete(Arguments).

%% A queue of the old cluster may have expired since its clients left.
recreate(Arguments) ->
    stoat_broker:require_healthy(),
    Queues = stoat_command:queues(Arguments),
    stoat_watch:watch(Queues),
    stoat_broker:import(#{queues => [
        #{vhost => Vhost, name => Name, durable => maps:get(<<"durable">>, Fact, true),
          auto_delete => false, arguments => maps:remove(<<"durable">>, Fact)}
        || {Vhost, Name} <- Queues, not stoat_broker:exists({Vhost, Name}),
           Fact <- [maps:get({<<"queue">>, Vhost, Name}, fetch(expected))]]}).

%% On the new cluster: the queues that have messages or a transfer, with one argument per line.
list_filled(Arguments) ->
    Queues = stoat_holding:existing(Arguments),
    Filled = [[Vhost, "\n", Name, "\n"]
              || {Vhost, Name} = Queue <- Queues,
                 #{total := Total, dead := Dead} <- [stoat_broker:depth(Queue)],
                 Total > Dead orelse maps:is_key(Queue, fetch(transfers))],
    Filled =:= [] andalso await_empty(Arguments),
    {text, iolist_to_binary(lists:join("\n", Filled))}.

%% Messages return through holding queues, which refuse neither a user ID nor a long backlog.
prepare_return(Arguments) ->
    stoat_broker:require_healthy(),
    stoat_broker:require_no_alarm(),
    stoat_holding:create_for(stoat_command:queues(Arguments)),
    view(Arguments).

return([Encoded]) ->
    stoat_broker:require_healthy(),
    View = decode(Encoded),
    stoat_transfers:start(
        [{Queue, #{from => {local, [Name]}, to => {remote, stoat_holding:name(backlog, Name)}}}
         || {_, Name} = Queue <- queues(View)], View),
    stoat_transfers:await_empty([{Queue, [Name]} || {_, Name} = Queue <- queues(View)]),
    stoat_transfers:halt_movers(queues(View)).

await_no_clients(Vhosts) ->
    stoat_broker:require_healthy(),
    Amqp = rabbit_networking:connections(),
    [wait("a client is connected: ~ts", [Name])
     || [{name, Name}, {vhost, Vhost}, {client_properties, Properties}]
            <- rabbit_networking:connection_info_all([name, vhost, client_properties]),
        lists:member(Vhost, Vhosts), not stoat_connections:is_own(Properties)],
    Known = Amqp ++ stoat_keeper:connections(),
    [wait("a client of a plugin is connected: ~0p", [Name])
     || Tracked <- rabbit_connection_tracking:list(),
        [tracked_connection, _, _, Vhost, Name, Pid | _] <- [tuple_to_list(Tracked)],
        lists:member(Vhost, Vhosts), not lists:member(Pid, Known),
        rpc:call(node(Pid), erlang, is_process_alive, [Pid], 2000) =:= true].

%% Looks at every queue that the script does not move, in the named virtual hosts or in all.
require_nothing_left([Cluster | Vhosts]) ->
    stoat_broker:require_healthy(),
    Hosts = case Vhosts of [] -> rabbit_vhost:list_names(); _ -> Vhosts end,
    Others = [Queue || Found <- stoat_broker:queues(),
                       {Vhost, Name} = Queue <- [stoat_broker:name(Found)],
                       lists:member(Vhost, Hosts),
                       stoat_broker:type(Found) =:= <<"stream">> orelse
                           string:prefix(Name, "federation: ") =/= nomatch orelse
                           not (maps:is_key({<<"queue">>, Vhost, Name}, fetch(expected))
                                orelse maps:is_key(Queue, fetch(holding)))],
    {Ignored, Left} = lists:partition(
        fun({Queue, _}) -> stoat_broker:is_ignored(Queue) end,
        [{Queue, Total} || Queue <- Others, Total <- [stoat_broker:total(Queue)],
                           Total > 0 orelse Cluster =:= <<"old">> andalso is_missed(Queue)]),
    [note("not moved: ~ts is ignored, and has ~b messages", [label(Queue), Total])
     || {Queue, Total} <- Ignored],
    stoat_progress:report(
        [{{left, Queue}, text("~ts is not migrated; it and its ~b messages stay in the ~s cluster",
                              [label(Queue), Total, Cluster])} || {Queue, Total} <- Left]
        ++ [{{left, Queue}, text("no step has carried ~ts, so any message that it has stays in the "
                                 "old cluster", [label(Queue)])}
            || Cluster =:= <<"old">>, Queue <- uncarried()]
        ++ [{{retained, Vhost}, text("the retained MQTT messages of ~ts stay in the ~s cluster",
                                     [Vhost, Cluster])} || Vhost <- Hosts, has_retained(Vhost)]).

%% Even an empty one takes its bindings with it, such as the subscriptions of an MQTT session.
is_missed({Vhost, Name} = Queue) ->
    stoat_broker:outlives_clients(stoat_broker:lookup(Queue))
        andalso re:run(Name, "^(amq\\.|federation: )") =:= nomatch
        andalso not maps:is_key({<<"queue">>, Vhost, Name}, fetch(expected)).

%% Each node keeps them in a table on disk or in memory.
has_retained(Vhost) ->
    stoat_broker:has(rabbit_mqtt_util, vhost_name_to_table_name, 1) andalso
        [] =/= [Size || Store <- [dets, ets],
                        {_, Size} <- stoat_broker:on_all(
                            Store, info, [rabbit_mqtt_util:vhost_name_to_table_name(Vhost), size]),
                        is_integer(Size), Size > 0].

%% The queues of the export that an edited script leaves out. An empty one counts too, because a
%% rehearsal empties retry queues sooner than the real cluster does.
uncarried() ->
    [Queue || Found <- stoat_broker:queues(), stoat_broker:is_lasting(Found),
              stoat_broker:type(Found) =/= <<"stream">>,
              {Vhost, Name} = Queue <- [stoat_broker:name(Found)],
              string:prefix(Name, "federation: ") =:= nomatch,
              maps:is_key({<<"queue">>, Vhost, Name}, fetch(expected)),
              not maps:is_key(Queue, fetch(retired)), not maps:is_key(Queue, fetch(holding))].
