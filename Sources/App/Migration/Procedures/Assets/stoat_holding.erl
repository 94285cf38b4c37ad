-module(stoat_holding).
%% The holding queues of a queue: `backlog` gets its messages, and `incoming` its bindings. Commands
%% take batches of queues.
-export([name/2, at/2, existing/1, held/1, create/1, create_for/1, guard/1, await_pause/1]).
-export([divert/1, move_bindings/3, empty/1, move_out/1, refill/1, rebind/1]).
-export([delete/1, delete_queue/1]).
-import(stoat_command, [wait/2, stop/2, label/1, queues/1]).
-import(stoat_record, [fetch/1]).

name(queue, Name) -> Name;
name(Place, Name) -> <<"migration.", (atom_to_binary(Place, utf8))/binary, ".", Name/binary>>.

at(Place, {Vhost, Name}) -> {Vhost, name(Place, Name)}.

both(Queues) -> [at(Place, Queue) || Queue <- Queues, Place <- [backlog, incoming]].

%% The operator may have accepted that a queue is gone.
existing(Arguments) ->
    stoat_broker:require_healthy(),
    lists:filter(fun stoat_broker:exists/1, queues(Arguments)).

%% Those that have holding queues.
held(Arguments) ->
    stoat_broker:require_healthy(),
    [Queue || Queue <- queues(Arguments), maps:is_key(at(backlog, Queue), fetch(holding))].

create(Arguments) -> create_for(existing(Arguments)).

%% Objects are recorded before they are created, and nothing else is ever deleted.
create_for([]) -> ok;
create_for(Queues) ->
    New = [Queue || Queue <- both(Queues), not maps:is_key(Queue, fetch(holding))],
    [stop("~ts exists, but this script did not create it", [label(Queue)])
     || Queue <- New, stoat_broker:exists(Queue)],
    [shield(Vhost, proplists:get_all_values(Vhost, New)) || Vhost <- proplists:get_keys(New)],
    stoat_record:add(holding, [{Queue, 0} || Queue <- New]),
    stoat_broker:import(#{queues => [
        #{vhost => Vhost, name => name(Place, Name), durable => true, auto_delete => false,
          arguments => arguments(Place, Name, stoat_broker:version(node()))}
        || {Vhost, Name} <- Queues, Place <- [backlog, incoming]]}),
    lists:foreach(fun stoat_broker:depth/1, both(Queues)).

%% Before 3.10, no message expires in a quorum queue.
arguments(_, _, Version) when Version < [3, 10] -> #{'x-queue-type' => quorum};
arguments(backlog, _, _) -> #{'x-queue-type' => quorum, 'x-queue-leader-locator' => balanced};
arguments(incoming, Name, Version) ->
    (arguments(backlog, Name, Version))#{
        'x-dead-letter-exchange' => <<>>, 'x-dead-letter-routing-key' => name(backlog, Name),
        'x-dead-letter-strategy' => 'at-least-once', 'x-overflow' => 'reject-publish'}.

%% Adds policies that outrank all others for exactly these names. PCRE limits a pattern's size.
shield(_, []) -> ok;
shield(Vhost, Names) ->
    {Some, Rest} = lists:split(min(100, length(Names)), Names),
    Escaped = [re:replace(Name, "[][\\\\^$.|?*+(){}]", "\\\\&", [global]) || Name <- Some],
    Pattern = iolist_to_binary(["^(", lists:join("|", Escaped), ")$"]),
    Policy = stoat_command:text("migration.shield.~.36b", [erlang:phash2({fetch(token), Some})]),
    Priority = 1 + lists:max([1000000 | [proplists:get_value(priority, Other)
        || Other <- rabbit_policy:list(Vhost) ++ rabbit_policy:list_op(Vhost)]]),
    Definition = maps:to_list(stoat_definitions:holding_policy()),
    Actor = stoat_broker:actor(),
    stoat_record:add(shields, [{{Vhost, Policy}, Some}]),
    ok = rabbit_policy:set(Vhost, Policy, Pattern, Definition, Priority, <<"queues">>, Actor),
    ok = rabbit_policy:set_op(Vhost, Policy, Pattern, Definition, Priority, <<"queues">>, Actor),
    shield(Vhost, Rest).

unshield() ->
    IsHeld = fun(Vhost) -> fun(Name) -> maps:is_key({Vhost, Name}, fetch(holding)) end end,
    Unused = [Key || {{Vhost, _} = Key, Names} <- maps:to_list(fetch(shields)),
                     not lists:any(IsHeld(Vhost), Names)],
    [rabbit_runtime_parameters:clear_any(Vhost, Component, Name, stoat_broker:actor())
     || {Vhost, Name} <- Unused, Component <- [<<"policy">>, <<"operator_policy">>]],
    stoat_record:remove(shields, Unused).

outward({_, Name}) -> #{from => {local, [Name]}, to => {local, name(backlog, Name)}}.

