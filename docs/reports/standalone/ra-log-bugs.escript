#!/usr/bin/env escript
%% Reproduces bugs in the log of an unmodified Ra, with its own timers. The script only stops, kills, suspends and
%% disconnects processes, drops messages as a broken connection does, and rolls the WAL over.
%%
%%   ERL_LIBS=path/to/rabbitmq/plugins escript ra-log-bugs.escript BUG [--control]
%%
%% BUG is a name in bugs/0. The script needs ra-cluster.hrl next to it, which describes the cluster and the exit codes.
-module(ra_log_bugs).
-mode(compile).
-include("ra-cluster.hrl").

%% How long a step may take, in milliseconds.
-define(STEP_TIMEOUT, 20000).

-spec bugs() -> [{string(), steps()}].
bugs() ->
    [{"flushed-ack", fun flushed_ack/1},
     {"flushed-ack-restart", fun flushed_ack_restart/1},
     {"outdated-ack-leader", fun outdated_leader/1},
     {"restored-segment", fun restored_segment/1},
     {"unwritten-overwrite", fun(Mode) -> unwritten_overwrite(restart, Mode) end},
     {"unwritten-overwrite-resend", fun(Mode) -> unwritten_overwrite(resend, Mode) end},
     {"unwritten-overwrite-shorter", fun shorter_overwrite/1},
     {"failed-write", fun failed_write/1},
     {"failed-write-start", fun failed_write_start/1},
     {"failed-write-table", fun failed_write_table/1},
     {"missed-resend", fun(Mode) -> missed_resend(next_segment, Mode) end},
     {"missed-resend-same-segment", fun(Mode) -> missed_resend(same_segment, Mode) end},
     {"missed-resend-first-segment", fun(Mode) -> missed_resend(first_segment, Mode) end},
     {"crash-without-log-writer", fun leader_without_log_writer/1},
     {"crash-without-log-writer-follower", fun follower_without_log_writer/1},
     {"snapshot-overwrite", fun snapshot_overwrite/1},
     {"snapshot-tail", fun snapshot_tail/1},
     {"snapshot-tail-skip", fun snapshot_skip/1}].

%%% The bugs

%% A follower acks entries that it has replaced, when the segment writer reports that it has flushed them.
%% In the control, the flush ends before they are replaced.
-spec flushed_ack(mode()) -> verdict().
flushed_ack(Mode) ->
    start_flush(Mode),
    %% c votes, but writes nothing, so that b commits nothing without a.
    elect_b_without_a([c]),
    stop_node(c),
    resume_with_stalled_disk(a),
    publish(b, lists:seq(101, 200)),
    wait_until(fun() -> metric(a, last_index) =:= metric(b, last_index) end),
    %% A confirm at this point has another cause, and does not count.
    io:format("Confirmed while c is down and a writes nothing: ~w~n", [confirms()]),
    ok = sys:suspend(b),
    finish_flush(a),
    stop_node(a),
    ok = sys:resume(b),
    Confirmed = confirms(),
    io:format("Confirmed after a's flush: ~w~n", [Confirmed]),

    %% a has lost the backlog of its log writer, and forms a majority with c.
    stop_node(b),
    ok = restart_node(a),
    ok = restart_node(c),
    losses(Confirmed, a).

%% After the same flush, the follower saves an applied index that covers the replaced entries on its disk.
-spec flushed_ack_restart(mode()) -> verdict().
flushed_ack_restart(Mode) ->
    start_flush(Mode),
    elect_b_without_a([]),
    replace_uncommitted([101, 102, 103]),
    finish_flush(a),
    stop_node(a),
    ok = restart_node(a),
    case applied(a) -- read(b) of
        [] -> no_bug;
        Uncommitted -> {bug, io_lib:format("a has applied ~w, which were never committed", [Uncommitted])}
    end.

