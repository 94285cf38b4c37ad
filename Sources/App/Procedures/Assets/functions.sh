# shellcheck shell=bash disable=SC2154 # The driver sets files and state.

# ---- The commands of the steps
#
# Each can be repeated after an interruption. CLUSTER is old or new. A PLACE is "queue" for the
# queue NAME itself, or "backlog" or "incoming" for its holding queue migration.PLACE.NAME.

# tool CLUSTER PROGRAM [ARGUMENT...]: runs one of RabbitMQ's tools.
tool() {
  local prefix=${OLD:-}
  [[ $1 == old ]] || prefix=${NEW:-}
  shift
  # shellcheck disable=SC2086 # The prefix is a command with its arguments.
  $prefix "$@"
}

# run CLUSTER PROGRAM [ARGUMENT...]
run() { tool "$@" </dev/null || die "failed: ${*:2}"; }

# Erlang functions that the commands share. Wait makes a command try again, and Stop ends the script.
# Shield adds policies that keep your own away from all that is named migration.*.
read -r -d '' prelude <<'END' || true
Wait = fun(Format, Values) -> throw({wait, io_lib:format(Format, Values)}) end,
Stop = fun(Format, Values) -> throw({stop, io_lib:format(Format, Values)}) end,
Text = fun(Bytes) -> unicode:characters_to_list(Bytes) end,
At = fun(<<"queue">>, N) -> N; (P, N) -> <<"migration.", P/binary, ".", N/binary>> end,
Find = fun(V, N) -> [Q || {ok, Q} <- [rabbit_amqqueue:lookup({resource, V, queue, N})]] end,
Kind = fun(Q) -> lists:nth(2, string:split(atom_to_binary(amqqueue:get_type(Q), utf8), "_", all)) end,
Members = fun() -> lists:sort(case erlang:function_exported(rabbit_nodes, list_members, 0) of
  true -> rabbit_nodes:list_members(); false -> rabbit_mnesia:cluster_nodes(all) end) end,
Healthy = fun() -> [case {rpc:call(M, rabbit, is_running, [], 2000),
    rpc:call(M, rabbit_node_monitor, partitions, [], 2000)} of
  {true, [_ | _]} -> Wait("~s reports a partition", [M]);
  {true, _} -> ok;
  _ -> Wait("~s is not running", [M]) end || M <- Members()] end,
Count = fun(Q, Item, Query) -> case Kind(Q) of
  <<"quorum">> ->
    {ok, _, Leader} = ra:consistent_query(amqqueue:get_pid(Q), {erlang, is_tuple, []}, 5000),
    {ok, {_, C}, Leader} = ra:leader_query(Leader, {rabbit_fifo, Query, []}, 5000), C;
  _ -> [{Item, C}] = rabbit_amqqueue:info(Q, [Item]), true = is_integer(C), C end end,
Ask = fun(V, N, Item, Query) -> try lists:sum([Count(Q, Item, Query) || Q <- Find(V, N)])
  catch _:_ -> Wait("~ts does not answer", [Text(N)]) end end,
Depth = fun(V, N) -> Ask(V, N, messages, query_messages_total) end,
Consumers = fun(V, N) -> Ask(V, N, consumers, query_consumer_count) end,
Bindings = fun(V, N) -> [B || {binding, {_, _, _, X}, _, _, _} = B <-
  rabbit_binding:list_for_destination({resource, V, queue, N}),
  X =/= <<>>, string:prefix(X, "migration.") =:= nomatch] end,
Import = fun(Sections) -> ok = rabbit_definitions:import_raw(
  iolist_to_binary(rabbit_json:encode(Sections))) end,
Delete = fun(V, N) -> case {Depth(V, N), Consumers(V, N), Bindings(V, N)} of
  {0, 0, []} -> [{ok, 0} = rabbit_amqqueue:delete(Q, false, Kind(Q) =:= <<"classic">>, <<"migration">>)
    || Q <- Find(V, N)];
  {0, _, []} -> Wait("~ts has a consumer", [Text(N)]);
  _ -> Stop("~ts has messages or bindings again; a client or shovel still uses it", [Text(N)]) end end,