inward({_, Name}) ->
    #{from => {local, [name(backlog, Name), name(incoming, Name)]}, to => {local, Name}}.

%% Comes before the consumers pause. What a full queue drops until its guard runs is not the
%% migration's doing, so the account begins after that.
guard(Arguments) ->
    Queues = existing(Arguments),
    {Limited, Others} = lists:partition(fun stoat_limits:is_in_reach/1, Queues),
    stoat_record:add(consumed, [{Queue, true}
                                || Queue <- Queues, stoat_broker:consumers(Queue) > 0]),
    stoat_record:add(delay_queues, stoat_hazards:delay_queues(Queues)),
    stoat_watch:allow_usual_drops(Limited),
    create_for(Limited),
    stoat_transfers:finish(Others, none),
    stoat_transfers:start([{Queue, (outward(Queue))#{guard => stoat_limits:guard(Queue)}}
                           || Queue <- Limited], none),
    Limited =:= [] orelse timer:sleep(500),
    stoat_watch:watch(Queues).

%% Unlike a guard, a diverted binding outlasts a restart of the whole cluster.
await_pause(Arguments) ->
    Queues = existing(Arguments),
    [wait("~ts has a consumer", [label(Queue)])
     || Queue <- Queues, stoat_broker:consumers(Queue) > 0],
    divert_queues([Queue || {Queue, #{guard := #{}}}
                                <- maps:to_list(maps:with(Queues, fetch(transfers)))]).

divert(Arguments) ->
    divert_queues(held(Arguments)),
    stoat_watch:watch(held(Arguments)).

divert_queues(Queues) ->
    stoat_record:add(diverted, [{Queue, true} || Queue <- Queues]),
    [move_bindings(Queue, queue, incoming) || Queue <- Queues],
    stoat_keeper:sync().

%% A binding is added before it is removed, so a message in between arrives twice instead of never.
move_bindings(Queue, From, To) ->
    Target = stoat_broker:resource(at(To, Queue)),
    [case rabbit_binding:add({binding, Exchange, Key, Target, Arguments}, stoat_broker:actor()) of
         ok -> rabbit_binding:remove(Binding, stoat_broker:actor());
         Error -> wait("cannot bind ~ts: ~ts", [label(at(To, Queue)), stoat_command:explain(Error)])
     end || {binding, Exchange, Key, _, Arguments} = Binding
                <- stoat_broker:bindings(at(From, Queue))].

empty(Arguments) -> move_out(held(Arguments)).

move_out(Queues) ->
    stoat_transfers:move([{Queue, outward(Queue)} || Queue <- Queues, stoat_broker:exists(Queue)]).

refill(Arguments) -> move_in(held(Arguments)).

move_in(Queues) ->
    stoat_transfers:start([{Queue, inward(Queue)} || Queue <- Queues], none),
    stoat_transfers:await_caught_up(Queues, {100, none}).

%% Returns the messages and the bindings to the queues.
rebind(Arguments) ->
    Queues = held(Arguments),
    move_in(maps:keys(maps:with(Queues, fetch(diverted)))),
    stoat_record:remove(diverted, Queues),
    stoat_command:once(undiverted, fun stoat_keeper:sync/0),
    [move_bindings(Queue, incoming, queue) || Queue <- Queues],
    stoat_clients:await_commits(both(Queues)),
    %% An interrupted deletion may have left only some holding queues.
    stoat_transfers:move([{Queue, (inward(Queue))#{from := {local, [
        Name || {_, Name} = Holding <- both([Queue]), stoat_broker:exists(Holding)]}}}
        || Queue <- Queues]),
    stoat_watch:unwatch(queues(Arguments)).

delete(Arguments) ->
    rebind(Arguments),
    Own = both(held(Arguments)),
    {Present, Gone} = lists:partition(fun stoat_broker:exists/1, Own),
    [stoat_account:unexplained("~ts was deleted with ~b messages", [label(Queue), Count])
     || Queue <- Gone, Count <- [maps:get(Queue, fetch(holding))], Count > 0],
    [wait("~ts is still in use", [label(Queue)])
     || Queue <- Present, stoat_broker:total(Queue) > 0 orelse stoat_broker:bindings(Queue) =/= []],
    lists:foreach(fun delete_queue/1, Present),
    stoat_record:remove(holding, Own),
    unshield().

%% Only a classic queue can be deleted on the condition that it is empty.
delete_queue(Queue) ->
    Found = stoat_broker:lookup(Queue),
    IfEmpty = stoat_broker:type(Found) =:= <<"classic">>,
    case rabbit_amqqueue:delete(Found, false, IfEmpty, stoat_broker:actor()) of
        {ok, 0} -> ok;
        {ok, Count} ->
            stoat_account:unexplained("~b messages reached ~ts as it was deleted",
                                      [Count, label(Queue)]);
        Error -> wait("cannot delete ~ts: ~ts", [label(Queue), stoat_command:explain(Error)])
    end.