%% A follower that has not written the entries that replace its own is elected, and counts itself as a copy of later
%% ones. In the control, its disk stalls only after it has written the replacements.
-spec outdated_leader(mode()) -> verdict().
outdated_leader(Mode) ->
    write_uncommitted(lists:seq(1, 60)),
    %% c votes, but writes nothing, so that it cannot win the next election.
    elect_b_without_a([c]),
    stop_node(c),
    resume_with_stalled_disk(a),
    publish(b, [101]),
    wait_until(fun() -> metric(a, last_index) =:= metric(b, last_index) end),
    Mode =:= control andalso
        begin ok = sys:resume(log_writer(a)), await_written(a), ok = sys:suspend(log_writer(a)) end,
    io:format("a's log ends at index ~b, and it has written ~b.~n",
              [metric(a, last_index), metric(a, last_written_index)]),
    stop_node(b),
    _ = confirms(),

    ok = restart_node(c),
    ok = ra:trigger_election(id(a)),
    wait_until(fun() -> leader_term(a) =/= none end),
    publish(a, [102]),
    case lists:member(102, confirms()) of
        true -> {bug, "a has confirmed a message that only c has on disk"};
        false -> no_bug
    end.

%% After a snapshot, a restart restores the end of a segment that fewer entries had replaced. The replica then votes
%% for a log that lacks commits. In the control, the replaced entries were never flushed.
-spec restored_segment(mode()) -> verdict().
restored_segment(Mode) ->
    write_uncommitted(lists:seq(1, 9)),
    Mode =:= bug andalso begin roll_over(a), finish_flush(a) end,
    elect_b_without_a([]),
    ok = sys:resume(a),
    publish(b, [101]),
    [101] = confirms(),
    await_written(c),
    stop_replica(c),
    {ok, ok, _} = ra:process_command(id(b), purge),
    Snapshot = snapshot(),
    stop_replica(b),

    stop_replica(a),
    ok = restart_replica(a),
    io:format("a's snapshot ends at index ~b, and its log at ~b.~n", [Snapshot, metric(a, last_index)]),
    ok = restart_replica(c),
    wait_until(fun() -> leader_term(a) =/= none orelse leader_term(c) =/= none end),
    case leader_term(c) of
        none -> no_bug;
        _ -> {bug, "c leads, although it lacks the confirmed purge"}
    end.

%% A follower never writes entries that replace written ones, if its log writer crashes with them in its mailbox.
%% Either the follower then restarts, or the new log writer asks it to resend.
%% In the control, the log writer crashes after it has written them.
-spec unwritten_overwrite(restart | resend, mode()) -> verdict().
unwritten_overwrite(Recovery, Mode) ->
    lose_replacements(lists:seq(101, 110), Mode),
    case Recovery of
        restart -> stop_replica(a), ok = restart_replica(a);
        resend -> ok
    end,
    publish(b, [111]),
    Expected = read(b),
    wait_until(fun() -> applied(a) =:= Expected end),
    await_written(a),

    %% The flush removes the entries from memory, and the restart reads them from disk.
    roll_over(a),
    finish_flush(a),
    stop_replica(a),
    ok = restart_replica(a),
    divergence(112).

%% Publishes a last message to b, and compares the replicas.
-spec divergence(message()) -> verdict().
divergence(Last) ->
    publish(b, [Last]),
    wait_until(fun() -> lists:all(fun(Replica) -> lists:member(Last, applied(Replica)) end, ?REPLICAS) end),
    [io:format("~w has applied ~w~n", [Replica, applied(Replica)]) || Replica <- ?REPLICAS],
    case applied(a) =:= applied(b) of
        true -> no_bug;
        false -> {bug, "the replicas have diverged"}
    end.

%% If the new entries are fewer than the old ones, the follower does not start again.
-spec shorter_overwrite(mode()) -> verdict().
shorter_overwrite(Mode) ->
    lose_replacements([101], Mode),
    stop_replica(a),
    restart_replica(a),
    case await(fun() -> applied(a) =:= [101] end, ?STEP_TIMEOUT) of
        true -> no_bug;
        false -> {bug, "a does not start again"}
    end.

-spec lose_replacements([pos_integer()], mode()) -> term().
lose_replacements(Messages, Mode) ->
    write_uncommitted(lists:seq(1, 5)),
    elect_b_without_a([]),
    replace_uncommitted(Messages),
    case Mode of
        bug -> ok;
        control -> ok = sys:resume(log_writer(a)), await_written(a)
    end,
    kill_log_writer(a),
    restart_log_writer(a).