Encoded = fun(V) -> iolist_to_binary([io_lib:format("%~2.16.0B", [C]) || <<C>> <= V]) end,
Local = fun(V) -> <<"amqp:///", (Encoded(V))/binary>> end,
Remote = fun(Uris, V) -> [begin [Base | Query] = string:split(U, "?"), iolist_to_binary(
  [string:trim(Base, trailing, "/"), "/", Encoded(V), [["?", Q] || Q <- Query]]) end
  || U <- string:lexemes(Uris, ",")] end,
Entrance = fun(P, N) -> <<"migration.to-", P/binary, ".", N/binary>> end,
Shovel = fun(P, N) -> <<"migration.from-", P/binary, ".", N/binary>> end,
Shield = fun(V) -> [ok = rabbit_policy:Set(V, <<"migration.shield">>, <<"^migration\\.">>,
  [{<<"delivery-limit">>, 1000000000}], 1000000, Scope, <<"migration">>)
  || {Set, Scope, C} <- [{set, <<"all">>, <<"policy">>}, {set_op, <<"queues">>, <<"operator_policy">>}],
  rabbit_runtime_parameters:value(V, C, <<"migration.shield">>) =:= not_found] end,
Unshield = fun(V) -> [rabbit_runtime_parameters:clear_any(V, C, <<"migration.shield">>, <<"migration">>)
  || [] <- [[N || {resource, Of, _, <<"migration.", N/binary>>}
    <- rabbit_amqqueue:list_names() ++ rabbit_exchange:list_names(), Of =:= V]],
  C <- [<<"policy">>, <<"operator_policy">>]] end,
