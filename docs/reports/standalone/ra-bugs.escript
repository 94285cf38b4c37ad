#!/usr/bin/env escript
%% Reproduces five bugs on an unmodified Ra, with its own timers. The script only stops, suspends and
%% disconnects replicas.
%%
%%   ERL_LIBS=path/to/rabbitmq/plugins escript ra-bugs.escript BUG [--control]
%%
%% BUG is unwritten-ack, unverified-ack, two-leaders, snapshot-gap or early-checkpoint. The replicas a, b and c
%% share one Erlang VM. Each has its own Ra system, which stands for its node. Their data and Ra's log go to a
%% new temporary directory.
%%
%% Exit codes: 0 the bug did not show, 1 it did, 2 the steps could not be carried out.
-module(ra_bugs).
-mode(compile).
-compile({no_auto_import, [apply/3]}).
-export([main/1]).
-export([init/1, apply/3, live_indexes/1, messages/1]).

-type replica() :: a | b | c.
-type mode() :: bug | control.
-type verdict() :: {bug, io_lib:chars()} | no_bug.
-type message() :: integer().
-type command() :: {publish, message()} | purge | snapshot | checkpoint | read.
-type queue() :: [{ra:index(), message()}].

-define(REPLICAS, [a, b, c]).
%% Ra's default for await_condition_timeout, in milliseconds.
-define(CONDITION_TIMEOUT, 30000).

-spec main([string()]) -> no_return().
main([Name]) -> run(Name, bug);
main([Name, "--control"]) -> run(Name, control);
main(_) -> usage().

-spec run(string(), mode()) -> no_return().
run("unwritten-ack", Mode) -> conclude(fun unwritten_ack/1, Mode);
run("unverified-ack", Mode) -> conclude(fun unverified_ack/1, Mode);
run("two-leaders", Mode) -> conclude(fun two_leaders/1, Mode);
run("snapshot-gap", Mode) -> conclude(fun snapshot_gap/1, Mode);
run("early-checkpoint", Mode) -> conclude(fun early_checkpoint/1, Mode);
run(_, _) -> usage().

-spec usage() -> no_return().
usage() ->
    io:put_chars(standard_error,
                 "usage: ra-bugs.escript unwritten-ack|unverified-ack|two-leaders|snapshot-gap|early-checkpoint "
                 "[--control]\n"),
    halt(2).

-spec conclude(fun((mode()) -> verdict()), mode()) -> no_return().
conclude(Steps, Mode) ->
    Status = try start_cluster(), Steps(Mode) of
                 {bug, Text} -> io:format("BUG: ~ts~n", [Text]), 1;
                 no_bug -> io:format("The bug did not show.~n"), 0
             catch
                 Class:Reason:Stack ->
                     io:format(standard_error, "A step failed: ~p~n", [{Class, Reason, Stack}]),
                     2
             end,
    _ = logger_std_h:filesync(file),
    halt(Status).

%%% The bugs

%% A follower that receives entries twice acks them before it has written them.
%% In the control, the leader answers before the follower repeats its request.
-spec unwritten_ack(mode()) -> verdict().
unwritten_ack(Mode) ->
    stop_replica(b),
    stop_replica(c),
    publish(a, lists:seq(1, 40)),
    restart_with_stalled_disk(b),

    %% The next entry shows b that it lags, and it asks for the missing ones while a is busy.
    ok = sys:suspend(b),
    ok = sys:resume(a),
    publish(a, [41]),
    ok = sys:suspend(a),
    ok = sys:resume(b),
    timer:sleep(500),
    %% This command makes a send a second batch between the two requests.
    publish(a, [42]),
    timer:sleep(case Mode of bug -> ?CONDITION_TIMEOUT; control -> ?CONDITION_TIMEOUT - 5000 end),
    ok = sys:resume(a),
    Confirmed = confirms(),
    io:format("Confirmed while c is down and b writes nothing: ~w~n", [Confirmed]),

    %% b loses the backlog of its log writer, and forms a majority with c.
    stop_node(a),
    stop_node(b),
    ok = restart_node(b),
    ok = restart_replica(c),
    losses(Confirmed, b).

