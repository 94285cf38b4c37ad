-module(stoat_watch).
%% Looks for messages that disappear outside of a transfer, while their queue is being migrated. The
%% keeper takes samples, and the script compares them with the broker's counters after each step.
-export([watch/1, add_bystanders/0, unwatch/1, check/0, sample_lengths/1, sample_holding/1]).
-import(stoat_command, [text/2, label/1]).
-import(stoat_record, [fetch/1, store/1]).

%% From now on, these queues must neither expire nor overflow.
watch(Queues) ->
    check(),
    stoat_record:add(watched, [{Queue, true} || Queue <- Queues]),
    store(#{counters => stoat_broker:counters()}),
    stoat_keeper:sync().

%% Consumers that catch up may flood the queues to which they publish, also outside of the batch.
add_bystanders() ->
    store(#{bystanders => maps:from_list(
        [{Queue, true} || Found <- stoat_broker:queues(), stoat_broker:is_lasting(Found),
                          stoat_broker:type(Found) =/= <<"stream">>,
                          stoat_limits:drops_in_burst(Found), Queue <- [stoat_broker:name(Found)],
                          (catch stoat_limits:is_nearly_full(Queue)) =:= false,
                          stoat_broker:consumers(Queue) > 0
                              orelse stoat_clients:is_polled(Queue)])}).

unwatch(Queues) ->
    check(),
    stoat_record:remove(watched, Queues),
    stoat_keeper:sync().

sample_lengths(#{watched := Watched, bystanders := Bystanders}) ->
    [catch sample_length(Queue) || Queue <- maps:keys(maps:merge(Watched, Bystanders))].

%% With consumers, a queue may reach its limit between two samples.
sample_length(Queue) ->
    stoat_limits:is_nearly_full(Queue) andalso
        case stoat_limits:is_full(Queue) of
            true -> stoat_keeper:observe({full, Queue});
            false -> stoat_broker:consumers(Queue) > 0 andalso stoat_keeper:observe({near, Queue})
        end.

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

check() ->
    fetch(watched) =:= #{} orelse begin
        Now = stoat_broker:counters(),
        Count = fun(Select) -> stoat_broker:counted_since(fetch(counters), Now, Select) end,
        Observed = stoat_keeper:take_observations(),
        [stoat_account:unexplained("the holding queues of ~ts lost at least ~b messages",
                                   [label(Queue), Lost]) || {shrunk, Queue, Lost} <- Observed],
        Suspects = [{Counter, Suspect} || {_, Queue} = Suspect <- Observed, is_guarded(Queue),
                                          stoat_broker:exists(Queue),
                                          Counter <- overflow_counter(stoat_broker:lookup(Queue))],
        [blame(Counter, proplists:get_all_values(Counter, Suspects),
               Count(fun(Why, Type, Strategy) -> {Why, Type, Strategy} =:= Counter end))
         || Counter <- proplists:get_keys(Suspects)],
        Add = fun(Reason, Earlier) ->
            Earlier + Count(fun(Why, _, Strategy) -> {Why, Strategy} =:= {Reason, disabled} end)
        end,
        store(#{counters => Now, dropped => maps:map(Add, fetch(dropped))})
    end.

is_guarded(Queue) ->
    (maps:is_key(Queue, fetch(watched)) orelse maps:is_key(Queue, fetch(bystanders)))
        andalso not maps:is_key(Queue, fetch(overflowing)).

%% The broker does not say which queue overflowed. A queue that was only near its limit is cleared
%% if one that may overflow is at its own.
blame(_, _, 0) -> ok;
blame(Counter, Suspects, Dropped) ->
    Others = [Queue || Found <- rabbit_amqqueue:list(), overflow_counter(Found) =:= [Counter],
                       Queue <- [stoat_broker:name(Found)], not is_guarded(Queue),
                       (catch stoat_limits:is_full(Queue)) =:= true],
    Blamed = lists:usort([Queue || {Level, Queue} <- Suspects, Level =:= full orelse Others =:= [],
                                   not maps:is_key(Queue, fetch(blamed))]),
    [stoat_account:unexplained(
         "the broker dropped or dead-lettered at least ~b messages at a length limit while these "
         "queues were full or nearly so: ~ts~ts",
         [Dropped, lists:join(", ", [label(Queue) || Queue <- Blamed]),
          [text("; ~ts was full too", [label(Other)]) || Other <- lists:sublist(Others, 1)]])
     || Blamed =/= []],
    stoat_record:add(blamed, [{Queue, true} || Queue <- Blamed]).

%% The counter that grows when this queue drops its head, if it can.
overflow_counter(Found) ->
    Strategy = case stoat_broker:values(<<"dead-letter-exchange">>, Found) of
        [] -> disabled;
        _ -> at_most_once
    end,
    [{overflow, amqqueue:get_type(Found), Strategy}
     || #{rejects := false} <- [stoat_broker:length_limit(Found)]].