Open = fun(V, P, Ns) ->
  [Stop("~ts is missing", [Text(At(P, N))]) || N <- Ns, Find(V, At(P, N)) =:= []],
  Shield(V),
  Import(#{exchanges => [#{vhost => V, name => Entrance(P, N), type => <<"fanout">>, durable => true,
    auto_delete => false, internal => false, arguments => #{}} || N <- Ns]}),
  [ok = rabbit_binding:add({binding, {resource, V, exchange, Entrance(P, N)}, <<>>,
    {resource, V, queue, At(P, N)}, []}, <<"migration">>) || N <- Ns] end,
Close = fun(V, P, Ns) ->
  [rabbit_exchange:delete({resource, V, exchange, Entrance(P, N)}, false, <<"migration">>) || N <- Ns],
  Unshield(V) end,
Clear = fun(V, P, Ns) -> [rabbit_runtime_parameters:clear(V, <<"shovel">>, Shovel(P, N), <<"migration">>)
  || N <- Ns, rabbit_runtime_parameters:value(V, <<"shovel">>, Shovel(P, N)) =/= not_found] end,
Parameters = fun Each([C, V, N | Rest]) -> [{C, V, N, rabbit_runtime_parameters:value(V, C, N)} | Each(Rest)];
  Each([]) -> [] end,
Loaded = fun(Saved) -> binary_to_term(base64:decode(Saved)) end,
END

# evaluate CLUSTER [ARGUMENT...]: evaluates the Erlang on standard input on a node, with the
# arguments in Args. It repeats while the code waits, and calls $while_waiting in between. Code that
# ends with {value, Term} sets $value.
evaluate() {
  local cluster=$1 code bytes output answer deadline=$((SECONDS + ${MIGRATE_TIMEOUT:-3600}))
  shift
  code=$(cat)
  # As numbers, no name can be mistaken for code, and no password is in a command line.
  bytes=$(printf '%s\n' "$@" | od -An -v -tu1 | tr -s ' \n' ',')
  while true; do
    output=$(
      tool "$cluster" rabbitmqctl eval 2>&1 <<END
$prelude
Args = lists:droplast(binary:split(<<${bytes:1:${#bytes}-2}>>, <<10>>, [global])),
Attempt = fun() -> try $code of
  {value, Term} -> ["ok ", base64:encode(term_to_binary(Term))]; _ -> "ok"
  catch throw:{wait, Reason} -> {wait, Reason}; throw:{stop, Reason} -> ["stop ", Reason];
    _:Error -> io_lib:format("stop ~0p", [Error], [{chars_limit, 300}]) end end,
Until = erlang:monotonic_time(second) + 10,
io:format("~nanswer: ~ts~n", [(fun Again() -> case {Attempt(), erlang:monotonic_time(second) < Until} of
  {{wait, _}, true} -> timer:sleep(200), Again();
  {{wait, Why}, false} -> ["wait ", Why];
  {Answer, _} -> Answer end end)()]).
END
    ) || true
    sed -n 's/^note: /   /p' <<<"$output"
    answer=$(sed -n 's/^answer: //p' <<<"$output")
    case $answer in
    ok*) value=${answer:3} && return ;;
    wait*) ((SECONDS < deadline)) || die "${FUNCNAME[1]} timed out: ${answer:5}" ;;
    stop*) die "${FUNCNAME[1]} failed: ${answer:5}" ;;
    *) die "${FUNCNAME[1]} could not reach the $cluster cluster: $(grep -m1 . <<<"$output" | sed 's/ Please see.*//')" ;;
    esac
    echo "   waiting: ${answer:5}"
    [[ -z ${while_waiting:-} ]] || "$while_waiting"
  done
}

# save NAME: keeps $value, unless an earlier attempt has done so.
save() {
  [[ -e $state/$1.saved ]] && return
  echo "$value" >"$state/$1.new"
  mv "$state/$1.new" "$state/$1.saved"
}

# require_cluster CLUSTER COUNT: it has so many nodes, which all run without a partition or an alarm.
require_cluster() {
  evaluate "$@" <<'END'
[Size] = Args,
length(Members()) =:= binary_to_integer(Size)
  orelse Stop("it has ~b nodes, but the procedure is for ~s", [length(Members()), Size]),
Healthy(),
rabbit_alarm:get_alarms() =:= [] orelse Wait("a node has a memory or disk alarm", [])
END
}

# require_version CLUSTER VERSION [NUMBER]: all nodes run this version, or the one with this number.
require_version() {
  evaluate "$@" <<'END'
[Wanted | Number] = Args,
Healthy(),
[begin
  {ok, Version} = rpc:call(Node, application, get_key, [rabbit, vsn], 5000),
  lists:prefix(string:lexemes(binary_to_list(Wanted), "."), string:lexemes(Version, ".+-"))
    orelse Stop("~s runs ~s instead of ~s", [Node, Version, Wanted])
end || Node <- case Number of [] -> Members(); [N] -> [lists:nth(binary_to_integer(N), Members())] end]
END
}

# require_plugins CLUSTER PLUGIN...
require_plugins() {
  evaluate "$@" <<'END'
[lists:keymember(binary_to_atom(Plugin, utf8), 1, rpc:call(Node, application, which_applications, []))
  orelse Stop("~s does not run ~s", [Node, Plugin]) || Node <- Members(), Plugin <- Args]
END
}

# require_export CLUSTER TYPE VHOST NAME [TYPE VHOST NAME...]: these are its durable queues, with
# the type classic, quorum or stream, and its shovels, with the type shovel.
require_export() {
  evaluate "$1" "${MIGRATE_IGNORE:-}" "${@:2}" <<'END'
Listed = ordsets:from_list((fun Each([T, V, N | Rest]) -> [{T, V, N} | Each(Rest)]; Each([]) -> [] end)(tl(Args))),
Queues = [{Kind(Q), V, N} || Q <- rabbit_amqqueue:list(), {resource, V, _, N} <- [amqqueue:get_name(Q)],
  amqqueue:is_durable(Q), not amqqueue:is_auto_delete(Q), amqqueue:get_exclusive_owner(Q) =:= none,
  re:run(N, "^(amq\\.|mqtt-subscription-|mqtt-will-|stomp-subscription-)") =:= nomatch],
Shovels = [{<<"shovel">>, proplists:get_value(vhost, P), proplists:get_value(name, P)}
  || P <- rabbit_runtime_parameters:list_component(<<"shovel">>)],
Present = ordsets:from_list([Entry || {_, V, _} = Entry <- Queues ++ Shovels, V =/= hd(Args)]),
[Stop("the ~s has the ~s~s ~ts in ~ts, but the ~s has not; export and rehearse again",
  [Has, T, [" queue" || T =/= <<"shovel">>], Text(N), Text(V), Lacks])
  || {Has, These, Lacks, Those} <- [{cluster, Present, export, Listed}, {export, Listed, cluster, Present}],
  {T, V, N} <- ordsets:subtract(These, Those)]
END
}

# require_type CLUSTER TYPE PLACE VHOST NAME...
require_type() {
  evaluate "$@" <<'END'
[Type, Place, V | Names] = Args,
Healthy(),
[case [Kind(Q) || Q <- Find(V, At(Place, N))] of
  [Type] -> Depth(V, At(Place, N));
  [] -> Stop("~ts is missing", [Text(At(Place, N))]);
  [Other] -> Stop("~ts is a ~s queue instead of a ~s queue", [Text(At(Place, N)), Other, Type])
end || N <- Names]
END
}

# require_no_consumers CLUSTER VHOST NAME...
require_no_consumers() {
  evaluate "$@" <<'END'
[V | Names] = Args,
Healthy(),
[Wait("~ts has a consumer", [Text(N)]) || N <- Names, Consumers(V, N) > 0]
END
}

# require_consumers CLUSTER PLACE VHOST NAME...
require_consumers() {
  evaluate "$@" <<'END'
[Place, V | Names] = Args,
Healthy(),
[Wait("the shovel from ~ts is not running", [Text(At(Place, N))])
  || N <- Names, Consumers(V, At(Place, N)) =:= 0]
END
}

# require_no_clients CLUSTER VHOST...: only the shovels of this script are connected.
require_no_clients() {
  evaluate "$@" <<'END'
Healthy(),
[Wait("a client is connected: ~ts", [Text(Name)])
  || [{name, Name}, {vhost, V}, {client_properties, Properties}]
    <- rabbit_networking:connection_info_all([name, vhost, client_properties]),
  lists:member(V, Args),
  [ok || {<<"connection_name">>, _, <<"Shovel migration.", _/binary>>} <- Properties] =:= []],
Amqp = rabbit_networking:connections(),
[Wait("a client of a plugin is connected: ~0p", [element(5, C)])
  || C <- rabbit_connection_tracking:list(), Pid <- [element(6, C)], lists:member(element(4, C), Args),
  not lists:member(Pid, Amqp), rpc:call(node(Pid), erlang, is_process_alive, [Pid], 2000) =:= true]
END
}

# require_unbound CLUSTER PLACE VHOST NAME...
require_unbound() {
  evaluate "$@" <<'END'
[Place, V | Names] = Args,
Healthy(),
[Stop("~ts still has a binding", [Text(At(Place, N))]) || N <- Names, Bindings(V, At(Place, N)) =/= []]
END
}

# await_depth CLUSTER MOST PLACE VHOST NAME...: each has at most so many messages, unacked included.
# The second pass finds a dead letter that was between two queues in the first.
await_depth() {
  evaluate "$@" <<'END'
[Most, Place, V | Names] = Args,
[begin Healthy(), timer:sleep(Pause),
  [Wait("~ts has ~b messages", [Text(At(Place, N)), D])
    || N <- Names, D <- [Depth(V, At(Place, N))], D > binary_to_integer(Most)]
end || Pause <- [0, 300]]
END
}

# import CLUSTER FILE: definitions from a file beside this script, as rabbitmqctl import_definitions
# does it on a node. An import skips a queue that exists.
import() {
  [[ -r $files/$2 ]] || die "cannot read $files/$2"
  evaluate "$1" "$(tr -d '\r\n' <"$files/$2")" <<'END'
Healthy(),
ok = rabbit_definitions:import_raw(hd(Args))
END
}

# require_parameters CLUSTER COMPONENT VHOST NAME [COMPONENT VHOST NAME...]: policies or shovels.
require_parameters() {
  evaluate "$@" <<'END'
Healthy(),
[Stop("the ~s ~ts is missing", [C, Text(N)]) || {C, _, N, not_found} <- Parameters(Args)]
END
}

# require_no_parameters CLUSTER COMPONENT VHOST NAME [COMPONENT VHOST NAME...]
require_no_parameters() {
  evaluate "$@" <<'END'
Healthy(),
[Stop("the ~s ~ts still exists", [C, Text(N)]) || {C, _, N, Value} <- Parameters(Args), Value =/= not_found]
END
}

# relax_redeclaration CLUSTER: clients may declare a quorum queue as they declared the classic one.
relax_redeclaration() {
  evaluate "$@" - <<'END'
Healthy(),
[ok = rpc:call(Node, application, set_env, [rabbit, quorum_relaxed_checks_on_redeclaration, true])
  || Node <- Members()]
END
}

# create_holding_queues CLUSTER VHOST NAME...: a message with its own TTL may expire in them, so they
# dead-letter as their queue does. A target that is named and moves too gets it by its holding queue.
create_holding_queues() {
  evaluate "$@" <<'END'
[V | Names] = Args,
Healthy(),
Shield(V),
Setting = fun(N, Key) -> [Value || Q <- Find(V, N), Value <- [rabbit_queue_type_util:args_policy_lookup(
  Key, fun(_, Argument) -> Argument end, Q)], is_binary(Value)] end,
Routes = [{N, X, Setting(N, <<"dead-letter-routing-key">>)} || N <- Names,
  X <- Setting(N, <<"dead-letter-exchange">>),
  X =:= <<>> orelse rabbit_binding:list_for_source({resource, V, exchange, X}) =/= []],
Named = lists:usort([K || {_, <<>>, [K]} <- Routes, lists:member(K, Names)]),
Letters = fun(N) -> [[{'x-dead-letter-strategy', <<"at-least-once">>}, {'x-overflow', <<"reject-publish">>},
  {'x-dead-letter-exchange', hd([Entrance(<<"incoming">>, K) || X =:= <<>>, K <- Keys, lists:member(K, Named)] ++ [X])}
  | [{'x-dead-letter-routing-key', K} || K <- Keys]] || {Of, X, Keys} <- Routes, Of =:= N] end,
Import(#{queues => [#{vhost => V, name => At(Place, N), durable => true, auto_delete => false,
  arguments => maps:from_list([{'x-queue-type', <<"quorum">>}, {'x-queue-leader-locator', <<"balanced">>}
    | lists:append(Letters(N))])} || N <- Names, Place <- [<<"backlog">>, <<"incoming">>]]}),
