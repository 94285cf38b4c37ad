-module(stoat_replicas).
%% Before RabbitMQ 4.0.7, a former leader's replica can stop for good after a partition
%% (rabbitmq/ra#508), and the consumers on its node then get nothing.
-export([replace_stalled/1]).

%% A replica is replaced if it is behind, applies nothing for ten seconds, and all others keep up.
replace_stalled(_) ->
    stoat_broker:require_healthy(),
    add_again(),
    Versions = lists:usort(lists:map(fun stoat_broker:version/1, stoat_broker:members())),
    Behind = [Suspect || [Version] <- [Versions], Version >= [3, 13], Version < [4, 0, 7],
                         Found <- rabbit_amqqueue:list(), stoat_broker:type(Found) =:= <<"quorum">>,
                         Suspect <- behind(Found)],
    [replace(Queue, Node)
     || #{queue := Queue, replica := {_, Node}, newest := Newest, others := Others}
            <- watch(Behind, 40),
        lists:all(fun(Index) -> is_integer(Index) andalso Index >= Newest end,
                  lists:map(fun applied/1, Others))].

behind(Found) ->
    {Name, _} = amqqueue:get_pid(Found),
    Replicas = [{Name, Node} || Node <- maps:get(nodes, amqqueue:get_type_state(Found))],
    Indexes = lists:map(fun applied/1, Replicas),
    Newest = lists:max(Indexes),
    [#{queue => stoat_broker:name(Found), replica => Replica, index => Index, newest => Newest,
       others => Replicas -- [Replica]}
     || length(Replicas) > 2, not lists:member(unknown, Indexes),
        {Replica, Index} <- lists:zip(Replicas, Indexes), Index < Newest].

applied({_, Node} = Replica) ->
    case rpc:call(Node, ra, key_metrics, [Replica], 2000) of
        #{last_applied := Index, state := State}
          when State =/= receive_snapshot, State =/= recover -> Index;
        _ -> unknown
    end.

watch(Suspects, Polls) when Suspects =:= []; Polls =:= 0 -> Suspects;
watch(Suspects, Polls) ->
    timer:sleep(250),
    watch([Suspect || #{replica := Replica, index := Index} = Suspect <- Suspects,
                      applied(Replica) =:= Index], Polls - 1).

%% The record names the replica until it is back, so that an interrupted replacement is finished.
replace({Vhost, Name} = Queue, Node) ->
    stoat_broker:require_healthy(),
    stoat_record:store(#{replica => {Queue, Node}}),
    ok = rabbit_quorum_queue:delete_member(Vhost, Name, Node),
    add_again().

add_again() ->
    case stoat_record:fetch(replica) of
        none -> ok;
        {{Vhost, Name} = Queue, Node} ->
            Label = stoat_command:label(Queue),
            Added = rabbit_quorum_queue:add_member(Vhost, Name, Node, voter, 30000),
            lists:member(Added, [ok, {error, not_found}]) orelse stoat_command:wait(
                "the replica of ~ts on ~s cannot be added again: ~0p", [Label, Node, Added]),
            stoat_record:store(#{replica => none}),
            stoat_command:note("replaced the stalled replica of ~ts on ~s", [Label, Node])
    end.
