-module(stoat_storm_replica).
%% Stands between gen_statem and Ra in the process of a replica: it lets events pass, reports each step,
%% and carries out the orders of faults. For a replica outside the storm, it only calls Ra.
-export([callback_mode/1, do_init/2, handle_event/5, handle_effect/6, terminate/4]).
-export([timers/0, is_hooked/1, order/2, later/2]).

%% In milliseconds.
-define(TICK, 1000).
-define(AWAIT_CONDITION, 1500).
-define(SEND_SNAPSHOT, 3000).
-define(RECEIVE_SNAPSHOT, 1500).
-define(SNAPSHOT_RETRY, 500).
-define(SHORTEST_LIFE, 500).

-record(replica, {name, started}).

%%% Ra's functions

-spec callback_mode(fun()) -> [atom()].
callback_mode(_) -> [handle_event_function, state_enter].

-spec do_init(fun(), map()) -> tuple().
do_init(Original, #{id := {Name, _}, uid := Uid, system_config := #{names := Names}} = Config) ->
    case stoat_storm:queue(Name) of
        none -> Original(Config);
        _ ->
            put(?MODULE, #replica{name = Name, started = stoat_storm:now()}),
            stoat_storm_restarts:await_writer(),
            stoat_storm_links:init(Name),
            stoat_storm_disk:init(Uid, Names),
            stoat_storm_steps:resume(Name, Uid),
            later(stoat_storm_faults:pause(Name), timer),
            Original(hurry(Config))
    end.

%% An event that has passed is wrapped, so that it is not delayed again if Ra postpones or repeats it.
-spec handle_event(fun(), gen_statem:event_type() | enter, term(), atom(), term()) -> term().
handle_event(_, Type, Message, Role, Data) ->
    case {get(?MODULE), Type, Message} of
        {undefined, _, _} -> ra_server_proc:Role(Type, Message, Data);
        {_, internal, {?MODULE, PassedType, Passed}} -> step(Role, PassedType, Passed, Data);
        {_, info, {?MODULE, Order}} -> {keep_state_and_data, as_actions(obey(Order, Role, Data))};
        {_, enter, _} -> ra_server_proc:Role(Type, Message, Data);
        _ ->
            IsAdmitted = stoat_storm_links:admit(Type, Message),
            {keep_state_and_data, as_actions([{Type, Message} || IsAdmitted])}
    end.

-spec handle_effect(fun(), atom(), term(), term(), tuple(), list()) -> {tuple(), list()}.
handle_effect(Original, Role, Effect, Type, Data, Actions) ->
    case {get(?MODULE), Effect} of
        {undefined, _} -> Original(Role, Effect, Type, Data, Actions);
        {_, {start_snapshot_retry_timer, Peer, _}} ->
            Original(Role, {start_snapshot_retry_timer, Peer, ?SNAPSHOT_RETRY}, Type, Data, Actions);
        _ ->
            case stoat_storm_bugs:avoids_effect(Effect, Type, server(Data)) of
                true -> {Data, Actions};
                false ->
                    stoat_storm_steps:effect(Effect),
                    Original(Role, Effect, Type, Data, Actions)
            end
    end.

-spec terminate(fun(), term(), atom(), term()) -> term().
terminate(Original, Reason, Role, Data) ->
    get(?MODULE) =:= undefined orelse begin stoat_storm_disk:flush(), stoat_storm_steps:exit(Reason) end,
    Original(Reason, Role, Data).

%%% What the storm calls

%% Lines with the name of each timer of Ra that is shortened, and its milliseconds.
-spec timers() -> iodata().
timers() ->
    [io_lib:format("~w ~w~n", [Name, Time])
     || {Name, Time} <- [{tick_timeout, ?TICK}, {await_condition_timeout, ?AWAIT_CONDITION},
                         {install_snap_rpc_timeout, ?SEND_SNAPSHOT}, {receive_snapshot_timeout, ?RECEIVE_SNAPSHOT},
                         {snapshot_retry, ?SNAPSHOT_RETRY}]].

-spec is_hooked(pid()) -> boolean().
is_hooked(Pid) ->
    case process_info(Pid, dictionary) of
        {_, Dictionary} -> lists:keymember(?MODULE, 1, Dictionary);
        undefined -> true
    end.

-spec order({atom(), node()}, term()) -> ok | noconnect.
order(Replica, Order) -> erlang:send(Replica, {?MODULE, Order}, [noconnect]).

%% Gives an order to the calling replica.
-spec later(non_neg_integer(), term()) -> ok.
later(0, Order) -> self() ! {?MODULE, Order}, ok;
later(Time, Order) -> erlang:send_after(Time, self(), {?MODULE, Order}), ok.

%% Small batches and chunks give the faults more places to strike.
hurry(#{system_config := System, log_init_args := Log} = Config) ->
    Pick = fun(Options) -> lists:nth(rand:uniform(length(Options)), Options) end,
    Config#{tick_timeout => ?TICK, await_condition_timeout => ?AWAIT_CONDITION,
            install_snap_rpc_timeout => ?SEND_SNAPSHOT, max_append_entries_rpc_batch_size => Pick([1, 4, 16, 16]),
            log_init_args := Log#{min_checkpoint_interval => 4},
            system_config := System#{receive_snapshot_timeout => ?RECEIVE_SNAPSHOT,
                                     snapshot_chunk_size => Pick([300, 700, 1000000])}}.

step(post_init, Type, Message, Data) -> ra_server_proc:post_init(Type, Message, Data);
step(recover, Type, Message, Data) ->
    stoat_storm_steps:recover(server(Data)),
    ra_server_proc:recover(Type, Message, Data);
step(Role, Type, Message, Data) ->
    case {stoat_storm_bugs:avoids_message(Role, Message, server(Data)),
          stoat_storm_bugs:postpones(Role, Message, server(Data))} of
        {true, _} -> keep_state_and_data;
        {_, true} -> {keep_state_and_data, [postpone]};
        _ -> observe(Role, Type, Message, Data)
    end.

observe(Role, Type, Message, Data) ->
    case ra_server_proc:Role(Type, Message, Data) of
        {keep_state, Next} -> {keep_state, Next, conclude(Role, Role, Message, Data, Next)};
        {keep_state, Next, Actions} -> {keep_state, Next, wrap(Actions) ++ conclude(Role, Role, Message, Data, Next)};
        {next_state, NextRole, Next, Actions} ->
            {next_state, NextRole, Next, wrap(Actions) ++ conclude(Role, NextRole, Message, Data, Next)};
        Other -> Other
    end.

%% Any moment can trigger any fault. A replica that is being deleted is left alone.
conclude(Role, NextRole, Message, Data, Next) ->
    #replica{name = Name} = get(?MODULE),
    Moments = stoat_storm_steps:step(Role, NextRole, Message, server(Data), server(Next)),
    lists:member(leader, Moments) andalso stoat_storm:current() =/= none andalso
        stoat_storm:note(Name, elected, 0, [node()]),
    Drained = [drained || NextRole =:= follower, has_messages(Data), not has_messages(Next)],
    as_actions([Event || Moment <- Moments ++ Drained, Event <- strike(Moment, NextRole, Next)]).

strike(_, Role, _) when Role =:= terminating_leader; Role =:= terminating_follower -> [];
strike(Moment, Role, Data) ->
    Orders = stoat_storm_faults:strike((get(?MODULE))#replica.name, Moment),
    [Event || Order <- Orders, Event <- obey(Order, Role, Data)].

wrap(Actions) when is_list(Actions) ->
    [case Action of
         {next_event, Type, Message} -> {next_event, internal, {?MODULE, Type, Message}};
         _ -> Action
     end || Action <- Actions];
wrap(Action) -> wrap([Action]).

as_actions(Events) -> [{next_event, internal, {?MODULE, Type, Message}} || {Type, Message} <- Events].

%% Returns the events for Ra.
obey({links, Order}, _, _) -> stoat_storm_links:obey(Order);
obey(release_writes, _, _) -> stoat_storm_disk:release(), [];
obey(timer, Role, Data) ->
    later(stoat_storm_faults:pause((get(?MODULE))#replica.name), timer),
    strike(timer, Role, Data);
obey({writer_down, Time}, _, _) ->
    stoat_storm_steps:fault((get(?MODULE))#replica.name, restart_writer, Time, [node()]),
    [];
obey({cut, Peer}, _, _) -> stoat_storm_links:cut(Peer), [];
obey({delay, Lane, Delay, Time}, _, _) -> stoat_storm_links:delay(Lane, Delay, Time), [];
obey({congest, Time}, _, _) -> stoat_storm_links:congest(Time), [];
obey({delay_writes, Delay, Time}, _, _) -> stoat_storm_disk:delay(Delay, Time), [];
obey({trust, Node}, _, _) -> [{info, {node_event, Node, up}} || lists:member(Node, nodes())];
obey(_, Role, _) when Role =:= terminating_leader; Role =:= terminating_follower -> [];
obey({suspect, Time}, _, Data) ->
    [begin later(Time, {trust, Node}), {info, {node_event, Node, down}} end
     || {_, Node} <- [ra_server:leader_id(server(Data))], Node =/= node()];
obey(elect, Role, _) -> [{cast, election_timeout} || Role =:= follower orelse Role =:= await_condition];
obey({elections, Time}, _, _) -> [later(rand:uniform(Time), elect) || _ <- [first, second]], [];
obey({transfer, Node}, _, _) ->
    #replica{name = Name} = get(?MODULE),
    spawn(ra, transfer_leadership, [{Name, node()}, {Name, Node}]),
    [];
obey(snapshot, _, _) -> [{cast, {aux_command, force_checkpoint}}];
obey({snapshots, Time}, Role, Data) ->
    later(Time div 2, {snapshot_with_messages, stoat_storm:now() + Time * 7 div 8}),
    obey(snapshot, Role, Data);
%% In Ra 3, only a snapshot with messages has live entries.
obey({snapshot_with_messages, Deadline} = Order, Role, Data) ->
    case has_messages(Data) orelse stoat_storm:now() >= Deadline of
        true -> obey(snapshot, Role, Data);
        false -> later(10, Order), []
    end;
obey(crash, _, Data) -> die(fun stoat_storm_disk:flush/0, Data);
obey({lose_writes, Time}, _, _) ->
    stoat_storm_disk:delay(stall, Time + 50),
    later(Time, lose_writes),
    [];
obey(lose_writes, _, Data) -> die(fun stoat_storm_disk:lose/0, Data).

%% The process ends without Ra's clean-up. Its supervisor would log a kill, and give up after the third.
die(EndWrites, Data) ->
    #replica{name = Name, started = Started} = get(?MODULE),
    case stoat_storm:now() - Started > ?SHORTEST_LIFE andalso not stoat_storm_bugs:avoids_death(server(Data)) of
        false -> [];
        true ->
            EndWrites(),
            stoat_storm_steps:exit(storm),
            stoat_storm_restarts:replica_after(Name, self()),
            process_flag(trap_exit, false),
            exit(self(), shutdown),
            timer:sleep(infinity)
    end.

%% A new replica has the state of an older version until its first entry.
has_messages(Data) ->
    try rabbit_fifo:query_messages_total(map_get(machine_state, server(Data))) > 0
    catch error:_ -> false
    end.

server(Data) -> stoat_storm_hooks:server_state(Data).