Open(V, <<"incoming">>, Named)
END
}

# delete_holding_queues CLUSTER VHOST NAME...: only if they are empty and unused.
delete_holding_queues() {
  evaluate "$@" <<'END'
[V | Names] = Args,
Healthy(),
[Delete(V, At(Place, N)) || Place <- [<<"backlog">>, <<"incoming">>], N <- Names],
[Close(V, Place, Names) || Place <- [<<"backlog">>, <<"incoming">>]]
END
}

# require_tidy CLUSTER VHOST NAME...: no holding queue or shovel of these queues is left.
require_tidy() {
  evaluate "$@" <<'END'
[V | Names] = Args,
Healthy(),
[Stop("a holding queue or shovel of ~ts is left", [Text(N)])
  || N <- Names, Place <- [<<"queue">>, <<"backlog">>, <<"incoming">>, <<"old">>],
  (Place =/= <<"queue">> andalso Find(V, At(Place, N)) =/= [])
    orelse rabbit_runtime_parameters:value(V, <<"shovel">>, Shovel(Place, N)) =/= not_found]
END
}

# move_bindings CLUSTER FROM TO VHOST NAME...: each is added before it is removed, so a message that
# is routed in between arrives twice instead of never.
move_bindings() {
  evaluate "$@" <<'END'
[From, To, V | Names] = Args,
Healthy(),
[begin
  ok = rabbit_binding:add(setelement(4, B, {resource, V, queue, At(To, N)}), <<"migration">>),
  ok = rabbit_binding:remove(B, <<"migration">>)
end || N <- Names, B <- Bindings(V, At(From, N))]
END
}