%% A follower takes the terms of entries that it has failed to write for those of the entries in its log.
%% In the control, its log writer is back before the entries arrive.
-spec failed_write(mode()) -> verdict().
failed_write(Mode) ->
    write_uncommitted(lists:seq(1, 5)),
    Uncommitted = metric(a, last_index),
    %% The first request of the new leader has no entries. It is the last one that a receives before its restart.
    Follower = whereis(a),
    true = unregister(a),
    true = register(a, self()),
    ok = restart_replica(b),
    ok = restart_replica(c),
    ok = ra:trigger_election(id(b)),
    receive {'$gen_cast', {append_entries_rpc, _, _, _, _, _, []}} = First -> Follower ! First end,
    publish(b, lists:seq(101, 110)),
    _ = read(b),
    ok = sys:suspend(b),
    true = unregister(a),
    true = register(a, Follower),
    wait_until(fun() -> metric(a, last_index) < Uncommitted end),
    stop_replica(a),
    ok = restart_replica(a),

    kill_log_writer(a),
    Mode =:= control andalso restart_log_writer(a),
    ok = sys:resume(b),
    publish(b, [111]),
    timer:sleep(1000),
    Mode =:= bug andalso restart_log_writer(a),
    divergence(112).

%% An entry that a follower has failed to write stays in a mem table, and hides its segments at its next start.
%% In the control, the log writer is back before that entry arrives.
-spec failed_write_start(mode()) -> verdict().
failed_write_start(Mode) ->
    await_written(b),
    kill_log_writer(b),
    Mode =:= control andalso restart_log_writer(b),
    publish(a, [1]),

    %% b is cut off until it needs a snapshot, for which it opens another mem table.
    Follower = whereis(b),
    true = unregister(b),
    Mode =:= bug andalso restart_log_writer(b),
    {ok, ok, _} = ra:process_command(id(a), purge),
    Index = snapshot(),
    true = register(b, Follower),
    publish(a, [2]),
    wait_until(fun() -> metric(b, snapshot_index) =:= Index andalso applied(b) =:= [2] end),
    await_written(b),
    roll_over(b),
    finish_flush(b),
    publish(a, [3]),
    stop_replica(b),
    restart_replica(b),
    case await(fun() -> applied(b) =:= [2, 3] end, 5000) of
        true -> no_bug;
        false -> {bug, "b does not start again"}
    end.

%% A follower opens a mem table for entries that it then fails to write, and takes it for its latest after a restart.
%% In the control, the log writer is back before the entries arrive.
-spec failed_write_table(mode()) -> verdict().
failed_write_table(Mode) ->
    write_uncommitted(lists:seq(1, 5)),
    elect_b_without_a([]),
    publish(b, lists:seq(101, 110)),
    kill_log_writer(a),
    Mode =:= control andalso restart_log_writer(a),
    ok = sys:resume(a),
    publish(b, [111]),
    timer:sleep(1000),

    %% The writer's recovery flushes the old table, which a then uses for the next attempt.
    ok = sys:suspend(b),
    Mode =:= bug andalso restart_log_writer(a),
    finish_flush(a),
    ok = sys:resume(b),
    publish(b, lists:seq(112, 120)),
    true = await(fun() -> applied(a) =:= lists:seq(101, 120) end, 2 * ?STEP_TIMEOUT),
    await_written(a),
    roll_over(a),
    finish_flush(a),
    stop_replica(a),
    restart_replica(a),
    publish(b, [121]),
    case await(fun() -> applied(a) =:= lists:seq(101, 121) end, 10000) of
        true -> no_bug;
        false -> {bug, io_lib:format("a does not follow again, and is ~w", [applied(a)])}
    end.

%% A follower never writes the entries after its snapshot, if its log writer crashes with them in its mailbox and the
%% follower restarts after its next write. In the control, it restarts once that write is confirmed.
-spec missed_resend(first_segment | same_segment | next_segment, mode()) -> verdict().
missed_resend(Place, Mode) ->
    %% The segment writer does not continue a segment of more than 1 KB that a snapshot covers.
    Place =:= next_segment andalso publish(a, [1 bsl 16000]),
    {ok, ok, _} = ra:process_command(id(a), purge),
    Place =/= first_segment andalso begin await_written(b), roll_over(b), finish_flush(b) end,
    Index = snapshot(),
    wait_until(fun() -> metric(b, snapshot_index) =:= Index end),
    await_written(b),
    ok = sys:suspend(log_writer(b)),
    publish(a, lists:seq(1, 5)),
    kill_log_writer(b),
    restart_log_writer(b),

    ok = sys:suspend(log_writer(b)),
    publish(a, [6]),
    Mode =:= control andalso begin ok = sys:resume(log_writer(b)), await_written(b) end,
    stop_replica(b),
    ok = sys:resume(log_writer(b)),
    ok = restart_replica(b),
    publish(a, [7]),
    await_written(b),

    %% The flush removes the entries from memory, and the restart reads them from disk.
    roll_over(b),
    finish_flush(b),
    stop_replica(b),
    restart_replica(b),
    case await(fun() -> applied(b) =:= lists:seq(1, 7) end, 5000) of
        true -> no_bug;
        false -> {bug, io_lib:format("a has applied ~w, but b: ~w", [applied(a), applied(b)])}
    end.

