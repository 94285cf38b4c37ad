#!/usr/bin/env escript
%% A call for the leader crashes a follower that has just aborted the receipt of a snapshot. Ra is unmodified and
%% has its own timers. The script only stops a replica and suspends processes.
%%
%%   ERL_LIBS=path/to/rabbitmq/plugins escript redirect-after-snapshot.escript vote|timeout [--control]
%%
%% The first argument says what aborts the snapshot. With --control, the call comes just before that. The replicas
%% a, b and c share one Erlang VM. Their data and Ra's log go to a new temporary directory.
%%
%% Exit codes: 0 the bug did not show, 1 it did, 2 the steps could not be carried out.
-module(redirect_after_snapshot).
-mode(compile).
-compile({no_auto_import, [apply/3]}).
-export([main/1]).
-export([init/1, apply/3]).

-type replica() :: a | b | c.
-type trigger() :: vote | timeout.
-type mode() :: bug | control.
-type verdict() :: {bug, io_lib:chars()} | no_bug.

-define(REPLICAS, [a, b, c]).
%% Ra's default for receive_snapshot_timeout, in milliseconds.
-define(SNAPSHOT_TIMEOUT, 30000).

-spec main([string()]) -> no_return().
main([Trigger]) -> run(Trigger, bug);
main([Trigger, "--control"]) -> run(Trigger, control);
main(_) -> usage().

-spec run(string(), mode()) -> no_return().
run("vote", Mode) -> conclude(vote, Mode);
run("timeout", Mode) -> conclude(timeout, Mode);
run(_, _) -> usage().

-spec usage() -> no_return().
usage() ->
    io:put_chars(standard_error, "usage: redirect-after-snapshot.escript vote|timeout [--control]\n"),
    halt(2).

-spec conclude(trigger(), mode()) -> no_return().
conclude(Trigger, Mode) ->
    Status = try start_cluster(), steps(Trigger, Mode) of
                 {bug, Text} -> io:format("BUG: ~ts~n", [Text]), 1;
                 no_bug -> io:format("The bug did not show.~n"), 0
             catch
                 Class:Reason:Stack ->
                     io:format(standard_error, "A step failed: ~p~n", [{Class, Reason, Stack}]),
                     2
             end,
    _ = logger_std_h:filesync(file),
    halt(Status).

%%% The steps

-spec steps(trigger(), mode()) -> verdict().
steps(Trigger, Mode) ->
    Sender = stall_snapshot(),
    Monitor = monitor(process, b),
    case Mode of
        bug -> abort_snapshot(Trigger), call_leader_through(b);
        control -> call_leader_through(b), abort_snapshot(Trigger)
    end,
    [ok = sys:resume(Replica) || Replica <- [a, c]],
    true = erlang:resume_process(Sender),
    Reply = receive {reply, Result} -> Result end,
    io:format("The call returned ~0P.~n", [Reply, 6]),
    receive
        {'DOWN', Monitor, process, _, {{case_clause, _}, [{ra_server_proc, maybe_redirect, 3, _} | _]}} ->
            {bug, "b crashed with a case_clause in ra_server_proc:maybe_redirect/3"};
        {'DOWN', Monitor, process, _, Reason} ->
            error({another_crash, Reason})
    after 2000 ->
        true = element(1, Reply) =/= timeout,
        no_bug
    end.

%% Leaves b after the first chunk of a snapshot from a, and returns the suspended process that sends it.
-spec stall_snapshot() -> pid().
stall_snapshot() ->
    ok = ra:stop_server(default, id(b)),
    {ok, Index, _} = ra:process_command(id(a), snapshot),
    true = await(fun() -> metric(a, snapshot_index) =:= Index end, 5000),
    {ok, ok, _} = ra:process_command(id(a), noop),

    %% The next entry makes b monitor the leader, and shows it that it lags.
    ok = sys:suspend(a),
    ok = ra:restart_server(default, id(b)),
    ok = sys:suspend(b),
    ok = ra:pipeline_command(id(a), noop, 1, normal),
    lists:foreach(fun step/1, [a, b]),
    ok = sys:resume(a),

    true = await(fun() -> snapshot_senders(b) =/= [] end, 10000),
    [Sender] = snapshot_senders(b),
    true = erlang:suspend_process(Sender),
    ok = sys:resume(b),
    true = await(fun() -> metric(b, state) =:= receive_snapshot end, 5000),
    Sender.