# start_shovels CLUSTER FROM TO VHOST NAME...: FROM or TO may also be "old", for the queue in the
# old cluster. A shovel acks a message only after its destination has confirmed it. It publishes to
# a fanout exchange in front of the queue, because publishing by name would replace the routing key.
# Shovels in the opposite direction, which an interrupted step may have left, are stopped.
start_shovels() {
  local uris=none
  [[ $2 != old && $3 != old ]] || uris=${OLD_URI:?set it to reach the old cluster}
  [[ $3 != old ]] || evaluate old "${@:4}" <<<'Healthy(), Open(hd(Args), <<"queue">>, tl(Args))'
  evaluate "$1" "$uris" "${@:2}" <<'END'
[Uris, From, To, V | Names] = Args,
Uri = fun(<<"old">>) -> Remote(Uris, V); (_) -> Local(V) end,
Own = fun(<<"old">>) -> <<"queue">>; (Place) -> Place end,
Healthy(),
[Clear(V, Opposite, Names) || Opposite <- case From of
  <<"queue">> -> [<<"backlog">>, <<"incoming">>, <<"old">>]; _ -> [<<"queue">>] end],
To =:= <<"old">> orelse Open(V, To, Names),
[ok = rabbit_runtime_parameters:set(V, <<"shovel">>, Shovel(From, N), [
  {<<"src-uri">>, Uri(From)}, {<<"src-queue">>, At(Own(From), N)},
  {<<"dest-uri">>, Uri(To)}, {<<"dest-exchange">>, Entrance(Own(To), N)},
  {<<"ack-mode">>, <<"on-confirm">>}, {<<"reconnect-delay">>, 1}], none)
  || N <- Names, From =:= <<"old">> orelse Find(V, At(From, N)) =/= [],
  rabbit_runtime_parameters:value(V, <<"shovel">>, Shovel(From, N)) =:= not_found]
END
}