%% A follower that finishes writing entries of an earlier term acks them to the new leader, which lacks them.
%% In the control, the leader has replaced them by then.
-spec unverified_ack(mode()) -> verdict().
unverified_ack(Mode) ->
    %% a gets 60 entries that it does not write yet, and b gets the first 20.
    stop_replica(c),
    ok = sys:suspend(log_writer(a)),
    publish(a, lists:seq(1, 20)),
    timer:sleep(500),
    stop_replica(b),
    publish(a, lists:seq(21, 60)),

    %% Without its name, a receives nothing from the others, and misses the election.
    OldLeader = whereis(a),
    ok = sys:suspend(OldLeader),
    true = unregister(a),
    ok = restart_replica(b),
    ok = restart_replica(c),
    ok = ra:trigger_election(id(b)),
    [_ | _] = read(b),
    true = register(a, OldLeader),

    %% a rejects the next entry, and b goes back. Its first batch has only entries that a has too.
    publish(b, [100]),
    ok = sys:suspend(b),
    take_turn(a),
    take_turn(b),
    stop_replica(c),
    publish(b, lists:seq(101, 150)),
    Order = case Mode of bug -> [a, log_writer(a)]; control -> [a, b, log_writer(a)] end,
    [begin ok = sys:resume(Name), timer:sleep(200) end || Name <- Order],
    stop_replica(a),
    ok = sys:resume(b),
    Confirmed = confirms(),
    io:format("Confirmed while c is down: ~w~n", [Confirmed]),
    stop_node(b),
    ok = restart_replica(a),
    ok = restart_replica(c),
    losses(Confirmed, c).

%% A leader that hands over takes the next term from a pre-vote, and later leads that term too.
%% In the control, there is no pre-vote.
-spec two_leaders(mode()) -> verdict().
two_leaders(Mode) ->
    ok = sys:suspend(b),
    ok = ra:transfer_leadership(id(a), id(b)),

    %% Without its name, a receives nothing from the others, and misses the election.
    OldLeader = whereis(a),
    true = unregister(a),
    ok = sys:resume(b),
    true = await(fun() -> leader_term(b) =/= none end, 5000),
    publish(b, [1, 2, 3, 4]),
    [_, _, _, _] = confirms(),

    %% c asks for pre-votes when it restarts. a answers only after b has ended that attempt.
    ok = sys:suspend(b),
    ok = sys:suspend(OldLeader),
    true = register(a, OldLeader),
    case Mode of
        bug -> stop_replica(c), ok = restart_replica(c);
        control -> ok
    end,
    timer:sleep(1000),
    ok = sys:resume(b),
    timer:sleep(500),
    ok = sys:resume(a),

    _ = await(fun() -> leader_term(a) =/= none end, ?CONDITION_TIMEOUT),
    Terms = [leader_term(a), leader_term(b)],
    publish(a, [101, 102]),
    Confirmed = confirms(),
    io:format("The terms that a and b lead: ~w. Confirmed by a: ~w~n", [Terms, Confirmed]),
    timer:sleep(10000),
    [io:format("~w has applied ~w~n", [Replica, applied(Replica)]) || Replica <- ?REPLICAS],
    case Terms of
        [Term, Term] when Term =/= none ->
            {bug, io_lib:format("a and b both led term ~b, and b lacks the confirmed messages ~w",
                                [Term, Confirmed -- applied(b)])};
        _ ->
            no_bug
    end.

%% A replica cannot start if it stopped after it wrote a snapshot's live entries, but before the snapshot.
%% In the control, it stops after the snapshot.
-spec snapshot_gap(mode()) -> verdict().
snapshot_gap(Mode) ->
    %% A snapshot of the empty queue leaves b with an empty log.
    First = snapshot(),
    true = await(fun() -> metric(b, snapshot_index) =:= First end, 5000),
    stop_replica(b),
    publish(a, [1]),
    {ok, ok, _} = ra:process_command(id(a), purge),
    publish(a, [2]),
    Second = snapshot(),

    %% b does not complete the snapshot before its live entry is on disk.
    restart_with_stalled_disk(b),
    ok = sys:resume(a),
    true = await(fun() -> metric(b, last_index) > First end, 30000),
    case Mode of
        bug -> ok = sys:suspend(b);
        control -> ok
    end,
    ok = sys:resume(log_writer(b)),
    timer:sleep(2000),
    io:format("b stops with the snapshot ~b. The leader has the snapshot ~b.~n",
              [metric(b, snapshot_index), Second]),

    Starts = [begin stop_node(b), restart_node(b) end || _ <- [1, 2]],
    io:format("Two starts of b return ~0P~n", [Starts, 20]),
    case Starts of
        [{error, _}, {error, _}] ->
            {bug, "b does not start again"};
        [ok, ok] ->
            true = await(fun() -> applied(b) =:= [2] end, 10000),
            no_bug
    end.