-spec abort_snapshot(trigger()) -> ok.
abort_snapshot(timeout) ->
    true = await(fun() -> metric(b, state) =/= receive_snapshot end, ?SNAPSHOT_TIMEOUT + 5000),
    ok;
abort_snapshot(vote) ->
    [ok = sys:suspend(Replica) || Replica <- [b, c]],
    ok = ra:transfer_leadership(id(a), id(c)),
    ok = sys:suspend(a),
    %% c asks for pre-votes, a grants one, and c asks for votes. It stays suspended before it counts them.
    lists:foreach(fun step/1, [c, a, c]),
    candidate = metric(c, state),
    ok = sys:resume(b),
    timer:sleep(50).

%% Sends the result to the caller as {reply, Result}.
-spec call_leader_through(replica()) -> ok.
call_leader_through(Replica) ->
    io:format("The call reaches ~w in the state ~w.~n", [Replica, metric(Replica, state)]),
    Caller = self(),
    spawn_link(fun() -> Caller ! {reply, ra:process_command(id(Replica), noop, 10000)} end),
    timer:sleep(200).

%% Lets a suspended replica handle the messages that it has.
-spec step(replica()) -> ok.
step(Replica) ->
    ok = sys:resume(Replica),
    timer:sleep(50),
    ok = sys:suspend(Replica).

%% Returns the processes whose chunks wait in the mailbox of this suspended replica.
-spec snapshot_senders(replica()) -> [pid()].
snapshot_senders(Replica) ->
    {messages, Messages} = process_info(whereis(Replica), messages),
    [Pid || {'$gen_call', {Pid, _}, Request} <- Messages, element(1, Request) =:= install_snapshot_rpc].

%%% The state machine, whose snapshot has several chunks

-spec init(map()) -> binary().
init(_) -> rand:bytes(3000000).

-spec apply(map(), term(), binary()) -> {binary(), ra:index() | ok, list()}.
apply(#{index := Index}, snapshot, State) -> {State, Index, [{release_cursor, Index, State}]};
apply(_, _, State) -> {State, ok, []}.

%%% The cluster

%% Leaves a as the leader.
-spec start_cluster() -> ok.
start_cluster() ->
    Directory = string:trim(os:cmd("mktemp -d")),
    ok = file:set_cwd(Directory),
    ok = logger:remove_handler(default),
    %% Without a depth, b would take many seconds to print its state when it crashes.
    ok = logger:add_handler(file, logger_std_h, #{config => #{file => "ra.log"},
                                                  formatter => {logger_formatter, #{depth => 30}}}),
    ok = logger:set_primary_config(level, debug),
    {ok, _} = application:ensure_all_started(ra),
    {ok, _} = ra_system:start_default(),
    {ok, Version} = application:get_key(ra, vsn),
    io:format("Ra ~s. The log is ~ts/ra.log.~n", [Version, Directory]),
    [ok = ra:start_server(default, replica_config(Replica)) || Replica <- ?REPLICAS],
    ok = ra:trigger_election(id(a)),
    {ok, ok, _} = ra:process_command(id(a), noop),
    true = await(fun() -> lists:all(fun(Replica) -> metric(Replica, last_applied) >= 2 end, ?REPLICAS) end, 5000),
    ok.

-spec replica_config(replica()) -> map().
replica_config(Replica) ->
    Uid = atom_to_binary(Replica),
    #{id => id(Replica),
      uid => Uid,
      cluster_name => queue,
      initial_members => [id(Member) || Member <- ?REPLICAS],
      machine => {module, ?MODULE, #{}},
      log_init_args => #{uid => Uid, min_snapshot_interval => 0, snapshot_interval => 0}}.

-spec metric(replica(), atom()) -> term().
metric(Replica, Name) -> maps:get(Name, ra:key_metrics(id(Replica))).

%% Returns whether the condition held within about this many milliseconds.
-spec await(fun(() -> boolean()), integer()) -> boolean().
await(_, Timeout) when Timeout =< 0 -> false;
await(Condition, Timeout) ->
    Condition() orelse begin timer:sleep(10), await(Condition, Timeout - 10) end.

-spec id(replica()) -> ra:server_id().
id(Replica) -> {Replica, node()}.