# stop_shovels CLUSTER FROM TO VHOST NAME...
stop_shovels() {
  evaluate "$@" <<'END'
[From, To, V | Names] = Args,
Healthy(),
Clear(V, From, Names),
Close(V, To, Names)
END
  [[ $3 != old ]] || evaluate old "${@:4}" <<<'Healthy(), Close(hd(Args), <<"queue">>, tl(Args))'
}

# move_messages CLUSTER FROM TO VHOST NAME...: shovels until the sources are empty. A partition can
# undo the creation of a shovel, so missing ones are created again. It can also stall the replica
# that serves a shovel.
move_messages() {
  local move=("$@")
  # shellcheck disable=SC2317 # evaluate calls it.
  repair() {
    local while_waiting=''
    replace_stalled_replicas "${move[0]}"
    start_shovels "${move[@]}"
  }
  start_shovels "$@"
  while_waiting=repair await_depth "$1" 0 "$2" "${@:4}"
  stop_shovels "$@"
}

# replace_stalled_replicas CLUSTER: before RabbitMQ 4.0.7, a former leader's replica can stop for
# good after a partition (rabbitmq/ra#508), and the consumers on its node then get nothing. A replica
# is replaced if it is behind, applies nothing for ten seconds, and all others have kept up. A global
# parameter names it until it is back, so that an interrupted replacement is finished.
replace_stalled_replicas() {
  evaluate "$@" - <<'END'
Healthy(),
Finish = fun() -> [begin
  Added = rabbit_quorum_queue:add_member(V, N, binary_to_atom(Node, utf8), voter, 30000),
  lists:member(Added, [ok, {error, not_found}])
    orelse Wait("the replica of ~ts on ~s cannot be added again: ~0p", [Text(N), Node, Added]),
  rabbit_runtime_parameters:clear_global('migration.replica', <<"migration">>),
  io:format("~nnote: replaced the stalled replica of ~ts in ~ts on ~s~n", [Text(N), Text(V), Node])
end || [V, N, Node] <- [rabbit_runtime_parameters:value_global('migration.replica')]] end,
Finish(),
Versions = lists:usort([[list_to_integer(Part) || Part <- lists:sublist(string:lexemes(Version, ".+-"), 3)]
  || Node <- Members(), {ok, Version} <- [rpc:call(Node, application, get_key, [rabbit, vsn], 5000)]]),
Applied = fun({_, Node} = Replica) -> case rpc:call(Node, ra, key_metrics, [Replica], 2000) of
  #{last_applied := Index, state := State} when State =/= receive_snapshot, State =/= recover -> Index;
  _ -> unknown end end,
Behind = [{Q, Replica, Index, Newest, Replicas -- [Replica]} || [Only] <- [Versions], Only < [4, 0, 7],
  Q <- rabbit_amqqueue:list(), Kind(Q) =:= <<"quorum">>, {Name, _} <- [amqqueue:get_pid(Q)],
  Replicas <- [[{Name, Node} || Node <- maps:get(nodes, amqqueue:get_type_state(Q))]], length(Replicas) > 2,
  Indexes <- [lists:map(Applied, Replicas)], not lists:member(unknown, Indexes),
  Newest <- [lists:max(Indexes)], {Replica, Index} <- lists:zip(Replicas, Indexes), Index < Newest],
Watch = fun Again(Suspects, Polls) when Suspects =:= []; Polls =:= 0 -> Suspects;
  Again(Suspects, Polls) -> timer:sleep(250),
    Again([S || {_, Replica, Index, _, _} = S <- Suspects, Applied(Replica) =:= Index], Polls - 1) end,
[begin
  {resource, V, _, N} = amqqueue:get_name(Q),
  Healthy(),
  ok = rabbit_runtime_parameters:set_global('migration.replica', [V, N, atom_to_binary(Node, utf8)], <<"migration">>),
  ok = rabbit_quorum_queue:delete_member(V, N, Node),
  Finish()
end || {Q, {_, Node}, _, Newest, Others} <- Watch(Behind, 40),
  lists:all(fun(Index) -> is_integer(Index) andalso Index >= Newest end, lists:map(Applied, Others))]
END
}

