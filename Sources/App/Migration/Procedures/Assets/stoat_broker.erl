-module(stoat_broker).
%% Reads the state of nodes and queues, in each version of RabbitMQ. A queue is {Vhost, Name}.
-export([actor/0, members/0, running/0, version/1, call/4, on_all/3, has/3]).
-export([require_healthy/0, has_majority/0, alarm/0, require_no_alarm/0]).
-export([resource/1, exists/1, lookup/1, name/1, type/1, queues/0]).
-export([outlives_clients/1, is_lasting/1, is_ignored/1]).
-export([policy/1, setting/2, length_limit/1, delivery_limit/1, depth/1, total/1, consumers/1]).
-export([values/2, arguments/2]).
-export([bindings/1, import/1, counters/0, counted_since/3, has_restarted/2]).
-import(stoat_command, [wait/2, stop/2, label/1]).

%% The user that RabbitMQ's log and events name.
actor() -> <<"migration">>.

has(Module, Function, Arity) ->
    code:ensure_loaded(Module),
    erlang:function_exported(Module, Function, Arity).

members() ->
    lists:sort(case has(rabbit_nodes, list_members, 0) of
        true -> rabbit_nodes:list_members();
        false -> rabbit_mnesia:cluster_nodes(all)
    end).

running() ->
    [Node || Node <- members(), lists:member(Node, [node() | nodes()]),
             rpc:call(Node, rabbit, is_running, [], 5000) =:= true].

call(Node, Module, Function, Arguments) ->
    case rpc:call(Node, Module, Function, Arguments, 15000) of
        {badrpc, Reason} -> wait("~s does not answer: ~ts", [Node, stoat_command:explain(Reason)]);
        Result -> Result
    end.

on_all(Module, Function, Arguments) ->
    [{Node, call(Node, Module, Function, Arguments)} || Node <- members()].

%% Such as [3, 13, 7].
version(Node) ->
    {ok, Version} = call(Node, application, get_key, [rabbit, vsn]),
    [list_to_integer(Part) || Part <- lists:sublist(string:lexemes(Version, ".+-~"), 3)].

is_partitioned(Node) ->
    has(rabbit_node_monitor, partitions, 0) andalso
        case rpc:call(Node, rabbit_node_monitor, partitions, [], 5000) of
            [_ | _] -> true;
            _ -> false
        end.

require_healthy() ->
    [wait("~s is not running", [Node]) || Node <- members() -- running()],
    [wait("~s reports a partition", [Node]) || Node <- members(), is_partitioned(Node)].

has_majority() -> 2 * length(running()) > length(members()) andalso not is_partitioned(node()).

alarm() ->
    case [[Node, Kind] || {{resource_limit, Kind, Node}, _} <- rabbit_alarm:get_alarms()] of
        [] -> none;
        [First | _] -> stoat_command:text("~s has a ~s alarm", First)
    end.

require_no_alarm() -> [wait("~ts", [Alarm]) || Alarm <- [alarm()], Alarm =/= none].

resource({Vhost, Name}) -> rabbit_misc:r(Vhost, queue, Name).

exists(Queue) -> element(1, rabbit_amqqueue:lookup(resource(Queue))) =:= ok.

lookup(Queue) ->
    case rabbit_amqqueue:lookup(resource(Queue)) of
        {ok, Found} -> Found;
        _ -> stop("the queue ~ts is missing", [label(Queue)])
    end.

name(Found) ->
    {resource, Vhost, queue, Name} = amqqueue:get_name(Found),
    {Vhost, Name}.

queues() ->
    [Found || Found <- rabbit_amqqueue:list(),
              element(1, name(Found)) =/= stoat_command:option(ignored)].

type(Found) ->
    case amqqueue:get_type(Found) of
        rabbit_classic_queue -> <<"classic">>;
        rabbit_quorum_queue -> <<"quorum">>;
        rabbit_stream_queue -> <<"stream">>;
        Other -> atom_to_binary(Other, utf8)
    end.

outlives_clients(Found) ->
    not amqqueue:is_auto_delete(Found) andalso amqqueue:get_exclusive_owner(Found) =:= none
        andalso not is_ignored(name(Found)).

%% Whether the script looks after it. Non-durable queues, and those that the server or a plugin
%% declares, come and go, so they count only if the procedure lists them.
is_lasting(Found) ->
    {Vhost, Name} = name(Found),
    Declared = "^(amq\\.|mqtt-subscription-|mqtt-will-|stomp-subscription-)",
    outlives_clients(Found) andalso
        (amqqueue:is_durable(Found) andalso re:run(Name, Declared) =:= nomatch
         orelse maps:is_key({<<"queue">>, Vhost, Name}, stoat_record:fetch(expected))).

is_ignored({_, Name} = Queue) ->
    lists:any(fun(Pattern) -> re:run(Name, Pattern) =/= nomatch end,
              stoat_record:fetch(ignored_queues))
        andalso not maps:is_key(Queue, stoat_record:fetch(holding)).

%% The policy merged with the operator policy.
policy(Found) ->
    case rabbit_policy:effective_definition(Found) of
        undefined -> #{};
        Definition -> rabbit_data_coercion:to_map(Definition)
    end.

%% The values of a key in the arguments and in the policy.
values(Key, Found) -> arguments(Key, Found) ++ maps:values(maps:with([Key], policy(Found))).

