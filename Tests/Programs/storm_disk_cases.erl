-module(storm_disk_cases).
%% Gives stoat_storm_disk the writes of a follower whose disk stalls, with ETS tables as Ra keeps them.
%%
%%     erl -noshell -run storm_disk_cases main -s init stop
%%
%% It uses gen_batch_server from the plugins of the RabbitMQ in ERL_LIBS. A failed case stops the VM.
-export([main/0]).

main() ->
    Cases = [fun an_early_ack_breaks_its_rule/1, fun an_entry_from_before_a_truncation_may_be_written/1,
             fun a_replacement_in_a_flushed_table_is_new/1, fun a_resent_entry_is_not_new/1,
             fun a_backlog_is_lost/1, fun a_backlog_before_a_failed_write_is_kept/1],
    lists:foreach(fun run/1, Cases),
    io:format("~b cases passed~n", [length(Cases)]).

an_early_ack_breaks_its_rule(Table) ->
    append(Table, [{4, 1}]),
    [unwritten_ack] = broken_by_ack({4, 1}).

an_entry_from_before_a_truncation_may_be_written(_) ->
    Table = new_table(),
    append(Table, [{3, 1}]),
    [] = broken_by_ack({3, 1}),
    append(Table, [{4, 1}]),
    [unwritten_ack] = broken_by_ack({4, 1}),
    append(new_table(), [{3, 2}]),
    [unwritten_ack] = broken_by_ack({3, 2}).

a_replacement_in_a_flushed_table_is_new(Table) ->
    ets:delete_all_objects(Table),
    append(Table, [{2, 2}]),
    [{2, 2}] = stoat_storm_disk:take_appended(),
    [unwritten_ack] = broken_by_ack({2, 2}).

a_resent_entry_is_not_new(Table) ->
    stoat_storm_disk:cast(self(), command(Table, {3, 1})),
    {[], []} = {stoat_storm_disk:take_appended(), stoat_storm_disk:unwritten()},
    {[1, 2, 3], [3]} = lose(Table).

a_backlog_is_lost(Table) ->
    append(Table, [{4, 1}, {5, 1}]),
    {[1, 2, 3], []} = lose(Table).

a_backlog_before_a_failed_write_is_kept(Table) ->
    append(Table, [{4, 1}, {5, 1}]),
    ets:insert(Table, {6, 1, entry}),
    {[1, 2, 3, 4, 5, 6], [4, 5]} = lose(Table).

%% Each case starts with three written entries of term 1. Its process stands for the log writer too.
run(Case) ->
    {_, Monitor} = spawn_monitor(fun() ->
        put(tables, ets:new(tables, [bag])),
        Table = new_table(),
        ets:insert(Table, [{Index, 1, entry} || Index <- [1, 2, 3]]),
        {ok, Owner} = gen_event:start_link(),
        stoat_storm_disk:init(uid, #{open_mem_tbls => get(tables), log_ets => Owner}),
        stoat_storm_disk:delay(stall, 60000),
        Case(Table)
    end),
    receive {'DOWN', Monitor, _, _, Reason} -> {Case, normal} = {Case, Reason} end.

new_table() ->
    Table = ets:new(entries, [ordered_set]),
    ets:insert(get(tables), {uid, Table}),
    Table.

append(Table, Entries) ->
    ets:insert(Table, [{Index, Term, entry} || {Index, Term} <- Entries]),
    stoat_storm_disk:cast_batch(self(), [command(Table, Entry) || Entry <- Entries]).

command(Table, {Index, Term}) -> {append, {uid, self()}, Table, Index - 1, Index, Term, entry}.

%% The indexes that stay in the table, and those that reach the log writer.
lose(Table) ->
    stoat_storm_disk:lose(),
    {messages, Messages} = process_info(self(), messages),
    {[Index || {Index, _, _} <- ets:tab2list(Table)],
     lists:sort([element(5, Command) || Message <- Messages, {cast, Command} <- element(2, Message)])}.

%% The follower acks its last entry at once, when its leader repeats it.
broken_by_ack({Index, _} = Last) ->
    State = #{role => follower, term => 2, last => Last, commit => 0, applied => 0, voters => [a, b, c]},
    Step = #{node => a, before => State, 'after' => State, received => {append, b, 2, {Index - 1, 1}, [Last], 0},
             sent => [{ack, b, 2, Last}], appended => [], unwritten => stoat_storm_disk:unwritten()},
    element(1, stoat_raft_rules:check(Step, stoat_raft_rules:new())).