# delete_queues CLUSTER TYPE VHOST NAME...: those of this type, if they are empty and unused.
delete_queues() {
  evaluate "$@" <<'END'
[Type, V | Names] = Args,
Healthy(),
[Delete(V, N) || N <- Names, Q <- Find(V, N), Kind(Q) =:= Type]
END
}

# save_parameters CLUSTER SET COMPONENT VHOST NAME [COMPONENT VHOST NAME...]: saves your shovels,
# federation upstreams or policies as they are now, under the name SET.
save_parameters() {
  [[ -e $state/$2.saved ]] && return
  evaluate "$1" "${@:3}" <<'END'
[Stop("there is no ~s ~ts in ~ts; export and rehearse again", [C, Text(N), Text(V)])
  || {C, V, N, not_found} <- Parameters(Args)],
{value, Parameters(Args)}
END
  save "$2"
}

# clear_parameters CLUSTER COMPONENT VHOST NAME [COMPONENT VHOST NAME...]
clear_parameters() {
  evaluate "$@" <<'END'
Healthy(),
[rabbit_runtime_parameters:clear_any(V, C, N, <<"migration">>) || {C, V, N, _} <- Parameters(Args)]
END
}

# restore_parameters CLUSTER SET [VHOST NAME KEY LOCAL_VHOST...]: sets what save_parameters saved.
# Where the URI under KEY names a host, it is replaced by one for LOCAL_VHOST in this cluster.
restore_parameters() {
  [[ -e $state/$2.saved ]] || return 0
  evaluate "$1" "$(<"$state/$2.saved")" "${@:3}" <<'END'
[Saved | Rest] = Args,
Own = (fun Each([V, N, K, L | More]) -> [{{V, N, K}, Local(L)} | Each(More)]; Each([]) -> [] end)(Rest),
Adapt = fun(V, N, {K, Uri}) -> case proplists:get_value({V, N, K}, Own) of
    undefined -> {K, Uri};
    Here -> case re:run(Uri, "://([^/]*@)?[^/@?][^/@]*($|[/?])") of nomatch -> {K, Uri}; _ -> {K, Here} end end;
  (_, _, Other) -> Other end,
Healthy(),
[ok = rabbit_runtime_parameters:set_any(V, C, N,
  [Adapt(V, N, Entry) || Entry <- if is_map(Value) -> maps:to_list(Value); true -> Value end], none)
  || {C, V, N, Value} <- Loaded(Saved)]
END
}