%% A leader crashes if it learns the status of a monitored node while its log writer is down, and stays down.
%% In the control, the log writer is back by then.
-spec leader_without_log_writer(mode()) -> verdict().
leader_without_log_writer(Mode) ->
    %% Ra reports a node's status to the leader as soon as the machine monitors that node.
    [ok = sys:suspend(Follower) || Follower <- [b, c]],
    Index = metric(a, last_index) + 1,
    ok = ra:pipeline_command(id(a), {monitor, 'client@nowhere'}),
    wait_until(fun() -> metric(a, last_written_index) =:= Index end),
    without_log_writer(a, Mode, [b, c], fun() -> metric(a, last_applied) > Index end).

%% A follower crashes if it receives a snapshot's live entries while its log writer is down, and stays down.
%% In the control, the log writer is back by then.
-spec follower_without_log_writer(mode()) -> verdict().
follower_without_log_writer(Mode) ->
    stop_replica(b),
    publish(a, [1]),
    Index = snapshot(),
    ok = sys:suspend(a),
    ok = restart_replica(b),
    without_log_writer(b, Mode, [a], fun() -> metric(b, snapshot_index) =:= Index end).

%% The late result of an earlier term's snapshot sender makes the leader run two senders, and the follower crashes.
%% In the control, the old sender is killed before it passes its result on.
-spec snapshot_overwrite(mode()) -> verdict().
snapshot_overwrite(Mode) ->
    %% b stalls just before it completes the first snapshot.
    stop_replica(b),
    publish(a, [1]),
    First = snapshot(),
    restart_with_stalled_disk(b),
    ok = sys:resume(a),
    wait_until(fun() -> snapshot_sender() =/= none andalso metric(b, last_index) =:= First - 1 end),
    OldSender = snapshot_sender(),
    timer:sleep(500),
    ok = sys:suspend(b),
    ok = sys:resume(log_writer(b)),

    %% a leads a later term, and takes the second snapshot.
    publish(a, [2]),
    transfer_leadership(a, c),
    transfer_leadership(c, a),
    Second = snapshot(),

    %% b completes the first snapshot, and rejects the entries of the new term.
    ok = sys:suspend(a),
    true = erlang:suspend_process(OldSender),
    ok = sys:resume(b),
    wait_until(fun() -> metric(b, snapshot_index) =:= First end),
    timer:sleep(500),
    ok = sys:suspend(b),
    ok = sys:suspend(log_writer(b)),
    ok = sys:resume(a),
    wait_until(fun() -> snapshot_sender() =/= none end),
    true = case Mode of bug -> erlang:resume_process(OldSender); control -> exit(OldSender, kill) end,
    wait_until(fun() -> not is_process_alive(OldSender) end),
    timer:sleep(1000),

    Monitor = monitor(process, b),
    ok = sys:resume(b),
    receive
        {'DOWN', Monitor, _, _, {{badmatch, {error, overwriting}}, _} = Reason} ->
            ok = sys:resume(log_writer(b)),
            io:format("b catches up after its restart: ~w~n", [await(fun() -> applied(b) =:= [1, 2] end, 60000)]),
            {bug, io_lib:format("b crashed with ~0P", [Reason, 7])}
    after 5000 ->
        ok = sys:resume(log_writer(b)),
        wait_until(fun() -> metric(b, snapshot_index) =:= Second end),
        no_bug
    end.

