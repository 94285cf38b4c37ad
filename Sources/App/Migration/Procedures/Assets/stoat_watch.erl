-module(stoat_watch).
%% Looks for messages that disappear outside of a transfer, after each step.
-export([watch/1, unwatch/1, allow_usual_drops/1, check/0, sample_holding/1]).
-import(stoat_command, [label/1]).
-import(stoat_record, [fetch/1, store/1]).

%% While any queue is watched, none expires and all drops count, because operators pause services.
watch(Queues) ->
    check(),
    stoat_record:add(watched, [{Queue, true} || Queue <- Queues]),
    store(#{counters => stoat_broker:counters()}),
    stoat_keeper:sync().

unwatch(Queues) ->
    check(),
    stoat_record:remove(watched, Queues),
    stoat_keeper:sync().

%% A full queue without consumers drops its head with or without a migration.
allow_usual_drops(Queues) ->
    stoat_record:add(overflowing, [
        {Queue, true} || overflows(#{}, stoat_broker:counters()) > 0, Queue <- Queues,
                         not stoat_limits:rejects(stoat_broker:lookup(Queue)),
                         stoat_limits:is_full(Queue), not stoat_hazards:is_consumed(Queue)]).

%% Holding queues only grow until a transfer takes from them.
sample_holding(#{diverted := Diverted, transfers := Transfers, is_carried := IsCarried}) ->
    Refilled = [Queue || {{_, Name} = Queue, #{to := {_, Name}}} <- maps:to_list(Transfers)],
    Earlier = case get(held) of undefined -> #{}; Counts -> Counts end,
    put(held, maps:from_list([{Queue, held(Queue, maps:get(Queue, Earlier, 0))}
                              || not IsCarried, Queue <- maps:keys(Diverted) -- Refilled])).

%% Messages expire from `incoming` into `backlog`. The order of the readings counts such a message
%% at least once in Most, and at most once in the result.
held(Queue, Least) ->
    try [stoat_broker:depth(stoat_holding:at(Place, Queue))
         || Place <- [incoming, backlog, incoming]] of
        [#{total := Before}, #{total := Total, ready := Ready}, #{ready := After}] ->
            Most = Before + Total,
            Most < Least andalso stoat_keeper:observe({shrunk, Queue, Least - Most}),
            Ready + After
    catch _:_ -> Least
    end.

%% The broker does not count by queue. So an overflow is the migration's doing only if it is the
%% first since the nodes started.
check() ->
    fetch(watched) =:= #{} orelse begin
        {Before, Now} = {fetch(counters), stoat_broker:counters()},
        Observed = stoat_keeper:take_observations(),
        [stoat_account:unexplained("the holding queues of ~ts lost at least ~b messages",
                                   [label(Queue), Lost]) || {shrunk, Queue, Lost} <- Observed],
        Overflows = overflows(Before, Now),
        stoat_record:add(filled, [
            {Queue, true} || Found <- stoat_broker:queues(), stoat_limits:can_overflow(Found),
                             Queue <- [stoat_broker:name(Found)],
                             Overflows > 0 orelse stoat_limits:rejects(Found)
                                 andalso not maps:is_key(Queue, fetch(watched)),
                             (catch stoat_limits:is_nearly_full(Queue)) =:= true]),
        [stoat_account:unexplained("~b messages exceeded a length limit, unlike any before~ts",
                                   [Overflows, [["; full or nearly so: ", label(Queue)]
                                                || Queue <- maps:keys(fetch(filled))]])
         || Overflows > 0, overflows(#{}, Before) =:= 0, fetch(overflowing) =:= #{}],
        stoat_record:add(dropped, [
            {Key, maps:get(Key, fetch(dropped), 0) + dropped(Key, Before, Now)}
            || Reason <- [expired, overflow, delivery_limit, unroutable],
               Key <- [{Reason, disabled}, {Reason, at_most_once}]]),
        store(#{counters => Now})
    end.

dropped(Key, Before, Now) ->
    stoat_broker:counted_since(Before, Now, fun(Why, _, Strategy) -> {Why, Strategy} =:= Key end).

overflows(Before, Now) ->
    stoat_broker:counted_since(Before, Now, fun(Why, _, _) -> Why =:= overflow end).