# copy_users: users and permissions go from the old cluster to the new one, and into no file.
copy_users() {
  evaluate old - <<'END'
{value, maps:with([users, permissions, topic_permissions], rabbit_definitions:all_definitions())}
END
  evaluate new "$value" <<'END'
Fits = fun(Entry) -> lists:all(fun rabbit_vhost:exists/1,
  maps:values(maps:with([vhost, <<"vhost">>], Entry))) end,
Import(maps:map(fun(_, Entries) -> lists:filter(Fits, Entries) end, Loaded(hd(Args))))
END
}

# require_two_clusters: OLD and NEW reach different clusters.
require_two_clusters() {
  evaluate old - <<<'{value, rabbit_nodes:persistent_cluster_id()}'
  evaluate new "$value" <<'END'
Loaded(hd(Args)) =/= rabbit_nodes:persistent_cluster_id()
  orelse Stop("OLD and NEW reach the same cluster", [])
END
}

# require_same_bindings VHOST...: the new cluster has each binding that leads to an exchange or a
# durable queue in the old one.
require_same_bindings() {
  local list='[{V, X, K, Type, D, lists:sort([{A, B} || {A, _, B} <- Arguments])} || V <- Vhosts,
    {binding, {_, _, _, X}, K, {_, _, Type, D}, Arguments} <- rabbit_binding:list(V), X =/= <<>>,
    re:run(D, "^(amq\\.gen|mqtt-|stomp-subscription-|federation: )") =:= nomatch,
    string:prefix(X, "migration.") =:= nomatch,
    [Q || Type =:= queue, Q <- Find(V, D), not amqqueue:is_durable(Q) orelse amqqueue:is_auto_delete(Q)
      orelse amqqueue:get_exclusive_owner(Q) =/= none] =:= []]'
  evaluate old "$@" <<<"Vhosts = Args, {value, $list}"
  evaluate new "$value" "$@" <<END
[Saved | Vhosts] = Args,
[Stop("the new cluster lacks the binding from ~ts to ~ts in ~ts; export and rehearse again",
  [Text(Source), Text(Target), Text(Vhost)]) || {Vhost, Source, _, _, Target, _} <- Loaded(Saved) -- $list]
END
}

# require_feature_flags CLUSTER: every stable feature flag is enabled.
require_feature_flags() {
  evaluate "$@" - <<'END'
Healthy(),
[Wait("the feature flag ~s is not enabled", [Flag]) || {Flag, #{stability := stable}}
  <- maps:to_list(rabbit_feature_flags:list(disabled))]
END
}

# require_replicas CLUSTER: every member of every quorum queue runs.
require_replicas() {
  evaluate "$@" - <<'END'
Healthy(),
[Wait("a member of ~ts is down", [Text(element(4, amqqueue:get_name(Q)))])
  || Q <- rabbit_amqqueue:list(), Kind(Q) =:= <<"quorum">>,
  [{members, All}, {online, Online}] <- [rabbit_amqqueue:info(Q, [members, online])],
  not is_list(Online) orelse All -- Online =/= []]
END
}

# find_node NUMBER: sets $node to the name of that node of the old cluster, in alphabetical order.
find_node() {
  if [[ ! -e $state/nodes.saved ]]; then
    value=$(tool old rabbitmqctl eval <<END | sed -n 's/^node: //p'
$prelude
[io:format("~nnode: ~s~n", [Member]) || Member <- Members()], ok.
END
    ) || die "cannot list the nodes"
    save nodes
  fi
  node=$(sed -n "$1p" "$state/nodes.saved")
  [[ -n $node ]] || die "there is no node $1"
}

# require_drained NODE
require_drained() {
  evaluate old "$1" <<'END'
rabbit_maintenance:is_being_drained_consistent_read(binary_to_atom(hd(Args), utf8))
  orelse Stop("~s is not in maintenance mode", Args)
END
}
