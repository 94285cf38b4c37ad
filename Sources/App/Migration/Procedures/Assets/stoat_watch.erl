-module(stoat_watch).
%% Looks for messages that disappear outside of a transfer, while their queue is being migrated. The
%% keeper takes samples, and the script compares them with the broker's counters after each step.
-export([watch/1, unwatch/1, allow_usual_drops/1, check/0, sample_lengths/1, sample_holding/1]).
-import(stoat_command, [label/1]).
-import(stoat_record, [fetch/1, store/1]).

%% From now on, no queue may expire, and none that consumers keep short may overflow. That includes
%% the queues outside the batch, because operators pause whole services.
watch(Queues) ->
    check(),
    fetch(watched) =:= #{} andalso store(#{bystanders => #{}, served => #{}}),
    All = [{stoat_broker:name(Found), Found} || Found <- stoat_broker:queues()],
    stoat_record:add(bystanders, [{Queue, true} || {Queue, Found} <- All,
                                                   stoat_limits:expires(Found)]),
    stoat_record:add(served, [{Queue, true} || {Queue, Found} <- All,
                                               (catch is_served(Queue, Found)) =:= true]),
    stoat_record:add(watched, [{Queue, true} || Queue <- Queues]),
    store(#{counters => stoat_broker:counters()}),
    stoat_keeper:sync().

is_served(Queue, Found) ->
    stoat_limits:drops_head(Found) andalso stoat_broker:outlives_clients(Found)
        andalso stoat_hazards:is_consumed(Queue) andalso not stoat_limits:is_full(Queue).

unwatch(Queues) ->
    check(),
    stoat_record:remove(watched, Queues),
    stoat_keeper:sync().

%% A full queue without consumers drops its head with or without a migration.
allow_usual_drops(Queues) ->
    Counters = stoat_broker:counters(),
    stoat_record:add(overflowing, [
        {Queue, true} || Queue <- Queues, Found <- [stoat_broker:lookup(Queue)],
                         stoat_limits:drops_head(Found), stoat_limits:is_full(Queue),
                         not stoat_hazards:is_consumed(Queue),
                         overflows(Found, #{}, Counters) > 0]).

sample_lengths(#{served := Served}) ->
    [stoat_keeper:observe({full, Queue})
     || Queue <- maps:keys(Served), (catch stoat_limits:is_full(Queue)) =:= true].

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

%% Only a sample of the queue itself accuses it. The broker's counters can merely clear it.
check() ->
    fetch(watched) =:= #{} orelse begin
        {Before, Now} = {fetch(counters), stoat_broker:counters()},
        Observed = stoat_keeper:take_observations(),
        [stoat_account:unexplained("the holding queues of ~ts lost at least ~b messages",
                                   [label(Queue), Lost]) || {shrunk, Queue, Lost} <- Observed],
        Excused = maps:merge(fetch(blamed), fetch(overflowing)),
        Full = [Queue || {full, Queue} <- Observed, not maps:is_key(Queue, Excused),
                         stoat_broker:exists(Queue),
                         overflows(stoat_broker:lookup(Queue), Before, Now) > 0],
        [stoat_account:unexplained("~ts filled up to its length limit, at which it drops or "
                                   "dead-letters messages", [label(Queue)]) || Queue <- Full],
        stoat_record:add(blamed, [{Queue, true} || Queue <- Full]),
        stoat_record:add(dropped, [
            {Reason, maps:get(Reason, fetch(dropped), 0) + dropped(Reason, Before, Now)}
            || Reason <- [expired, overflow, delivery_limit, unroutable]]),
        store(#{counters => Now})
    end.

dropped(Reason, Before, Now) ->
    stoat_broker:counted_since(Before, Now, fun(Why, _, Strategy) ->
        {Why, Strategy} =:= {Reason, disabled}
    end).

%% What all queues of this one's type have dropped or dead-lettered at a length limit.
overflows(Found, Before, Now) ->
    stoat_broker:counted_since(Before, Now, fun(Why, Type, _) ->
        {Why, Type} =:= {overflow, amqqueue:get_type(Found)}
    end).