%% A follower that stops while it receives a snapshot joins its uncommitted entries to the snapshot's live ones.
%% In the control, it stops after the snapshot is complete.
-spec snapshot_tail(mode()) -> verdict().
snapshot_tail(Mode) ->
    write_uncommitted(lists:seq(1, 5)),
    stop_replica(a),
    ok = restart_replica(b),
    ok = restart_replica(c),
    ok = ra:trigger_election(id(b)),
    _ = read(b),
    interrupt_snapshot(Mode),
    stop_node(a),
    ok = restart_node(a),
    divergence(111).

%% If it has a segment and no later entries, it skips the entries before the live ones instead.
-spec snapshot_skip(mode()) -> verdict().
snapshot_skip(Mode) ->
    publish(a, [1]),
    snapshot(),
    await_written(a),
    roll_over(a),
    finish_flush(a),
    stop_replica(a),
    ok = ra:trigger_election(id(b)),
    {ok, ok, _} = ra:process_command(id(b), purge, ?STEP_TIMEOUT),
    leader_term(b) =:= none andalso transfer_leadership(c, b),
    interrupt_snapshot(Mode),
    ok = restart_replica(a),
    divergence(111).

%% The leader b sends a snapshot with 101 to 110 to the stopped replica a, which stops again.
-spec interrupt_snapshot(mode()) -> ok.
interrupt_snapshot(Mode) ->
    publish(b, lists:seq(101, 109)),
    {ok, Index, _} = ra:process_command(id(b), {snapshot, 110}),
    wait_until(fun() -> metric(b, snapshot_index) =:= Index end),

    %% a completes the snapshot only when it has written the live entries.
    ok = sys:suspend(b),
    ok = restart_replica(a),
    Mode =:= bug andalso sys:suspend(log_writer(a)),
    ok = sys:resume(b),
    wait_until(fun() -> metric(a, case Mode of bug -> last_index; control -> snapshot_index end) =:= Index end),
    stop_replica(a),
    ok = sys:resume(log_writer(a)),
    await_log_writer(a),

    %% In this term, b would send the snapshot again. In a later one, it believes the end of a's log.
    transfer_leadership(b, c),
    transfer_leadership(c, b).

%%% Uncommitted entries

%% Leaves these messages on the disk of the leader a alone, and b and c stopped.
-spec write_uncommitted([message()]) -> ok.
write_uncommitted(Messages) ->
    lists:foreach(fun(Follower) -> await_written(Follower), stop_replica(Follower) end, [b, c]),
    Last = metric(a, last_index) + length(Messages),
    publish(a, Messages),
    wait_until(fun() -> metric(a, last_written_index) =:= Last end).

%% Without its name, a receives nothing from the others, and misses the election. It is left suspended,
%% as are the log writers of the Stalled replicas.
-spec elect_b_without_a([replica()]) -> ok.
elect_b_without_a(Stalled) ->
    OldLeader = whereis(a),
    ok = sys:suspend(OldLeader),
    true = unregister(a),
    ok = restart_replica(b),
    ok = restart_replica(c),
    [ok = sys:suspend(log_writer(Replica)) || Replica <- Stalled],
    ok = ra:trigger_election(id(b)),
    wait_until(fun() -> leader_term(b) =/= none end),
    %% a also misses b's first requests, of which an empty one would truncate its log.
    _ = sys:get_state(b),
    true = register(a, OldLeader),
    ok.

%% Publishes to b, and returns when a has applied these messages without writing them.
-spec replace_uncommitted([message()]) -> ok.
replace_uncommitted(Messages) ->
    resume_with_stalled_disk(a),
    publish(b, Messages),
    wait_until(fun() -> applied(a) =:= Messages end).

-spec resume_with_stalled_disk(replica()) -> ok.
resume_with_stalled_disk(Replica) ->
    ok = sys:suspend(log_writer(Replica)),
    ok = sys:resume(Replica).

%% Hands 60 uncommitted messages to a's segment writer, which flushes them only in the control.
-spec start_flush(mode()) -> ok.
start_flush(Mode) ->
    write_uncommitted(lists:seq(1, 60)),
    ok = sys:suspend(process(a, segment_writer)),
    roll_over(a),
    case Mode of
        bug -> ok;
        control -> finish_flush(a)
    end.

-spec await_written(replica()) -> ok.
await_written(Replica) ->
    wait_until(fun() -> metric(Replica, last_written_index) =:= metric(Replica, last_index) end).

