-module(stoat_keeper).
%% A process on each node that does what the record asks for, also while no script runs. That of the
%% first running node starts the movers, diverts the bindings that clients add, and keeps queues
%% from expiring. It gives its code to a node that has restarted, and ends when there is no work.
-export([sync/0, sync_local/1, statuses/0, rows/1, uris/0, may_overflow/1, delay_queues/0]).
-export([observe/1, take_observations/0]).
-export([connections/0, update/2, local_status/1, local_movers/0, local_total/0]).

%% Returns when every keeper has read the record. OLD_URI is kept only in memory.
sync() ->
    [sync(Node, stoat_command:option(uris)) || Node <- stoat_broker:running()],
    ok.

%% During an upgrade, an older Erlang may refuse the code. That node keeps the keeper that it has.
sync(Node, Uris) ->
    {Digest, Modules} = Code = persistent_term:get(stoat_code),
    Load = fun({Module, Binary}) ->
        rpc:call(Node, code, load_binary, [Module, "migrate.sh", Binary], 15000)
            =:= {module, Module}
    end,
    case rpc:call(Node, persistent_term, get, [stoat_code, {none, []}], 5000) of
        {Digest, _} -> ok;
        {badrpc, _} -> ok;
        _ ->
            lists:all(Load, Modules)
                andalso rpc:call(Node, persistent_term, put, [stoat_code, Code], 5000)
    end,
    rpc:call(Node, stoat_keeper, sync_local, [Uris], 30000).

sync_local(Uris) ->
    Keeper = case whereis(stoat_keeper) of
        undefined -> spawn(fun start/0);
        Running -> Running
    end,
    Monitor = monitor(process, Keeper),
    Keeper ! {sync, self(), Monitor, Uris},
    receive
        Monitor -> demonitor(Monitor, [flush]);
        {'DOWN', Monitor, _, _, _} -> sync_local(Uris)
    end.

start() ->
    (catch register(stoat_keeper, self())) =:= true orelse exit(normal),
    group_leader(whereis(init), self()),
    ets:new(stoat_keeper, [named_table, public]),
    loop(1, standby).

%% Bindings are checked in every round, lengths in every fourth, and the rest once a second.
loop(Round, Work) ->
    receive
        {sync, From, Reply, Uris} ->
            Uris =:= <<>> orelse ets:insert(stoat_keeper, {uris, Uris}),
            Next = reconcile(),
            From ! Reply,
            loop(1, Next)
    after 50 ->
        case Work of
            #{diverted := Diverted} ->
                [catch stoat_holding:move_bindings(Queue, queue, incoming)
                 || Queue <- maps:keys(Diverted)];
            _ -> ok
        end,
        if
            Round < 20 -> loop(Round + 1, Work);
            Work =:= none -> ok;
            true -> loop(1, reconcile())
        end
    end.