%% A follower saves a checkpoint after entries that it has not written, and then loses these entries.
%% In the control, it has written them.
-spec early_checkpoint(mode()) -> verdict().
early_checkpoint(Mode) ->
    case Mode of
        bug -> ok = sys:suspend(log_writer(b));
        control -> ok
    end,
    publish(a, lists:seq(1, 10)),
    {ok, _, _} = ra:process_command(id(a), checkpoint),
    publish(a, [11]),
    Confirmed = confirms(),
    io:format("b has written up to ~b. Its checkpoints are ~p.~n",
              [metric(b, last_written_index), filelib:wildcard("b/b/checkpoints/*")]),
    stop_node(b),
    _ = restart_node(b),
    case await(fun() -> applied(b) =:= Confirmed end, 60000) of
        true -> no_bug;
        false -> {bug, "b does not catch up in 60 s"}
    end.

%%% The state machine: a queue whose messages are live entries, as in a quorum queue

-spec init(map()) -> queue().
init(_) -> [].

-spec apply(map(), command(), queue()) -> {queue(), term(), list()}.
apply(#{index := Index}, {publish, Message}, Queue) -> {Queue ++ [{Index, Message}], ok, []};
apply(#{index := Index}, snapshot, Queue) -> {Queue, Index, [{release_cursor, Index, Queue}]};
apply(#{index := Index}, checkpoint, Queue) -> {Queue, Index, [{checkpoint, Index, Queue}]};
apply(_, purge, _) -> {[], ok, []};
apply(_, read, Queue) -> {Queue, messages(Queue), []}.

-spec live_indexes(queue()) -> [ra:index()].
live_indexes(Queue) -> [Index || {Index, _} <- Queue].

-spec messages(queue()) -> [message()].
messages(Queue) -> [Message || {_, Message} <- Queue].

%%% The client

%% Does not wait for confirms.
-spec publish(replica(), [message()]) -> ok.
publish(Replica, Messages) ->
    [ok = ra:pipeline_command(id(Replica), {publish, Message}, Message, normal) || Message <- Messages],
    timer:sleep(100).

%% Returns the messages that are confirmed until two seconds pass without a confirm.
-spec confirms() -> [message()].
confirms() ->
    receive
        {ra_event, _, {applied, Replies}} -> [Message || {Message, ok} <- Replies] ++ confirms()
    after 2000 -> []
    end.

%% Returns the leader's messages.
-spec read(replica()) -> [message()].
read(Replica) ->
    {ok, Messages, _} = ra:process_command(id(Replica), read, 30000),
    Messages.

-spec losses([message()], replica()) -> verdict().
losses(Confirmed, Replica) ->
    case Confirmed -- read(Replica) of
        [] -> no_bug;
        Lost -> {bug, io_lib:format("~b confirmed messages are lost", [length(Lost)])}
    end.

%% Returns the messages in this replica's own state.
-spec applied(replica()) -> [message()] | down.
applied(Replica) ->
    case ra:local_query(id(Replica), {?MODULE, messages, []}) of
        {ok, {_, Messages}, _} -> Messages;
        _ -> down
    end.

%% Makes the running replicas take a snapshot, and returns its index once a has written it.
-spec snapshot() -> ra:index().
snapshot() ->
    {ok, Index, _} = ra:process_command(id(a), snapshot),
    true = await(fun() -> metric(a, snapshot_index) =:= Index end, 5000),
    Index.

%%% The cluster

%% Leaves a as the leader.
-spec start_cluster() -> ok.
start_cluster() ->
    Directory = string:trim(os:cmd("mktemp -d")),
    ok = file:set_cwd(Directory),
    ok = logger:remove_handler(default),
    ok = logger:add_handler(file, logger_std_h, #{config => #{file => "ra.log"}}),
    ok = logger:set_primary_config(level, debug),
    {ok, _} = application:ensure_all_started(ra),
    {ok, Version} = application:get_key(ra, vsn),
    io:format("Ra ~s. The log is ~ts/ra.log.~n", [Version, Directory]),
    lists:foreach(fun start_system/1, ?REPLICAS),
    [ok = ra:start_server(system(Replica), replica_config(Replica)) || Replica <- ?REPLICAS],
    ok = ra:trigger_election(id(a)),
    [] = read(a),
    true = await(fun() -> lists:all(fun(Replica) -> metric(Replica, last_applied) >= 2 end, ?REPLICAS) end,
                 5000),
    ok.

%% The tick and the batch size are those of a quorum queue.
-spec replica_config(replica()) -> map().
replica_config(Replica) ->
    Uid = atom_to_binary(Replica),
    #{id => id(Replica),
      uid => Uid,
      cluster_name => queue,
      initial_members => [id(Member) || Member <- ?REPLICAS],
      machine => {module, ?MODULE, #{}},
      log_init_args => #{uid => Uid, min_snapshot_interval => 0, snapshot_interval => 0,
                         min_checkpoint_interval => 0},
      tick_timeout => 5000,
      max_append_entries_rpc_batch_size => 16}.

-spec start_system(replica()) -> ok.
start_system(Replica) ->
    Directory = filename:absname(atom_to_list(Replica)),
    Config = #{name => system(Replica),
               names => ra_system:derive_names(system(Replica)),
               data_dir => Directory,
               wal_data_dir => Directory},
    {ok, _} = ra_system:start(maps:merge(ra_system:default_config(), Config)),
    ok.

%% A suspended log writer loses its backlog, as it does when its node is killed.
-spec stop_node(replica()) -> ok.
stop_node(Replica) -> ok = ra_system:stop(system(Replica)).

-spec restart_node(replica()) -> ok | {error, term()}.
restart_node(Replica) ->
    start_system(Replica),
    restart_replica(Replica).

-spec stop_replica(replica()) -> ok.
stop_replica(Replica) -> ok = ra:stop_server(system(Replica), id(Replica)).

-spec restart_replica(replica()) -> ok | {error, term()}.
restart_replica(Replica) -> ra:restart_server(system(Replica), id(Replica)).

%% Suspends the leader a first, so that nothing is written in between. The caller resumes it.
-spec restart_with_stalled_disk(replica()) -> ok.
restart_with_stalled_disk(Replica) ->
    ok = sys:suspend(a),
    ok = restart_replica(Replica),
    ok = sys:suspend(log_writer(Replica)).

%% Lets a suspended replica handle what has reached it.
-spec take_turn(replica()) -> ok.
take_turn(Replica) ->
    ok = sys:resume(Replica),
    timer:sleep(200),
    ok = sys:suspend(Replica).

-spec leader_term(replica()) -> pos_integer() | none.
leader_term(Replica) ->
    case ra:key_metrics(id(Replica)) of
        #{state := leader, term := Term} -> Term;
        _ -> none
    end.

-spec metric(replica(), atom()) -> integer().
metric(Replica, Name) -> maps:get(Name, ra:key_metrics(id(Replica))).

%% Returns whether the condition held within about this many milliseconds.
-spec await(fun(() -> boolean()), integer()) -> boolean().
await(_, Timeout) when Timeout =< 0 -> false;
await(Condition, Timeout) ->
    Condition() orelse begin timer:sleep(10), await(Condition, Timeout - 10) end.

-spec id(replica()) -> ra:server_id().
id(Replica) -> {Replica, node()}.

-spec system(replica()) -> atom().
system(Replica) -> list_to_atom("node_" ++ atom_to_list(Replica)).

-spec log_writer(replica()) -> atom().
log_writer(Replica) -> maps:get(wal, ra_system:derive_names(system(Replica))).
