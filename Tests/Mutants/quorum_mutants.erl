-module(quorum_mutants).
%% Replication bugs for the quorum queues of RabbitMQ 4.2.5. plant.erl describes the format.
-compile([export_all, nowarn_export_all]).
-import(mutant, [hit/1, changed/2, field/3, with/4]).

%%% Elections

vote_ignores_log() -> {ra_server, is_candidate_log_up_to_date, 3}.
vote_ignores_log(Original, Arguments) -> changed(apply(Original, Arguments), true).

vote_ignores_last_term() -> {ra_server, is_candidate_log_up_to_date, 3}.
vote_ignores_last_term(Original, [Index, _, {Own, _}] = Arguments) when Index >= Own ->
    changed(apply(Original, Arguments), true).

vote_ignores_last_index() -> {ra_server, is_candidate_log_up_to_date, 3}.
vote_ignores_last_index(Original, [_, Term, {_, Term}] = Arguments) ->
    changed(apply(Original, Arguments), true).

votes_twice() -> {ra_server, handle_follower, 2}.
votes_twice(Original, [{request_vote_rpc, Term, Candidate, _, _} = Request,
                       #{current_term := Term, voted_for := {_, _} = Other} = State])
  when Other =/= Candidate ->
    hit(Original(Request, State#{voted_for := undefined})).

candidate_votes_for_rival() -> {ra_server, handle_candidate, 2}.
candidate_votes_for_rival(_, [{request_vote_rpc, Term, _, _, _}, #{current_term := Term} = State]) ->
    hit({candidate, State, [{reply, {request_vote_result, Term, true}}]}).

vote_not_stored() -> {ra_log_meta, store_sync, 4}.
vote_not_stored(Original, [Store, Id, voted_for, {_, _}]) ->
    hit(Original(Store, Id, voted_for, undefined)).

term_not_stored() -> {ra_log_meta, store, 4}.
term_not_stored(_, [_, _, current_term, Term]) when Term > 1 -> hit(ok).

minority_elects() -> {ra_server, required_quorum, 1}.
minority_elects(Original, [Cluster]) -> changed(Original(Cluster), max(1, Original(Cluster) - 1)).

follows_stale_leader() -> {ra_server, handle_follower, 2}.
follows_stale_leader(Original, [{append_entries_rpc, Old, _, _, _, _, _} = Request,
                                #{current_term := Term} = State]) when Old < Term ->
    Original(Request, hit(State#{current_term := Old})).

%%% Log matching

previous_term_unchecked() -> {ra_server, has_log_entry_or_snapshot, 3}.
previous_term_unchecked(Original, Arguments) ->
    case apply(Original, Arguments) of
        {term_mismatch, _, Log} -> hit({entry_ok, Log});
        Result -> Result
    end.

keeps_conflicting_entries() -> {ra_log, exists, 2}.
keeps_conflicting_entries(Original, [{Index, _} = Entry, Log]) ->
    {Exists, Next} = Original(Entry, Log),
    {changed(Exists, Exists orelse Index < ra_log:next_index(Log)), Next}.

applies_unmatched_entries() -> {ra_server, handle_follower, 2}.
applies_unmatched_entries(Original, [{append_entries_rpc, _, _, Commit, _, _, _} = Request, State]) ->
    {Role, #{last_applied := Right} = Next, Effects} = Original(Request, State),
    {#{last_applied := Wrong} = Applied, More} = ra_server:apply_to(Commit, Next, []),
    changed(Right, Wrong),
    {Role, Applied, Effects ++ More}.

recovery_applies_whole_log() -> {ra_server, recover, 1}.
recovery_applies_whole_log(Original, [#{log := Log, commit_index := Commit} = State]) ->
    Original(State#{commit_index := changed(Commit, ra_log:next_index(Log) - 1)}).

%%% Commit

leader_commits_alone() -> {ra_server, agreed_commit, 1}.
leader_commits_alone(Original, [Indexes]) -> changed(Original(Indexes), lists:max(Indexes)).

half_is_a_majority() -> {ra_server, agreed_commit, 1}.
half_is_a_majority(Original, [Indexes]) when length(Indexes) rem 2 =:= 0 ->
    changed(Original(Indexes), Original(tl(lists:sort(Indexes)))).

commits_earlier_terms() -> {ra_server, increment_commit_index, 1}.
commits_earlier_terms(Original, [State]) ->
    #{commit_index := Right} = Next = Original(State),
    Stored = ra_server:agreed_commit(ra_server:match_indexes(State)),
    Next#{commit_index := changed(Right, max(Right, Stored))}.

counts_sent_entries() -> {ra_server, match_indexes, 1}.
counts_sent_entries(Original, [#{cluster := Cluster} = State]) ->
    Sent = maps:map(fun(_, #{next_index := Next} = Peer) -> Peer#{match_index := Next - 1} end, Cluster),
    changed(Original(State), Original(State#{cluster := Sent})).

new_leader_assumes_match() -> {ra_server, initialise_peers, 1}.
new_leader_assumes_match(Original, [State]) ->
    #{cluster := Cluster} = Next = Original(State),
    Assume = fun(_, #{next_index := Index} = Peer) -> Peer#{match_index := Index} end,
    hit(Next#{cluster := maps:map(Assume, Cluster)}).

%%% Durability

follower_acks_before_write() -> {ra_server, append_entries_reply, 3}.
follower_acks_before_write(Original, [Term, true, State]) ->
    Reply = Original(Term, true, State),
    {Index, LastTerm} = ra_server:last_idx_term(State),
    changed(Reply, with(ra_server, last_index, Index, with(ra_server, last_term, LastTerm, Reply))).

leader_counts_unwritten() -> {ra_server, match_indexes, 1}.
leader_counts_unwritten(Original, [#{log := Log} = State]) ->
    {Written, _} = ra_log:last_written(Log),
    [changed(Written, ra_log:next_index(Log) - 1) | lists:delete(Written, Original(State))].

lost_writes_not_repeated() -> {ra_log, resend_from, 2}.
lost_writes_not_repeated(_, [_, Log]) -> hit(Log).

%%% Snapshots

truncates_unacked_messages() -> {rabbit_fifo, smallest_raft_index, 1}.
truncates_unacked_messages(Original, [Queue]) ->
    changed(Original(Queue), Original(with(rabbit_fifo, ra_indexes, rabbit_fifo_index:empty(), Queue))).

snapshot_has_older_index() -> {ra_server, checkpoint, 3}.
snapshot_has_older_index(Original, [Index, Queue, State]) -> Original(hit(Index - 1), Queue, State).

snapshot_lacks_publishers() -> {ra_server, checkpoint, 3}.
snapshot_lacks_publishers(Original, [Index, Queue, State]) ->
    Original(Index, changed(Queue, with(rabbit_fifo, enqueuers, #{}, Queue)), State).

snapshot_lacks_requeued() -> {ra_server, checkpoint, 3}.
snapshot_lacks_requeued(Original, [Index, Queue, State]) ->
    changed(lqueue:len(field(rabbit_fifo, returns, Queue)), 0),
    Original(Index, with(rabbit_fifo, returns, lqueue:new(), Queue), State).

install_keeps_old_state() -> {ra_server, handle_receive_snapshot, 2}.
install_keeps_old_state(Original, [Request, #{machine_state := Old} = State]) ->
    {Role, #{machine_state := New} = Next, Effects} = Original(Request, State),
    {Role, Next#{machine_state := changed(New, Old)}, Effects}.

%%% Membership

follower_keeps_old_members() -> {ra_server, handle_follower, 2}.
follower_keeps_old_members(Original, [Request, #{cluster := Old} = State]) ->
    {Role, #{cluster := New} = Next, Effects} = Original(Request, State),
    {Role, Next#{cluster := changed(New, maps:merge(Old, New))}, Effects}.

install_keeps_old_members() -> {ra_server, handle_receive_snapshot, 2}.
install_keeps_old_members(Original, [Request, #{cluster := Old} = State]) ->
    {Role, #{cluster := New} = Next, Effects} = Original(Request, State),
    {Role, Next#{cluster := changed(New, maps:merge(Old, New))}, Effects}.

restart_forgets_members() -> {ra_server, recover, 1}.
restart_forgets_members(Original, [#{cluster := Initial} = State]) ->
    #{cluster := Recovered} = Next = Original(State),
    Next#{cluster := changed(Recovered, Initial)}.

counts_non_voters() -> {ra_server, match_indexes, 1}.
counts_non_voters(Original, [#{cluster := Cluster} = State]) ->
    Voters = maps:map(fun(_, Member) -> maps:remove(voter_status, Member) end, Cluster),
    changed(Original(State), Original(State#{cluster := Voters})).

overlapping_member_changes() -> {ra_server, append_log_leader, 3}.
overlapping_member_changes(Original, [{Type, _, _, _} = Command,
                                      #{cluster_change_permitted := false} = State, Effects])
  when Type =:= '$ra_join'; Type =:= '$ra_leave' ->
    Original(Command, hit(State#{cluster_change_permitted := true}), Effects).

%%% Resends

resend_enqueued_twice() -> {rabbit_fifo, maybe_enqueue, 8}.
resend_enqueued_twice(Original, [Index, Time, _, _ | Rest] = Arguments) ->
    case apply(Original, Arguments) of
        {duplicate, _, _} -> hit(apply(Original, [Index, Time, undefined, undefined | Rest]));
        Result -> Result
    end.

sequence_gap_accepted() -> {rabbit_fifo, maybe_enqueue, 8}.
sequence_gap_accepted(Original, [_, _, Channel, Sequence | _] = Arguments) ->
    case apply(Original, Arguments) of
        {out_of_sequence, Queue, _} ->
            Skip = fun(Publisher) -> with(rabbit_fifo, next_seqno, Sequence, Publisher) end,
            Publishers = maps:update_with(Channel, Skip, field(rabbit_fifo, enqueuers, Queue)),
            Skipped = with(rabbit_fifo, enqueuers, Publishers, Queue),
            hit(apply(Original, lists:droplast(Arguments) ++ [Skipped]));
        Result -> Result
    end.

never_resends() -> {rabbit_fifo_client, resend, 2}.
never_resends(_, [_, Client]) -> hit(Client).

confirms_ignored_publish() -> {rabbit_fifo_client, seq_applied, 2}.
confirms_ignored_publish(Original, [{Sequence, not_enqueued}, Results]) ->
    changed(Original({Sequence, not_enqueued}, Results), Original({Sequence, ok}, Results)).

skips_lost_deliveries() -> {rabbit_fifo_client, get_missing_deliveries, 4}.
skips_lost_deliveries(Original, Arguments) -> changed(apply(Original, Arguments), []).

%%% Requeues

lost_consumer_acks() -> {rabbit_fifo, return_one, 8}.
lost_consumer_acks(_, [Meta, Id, _, true, _, Queue, Effects, Key]) ->
    #{Key := Consumer} = field(rabbit_fifo, consumers, Queue),
    hit({rabbit_fifo:complete(Meta, Key, [Id], Consumer, Queue), Effects}).

nack_acks() -> {rabbit_fifo, apply, 3}.
nack_acks(Original, [Meta, {return, Key, Ids}, Queue]) -> Original(Meta, hit({settle, Key, Ids}), Queue).

requeue_sets_no_flag() -> {rabbit_fifo, return_all, 6}.
requeue_sets_no_flag(Original, Arguments) ->
    {Queue, Effects} = apply(Original, Arguments),
    Right = lqueue:to_list(field(rabbit_fifo, returns, Queue)),
    Wrong = [[Index | rabbit_fifo:get_header(size, Header)] || [Index | Header] <- Right],
    {with(rabbit_fifo, returns, lqueue:from_list(changed(Right, Wrong)), Queue), Effects}.

requeue_order_differs() -> {rabbit_fifo, return_all, 6}.
requeue_order_differs(Original, Arguments) ->
    {Queue, Effects} = apply(Original, Arguments),
    Right = lqueue:to_list(field(rabbit_fifo, returns, Queue)),
    Wrong = [M || {_, M} <- lists:sort([{erlang:phash2({node(), M}), M} || M <- Right])],
    {with(rabbit_fifo, returns, lqueue:from_list(changed(Right, Wrong)), Queue), Effects}.

ignores_returning_node() -> {rabbit_fifo, apply, 3}.
ignores_returning_node(Original, [_, {nodeup, _}, Queue] = Arguments) ->
    {changed(element(1, apply(Original, Arguments)), Queue), ok}.

new_leader_monitors_nobody() -> {rabbit_fifo, state_enter, 2}.
new_leader_monitors_nobody(Original, [leader, Queue]) ->
    Effects = Original(leader, Queue),
    changed(Effects, [Effect || Effect <- Effects, element(1, Effect) =/= monitor]).
