#!/usr/bin/env escript
%% Reproduces five bugs on an unmodified Ra, with its own timers. The script only stops, suspends and
%% disconnects replicas.
%%
%%   ERL_LIBS=path/to/rabbitmq/plugins escript ra-bugs.escript BUG [--control]
%%
%% BUG is a name in bugs/0. The script needs ra-cluster.hrl next to it, which describes the cluster and the exit codes.
-module(ra_bugs).
-mode(compile).
-include("ra-cluster.hrl").

%% Ra's default for await_condition_timeout, in milliseconds.
-define(CONDITION_TIMEOUT, 30000).

-spec bugs() -> [{string(), steps()}].
bugs() ->
    [{"unwritten-ack", fun unwritten_ack/1},
     {"unverified-ack", fun unverified_ack/1},
     {"two-leaders", fun two_leaders/1},
     {"snapshot-gap", fun snapshot_gap/1},
     {"early-checkpoint", fun early_checkpoint/1}].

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

%% Lets a suspended replica handle what has reached it.
-spec take_turn(replica()) -> ok.
take_turn(Replica) ->
    ok = sys:resume(Replica),
    timer:sleep(200),
    ok = sys:suspend(Replica).