%%% The log writer and the segment writer

%% Kills the replica's log writer, and resumes the suspended replicas. IsDone tells that it has survived.
-spec without_log_writer(replica(), mode(), [replica()], fun(() -> boolean())) -> verdict().
without_log_writer(Replica, Mode, Suspended, IsDone) ->
    Monitor = monitor(process, Replica),
    Supervisor = supervisor(Replica),
    kill_log_writer(Replica),
    case Mode of
        bug -> ok;
        control -> restart_log_writer(Replica)
    end,
    [ok = sys:resume(Other) || Other <- Suspended],
    receive
        {'DOWN', Monitor, _, _, Reason} ->
            Crashed = erlang:monotonic_time(millisecond),
            io:format("~w crashes with ~0P~n", [Replica, Reason, 9]),
            wait_until(fun() -> not is_process_alive(Supervisor) end),
            io:format("Its supervisor gives up within ~b ms.~n", [erlang:monotonic_time(millisecond) - Crashed]),
            restart_log_writer(Replica),
            stays_down(Replica)
    after 10000 ->
        restart_log_writer(Replica),
        wait_until(IsDone),
        no_bug
    end.

-spec stays_down(replica()) -> verdict().
stays_down(Replica) ->
    timer:sleep(15000),
    undefined = whereis(Replica),
    io:format("ra:restart_server/2 returns ~w.~n", [restart_replica(Replica)]),
    {bug, io_lib:format("~w was still down 15 s after its log writer was back", [Replica])}.

%% Suspends its supervisor, so that the log writer stays down until restart_log_writer/1.
-spec kill_log_writer(replica()) -> ok.
kill_log_writer(Replica) ->
    Supervisor = supervisor(log_writer(Replica)),
    put({supervisor, Replica}, Supervisor),
    ok = sys:suspend(Supervisor),
    true = exit(whereis(log_writer(Replica)), kill),
    wait_until(fun() -> whereis(log_writer(Replica)) =:= undefined end).

-spec restart_log_writer(replica()) -> ok.
restart_log_writer(Replica) ->
    ok = sys:resume(get({supervisor, Replica})),
    wait_until(fun() -> whereis(log_writer(Replica)) =/= undefined end),
    await_log_writer(Replica).

-spec roll_over(replica()) -> ok.
roll_over(Replica) ->
    ok = ra_log_wal:force_roll_over(log_writer(Replica)),
    await_log_writer(Replica).

%% Returns when the log writer has handled its mailbox.
-spec await_log_writer(replica()) -> ok.
await_log_writer(Replica) ->
    {ok, _} = ra_log_wal:last_writer_seq(log_writer(Replica), atom_to_binary(Replica)),
    ok.

%% Resumes the segment writer, and returns when the replica has handled its report.
-spec finish_flush(replica()) -> ok.
finish_flush(Replica) ->
    ok = sys:resume(process(Replica, segment_writer)),
    ok = ra_log_segment_writer:await(process(Replica, segment_writer)),
    {ok, _, _} = ra:member_overview(id(Replica)),
    ok.

%%% The replicas

%% Returns the supervisor of a registered process.
-spec supervisor(atom()) -> pid().
supervisor(Name) ->
    {parent, Supervisor} = process_info(whereis(Name), parent),
    Supervisor.

-spec transfer_leadership(replica(), replica()) -> ok.
transfer_leadership(From, To) ->
    wait_until(fun() -> metric(To, last_written_index) =:= metric(From, last_index) end),
    wait_until(fun() -> ra:transfer_leadership(id(From), id(To)) =:= ok end),
    wait_until(fun() -> leader_term(To) =/= none end),
    _ = read(To),
    ok.

%% Returns the process that, as far as a knows, sends a snapshot to b.
-spec snapshot_sender() -> pid() | none.
snapshot_sender() ->
    {ok, #{cluster := Peers}, _} = ra:member_overview(id(a)),
    case maps:get(id(b), Peers) of
        #{status := {sending_snapshot, Sender, _}} -> Sender;
        _ -> none
    end.

-spec wait_until(fun(() -> boolean())) -> ok.
wait_until(Condition) ->
    case await(Condition, ?STEP_TIMEOUT) of
        true -> ok;
        false -> error({timeout, Condition})
    end.