arguments(Key, Found) ->
    [Value || {<<"x-", Name/binary>>, _, Value} <- amqqueue:get_arguments(Found), Name =:= Key].

%% The lower of the argument and the policy, or infinity.
setting(Key, Found) -> lists:min([infinity | [Value || Value <- values(Key, Found), Value >= 0]]).

%% Which of argument and policy decides the overflow depends on the type and the version, so a queue
%% counts as one that drops unless they agree.
length_limit(Found) ->
    case {setting(<<"max-length">>, Found), setting(<<"max-length-bytes">>, Found)} of
        {infinity, infinity} -> none;
        {Count, Bytes} ->
            Rejects = lists:usort(values(<<"overflow">>, Found)) =:= [<<"reject-publish">>],
            #{count => Count, bytes => Bytes, rejects => Rejects}
    end.

delivery_limit(Found) ->
    HasDefault = version(node()) >= [4],
    case {type(Found), values(<<"delivery-limit">>, Found)} of
        {<<"quorum">>, []} when HasDefault -> 20;
        {<<"quorum">>, _} -> setting(<<"delivery-limit">>, Found);
        _ -> infinity
    end.

%% Asks the queue itself, because its statistics are seconds old. The total includes unacked
%% messages, and dead letters that wait for a confirm.
depth(Queue) -> ask(Queue, fun depth/2).

depth(<<"quorum">>, Found) ->
    Overview = query(Found, overview),
    Sum = fun(Keys) -> lists:sum(maps:values(maps:with(Keys, Overview))) end,
    #{total => maps:get(num_messages, Overview), ready => maps:get(num_ready_messages, Overview),
      dead => Sum([num_discarded, num_discard_checked_out]),
      bytes => maps:get(enqueue_message_bytes, Overview) + Sum([checkout_message_bytes])};
depth(_, Found) ->
    [{_, Total}, {_, Ready}, {_, Bytes}] =
        rabbit_amqqueue:info(Found, [messages, messages_ready, message_bytes]),
    true = is_integer(Total),
    #{total => Total, ready => Ready, dead => 0, bytes => Bytes}.

total(Queue) -> maps:get(total, depth(Queue)).

%% How many consumers the queue has, apart from the script's own.
consumers(Queue) ->
    All = ask(Queue, fun
        (<<"quorum">>, Found) -> maps:values(query(Found, query_consumers));
        (_, Found) -> rabbit_amqqueue:consumers(Found)
    end),
    length([Consumer || Consumer <- All, not stoat_mover:is_own_tag(element(2, Consumer))]).

ask(Queue, Question) ->
    Found = lookup(Queue),
    try Question(type(Found), Found)
    catch _:_ -> wait("~ts does not answer", [label(Queue)])
    end.

%% The first query proves that the leader is current.
query(Found, Function) ->
    {ok, _, Leader} = ra:consistent_query(amqqueue:get_pid(Found), {erlang, is_tuple, []}, 5000),
    {ok, {_, Result}, Leader} = ra:leader_query(Leader, {rabbit_fifo, Function, []}, 5000),
    Result.

%% Without the binding of the default exchange.
bindings(Queue) ->
    [Binding || {binding, {resource, _, _, Exchange}, _, _, _} = Binding
                    <- rabbit_binding:list_for_destination(resource(Queue)), Exchange =/= <<>>].

import(Sections) ->
    case rabbit_definitions:import_raw(iolist_to_binary(rabbit_json:encode(Sections))) of
        ok -> ok;
        Error -> stop("RabbitMQ refused the definitions: ~ts", [stoat_command:explain(Error)])
    end.

%% What the queues of each node have dropped or dead-lettered since it started. RabbitMQ counts that
%% from 3.10 on, by queue type but not by queue.
counters() ->
    maps:from_list([{{Node, Start}, counters(Node)}
                    || {Node, Start} <- on_all(erlang, whereis, [rabbit_sup])]).

counters(Node) ->
    Reasons = [{expired, messages_dead_lettered_expired_total},
               {overflow, messages_dead_lettered_maxlen_total},
               {delivery_limit, messages_dead_lettered_delivery_limit_total},
               {unroutable, messages_unroutable_dropped_total}],
    [{Reason, maps:get(queue_type, Label, none), maps:get(dead_letter_strategy, Label, disabled),
      maps:get(Name, Values)}
     || version(Node) >= [3, 10], has(rabbit_global_counters, overview, 0),
        {Labels, Values} <- maps:to_list(call(Node, rabbit_global_counters, overview, [])),
        Label <- [rabbit_data_coercion:to_map(Labels)],
        {Reason, Name} <- Reasons, maps:is_key(Name, Values)].

%% The growth of the counters for which Select(Reason, Type, Strategy) holds.
counted_since(Before, Now, Select) ->
    Sum = fun(Counters) ->
        lists:sum([Count || {Reason, Type, Strategy, Count} <- Counters,
                            Select(Reason, Type, Strategy)])
    end,
    lists:sum([Sum(Counters) - Sum(maps:get(Start, Before, []))
               || {Start, Counters} <- maps:to_list(Now)]).

has_restarted(Before, Now) -> lists:sort(maps:keys(Before)) =/= lists:sort(maps:keys(Now)).