%% Returns the record if this keeper leads, none if there is no work, and otherwise standby.
reconcile() ->
    try
        true = rabbit:is_running(),
        #{transfers := Transfers, run := Run} = Record = stoat_record:reload(),
        ets:insert(stoat_keeper, maps:to_list(maps:with([overflowing, delay_queues], Record))),
        Wanted = [Transfer || #{is_stopping := false} = Transfer <- maps:values(Transfers)],
        stop_others(Wanted, put(run, Run) =/= Run andalso Run =/= none),
        Keys = [transfers, diverted, watched],
        case lists:all(fun(Key) -> maps:get(Key, Record) =:= #{} end, Keys) of
            true -> erase(held), none;
            false -> lead(Record, Wanted)
        end
    catch _:_ -> erase(held), standby
    end.

stop_others(Wanted, IsNewRun) ->
    Ids = sets:from_list([Id || #{id := Id} <- Wanted]),
    Movers = ets:match(stoat_keeper, {{mover, '$1'}, {'$2', '$3'}}),
    [Pid ! stop || [Id, Pid, _] <- Movers, not sets:is_element(Id, Ids)],
    [ets:delete(stoat_keeper, {interruptions, Id}) || IsNewRun, [Id, _, _] <- Movers],
    stoat_connections:close_unused([Vhost || [_, Pid, Vhost] <- Movers, is_process_alive(Pid)]).

lead(#{watched := Watched} = Record, Wanted) ->
    HasKeeper = fun(Node) -> is_pid(rpc:call(Node, erlang, whereis, [stoat_keeper], 5000)) end,
    {[First | _], Without} = lists:partition(HasKeeper, stoat_broker:running()),
    case First =:= node() andalso stoat_broker:has_majority() of
        false -> erase(held), standby;
        true ->
            stoat_watch:sample_holding(Record),
            Statuses = statuses(),
            [start_mover(Transfer) || #{id := Id} = Transfer <- Wanted,
                                      not maps:get(is_alive, maps:get(Id, Statuses, #{}), false)],
            [catch keep_alive(Found) || Watched =/= #{}, Found <- rabbit_amqqueue:list()],
            [sync(Node, uris()) || Node <- Without],
            Record
    end.

start_mover(#{id := Id, vhost := Vhost} = Transfer) ->
    maps:get(has_unacked, local_status(Id)) andalso begin
        ets:update_counter(stoat_keeper, {interruptions, Id}, 1, {{interruptions, Id}, 0}),
        update(Id, #{has_unacked => false})
    end,
    ets:insert(stoat_keeper, {{mover, Id}, {spawn(stoat_mover, run, [Transfer]), Vhost}}).

%% A queue with x-expires would be deleted while its consumers pause.
keep_alive(Found) ->
    case {stoat_broker:setting(<<"expires">>, Found), stoat_broker:type(Found)} of
        {infinity, _} -> ok;
        {_, <<"classic">>} -> rabbit_amqqueue:stat(Found);
        {_, <<"quorum">>} -> rabbit_amqqueue:policy_changed(Found, Found)
    end.

observe(Fact) -> ets:insert(stoat_keeper, {{observed, Fact}, true}).

%% What stoat_watch has observed since the last call.
take_observations() -> lists:usort(gather(observed)).

%% The state of each transfer, by its id, over all nodes on which it has run.
statuses() ->
    lists:foldl(fun({Id, Status}, All) ->
        maps:update_with(Id, fun(Other) -> combine(Status, Other) end, Status, All)
    end, #{}, gather(statuses)).

combine(#{is_alive := false} = Ended, #{is_alive := true} = Alive) -> combine(Alive, Ended);
combine(#{moved := Moved} = Status, #{moved := More} = Other) ->
    maps:merge(Other, Status#{moved := Moved + More}).

gather(Kind) ->
    lists:append([Rows || Node <- stoat_broker:running(),
                          Rows <- [rpc:call(Node, stoat_keeper, rows, [Kind], 15000)],
                          is_list(Rows)]).

connections() -> gather(connections).

rows(connections) -> lists:append(ets:match(stoat_keeper, {'_', open, '$1'}));
rows(observed) ->
    [Fact || [Fact] <- ets:match(stoat_keeper, {{observed, '$1'}, '_'}),
             ets:delete(stoat_keeper, {observed, Fact})];
rows(statuses) ->
    [begin IsAlive = is_process_alive(Pid), {Id, (local_status(Id))#{is_alive => IsAlive}} end
     || [Id, Pid] <- ets:match(stoat_keeper, {{mover, '$1'}, {'$2', '_'}})].

value(Key, Default) -> hd([Value || {_, Value} <- ets:lookup(stoat_keeper, Key)] ++ [Default]).

local_status(Id) ->
    New = #{moved => 0, blocked => none, is_started => false, has_unacked => false},
    (value({status, Id}, New))#{interruptions => value({interruptions, Id}, 0)}.

update(Id, Changes) ->
    ets:insert(stoat_keeper, {{status, Id}, maps:merge(local_status(Id), Changes)}).

uris() -> value(uris, <<>>).

may_overflow(Queue) -> maps:is_key(Queue, value(overflowing, #{})).

delay_queues() -> value(delay_queues, #{}).

%% A rehearsal aims its faults with these two.
local_movers() -> [Id || {Id, #{is_alive := true}} <- rows(statuses)].

local_total() -> lists:sum([Moved || {_, #{moved := Moved}} <- rows(statuses)]).
