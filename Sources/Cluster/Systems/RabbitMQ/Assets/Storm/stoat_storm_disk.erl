-module(stoat_storm_disk).
%% The way of one replica's entries to the node's log writer. It runs in that replica's process. What
%% waits here is the log writer's backlog, and so is certainly not on disk.
-export([cast/2, cast_batch/2]).
-export([init/2, delay/2, release/0, flush/0, lose/0, unwritten/0, take_appended/0]).

%% `last` has the last index that each memory table has sent. Ra may send an entry again, but not in a batch.
%% `terms` has the highest index that any table has sent in each term.
-record(disk, {uid, names, last, terms, line = stoat_storm_line:new(), appended = []}).
%% `entries` has the {Table, Index, Term} of those that their table sends for the first time. `unwritten` has the
%% indexes of those among them that the replica has not had before a truncation either.
-record(write, {writer, commands, entries, unwritten}).

%%% What Ra calls instead of the functions of gen_batch_server

-spec cast(pid(), term()) -> ok.
cast(Writer, Command) when element(1, Command) =:= append; element(1, Command) =:= truncate ->
    write(Writer, [Command], fun({Table, Index, _}, Last) -> Index > maps:get(Table, Last, -1) end);
cast(Writer, Command) ->
    get(?MODULE) =:= undefined orelse flush(),
    gen_batch_server:cast(Writer, Command).

%% A batch can replace entries that a flush has removed from the same table.
-spec cast_batch(pid(), [tuple()]) -> ok.
cast_batch(Writer, Commands) -> write(Writer, Commands, fun(_, _) -> true end).

write(Writer, Commands, IsNew) ->
    case get(?MODULE) of
        undefined -> gen_batch_server:cast_batch(Writer, Commands);
        #disk{last = Last, terms = Terms, line = Line, appended = Appended} = Disk ->
            Entries = [Entry || Entry <- lists:map(fun entry/1, Commands), IsNew(Entry, Last)],
            Unwritten = [Index || {_, Index, Term} <- Entries, Index > maps:get(Term, Terms, -1)],
            Write = #write{writer = Writer, commands = Commands, entries = Entries, unwritten = Unwritten},
            Next = case stoat_storm_line:is_open(Line) of
                       true -> send(Write), Line;
                       false -> stoat_storm_line:add(Write, release_writes, Line)
                   end,
            put(?MODULE, Disk#disk{last = lists:foldl(fun raise/2, Last, Entries), line = Next,
                                   terms = lists:foldl(fun raise_term/2, Terms, Entries),
                                   appended = lists:reverse(Entries, Appended)}),
            ok
    end.

%%% What the storm calls

-spec init(binary(), map()) -> ok.
init(Uid, #{open_mem_tbls := Tables} = Names) ->
    Last = [{Table, last_index(Table)} || {_, Table} <- ets:lookup(Tables, Uid)],
    Terms = lists:foldl(fun raise_term/2, #{}, [Entry || {Table, _} <- Last, Entry <- entries(Table)]),
    put(?MODULE, #disk{uid = Uid, names = Names, last = maps:from_list(Last), terms = Terms}),
    ok.

-spec delay(stoat_storm_line:delay(), pos_integer()) -> ok.
delay(Delay, Time) -> set(stoat_storm_line:delay(Delay, Time, line())).

-spec release() -> ok.
release() ->
    {Writes, Line} = stoat_storm_line:release(release_writes, line()),
    lists:foreach(fun send/1, Writes),
    set(Line).

%% The backlog survives the replica's process.
-spec flush() -> ok.
flush() ->
    lists:foreach(fun send/1, writes()),
    set(stoat_storm_line:new()).

%% Forgets the backlog, and removes it from the memory tables, from which the next process would
%% recover it. A repeated entry may be on disk, so a backlog with one is kept. So is a backlog before a
%% failed write, whose entries would otherwise outlive the earlier ones.
-spec lose() -> ok.
lose() ->
    Writes = writes(),
    IsNew = lists:all(fun(#write{commands = All, entries = New}) -> length(All) =:= length(New) end, Writes),
    case IsNew andalso not has_failed_write() of
        true ->
            [catch ets:delete(Table, Index) || #write{entries = Entries} <- Writes, {Table, Index, _} <- Entries],
            set(stoat_storm_line:new()),
            remove_emptied([Table || #write{entries = Entries} <- Writes, {Table, _, _} <- Entries]);
        false -> flush()
    end.

%% The indexes that only the backlog has.
-spec unwritten() -> [non_neg_integer()].
unwritten() -> [Index || #write{unwritten = Indexes} <- writes(), Index <- Indexes].

%% The {Index, Term} of the entries that were appended since the last call, in order.
-spec take_appended() -> [{non_neg_integer(), non_neg_integer()}].
take_appended() ->
    #disk{appended = Appended} = Disk = get(?MODULE),
    put(?MODULE, Disk#disk{appended = []}),
    lists:reverse([{Index, Term} || {_, Index, Term} <- Appended]).

%% Ra 3 added the previous index.
entry({_, _, Table, _Previous, Index, Term, _}) -> {Table, Index, Term};
entry({_, _, Table, Index, Term, _}) -> {Table, Index, Term}.

raise({Table, Index, _}, Last) when is_map_key(Table, Last) -> Last#{Table := Index};
raise({Table, Index, _}, Last) ->
    maps:put(Table, Index, maps:filter(fun(Old, _) -> ets:info(Old, size) =/= undefined end, Last)).

%% While the log writer is down, Ra adds entries to a memory table without sending them.
has_failed_write() ->
    #disk{uid = Uid, names = #{open_mem_tbls := Tables}, last = Last} = get(?MODULE),
    lists:any(fun({_, Table}) -> last_index(Table) > maps:get(Table, Last, -1) end, ets:lookup(Tables, Uid)).

raise_term({_, Index, Term}, Terms) -> Terms#{Term => max(Index, maps:get(Term, Terms, -1))}.

last_index(Table) -> lists:max([-1 | [Index || {_, Index, _} <- entries(Table)]]).

entries(Table) ->
    try [{Table, Index, Term} || [Index, Term] <- ets:match(Table, {'$1', '$2', '_'})]
    catch error:badarg -> []
    end.

%% Ra 2 opens a further table only to write to it, so a boot finds no empty one. Ra 3 also opens one after
%% a snapshot, and needs it.
remove_emptied(Touched) ->
    #disk{uid = Uid, names = #{open_mem_tbls := Tables, log_ets := Owner} = Names} = get(?MODULE),
    sys:get_state(Owner),
    [ra_log_ets:execute_delete(Names, Uid, {delete, Table})
     || not erlang:function_exported(ra_log, write_sparse, 3), [_ | Later] <- [ets:lookup(Tables, Uid)],
        {_, Table} <- Later, lists:member(Table, Touched), ets:info(Table, size) =:= 0],
    sys:get_state(Owner),
    ok.

send(#write{writer = Writer, commands = Commands}) -> gen_batch_server:cast_batch(Writer, Commands).
writes() -> stoat_storm_line:to_list(line()).
line() -> (get(?MODULE))#disk.line.

set(Line) ->
    put(?MODULE, (get(?MODULE))#disk{line = Line}),
    ok.
