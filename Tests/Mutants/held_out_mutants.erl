-module(held_out_mutants).
%% Replication bugs for the quorum queues of RabbitMQ 4.2.5, written without knowledge of the
%% replication suite. plant.erl describes the format.
-compile([export_all, nowarn_export_all]).
-import(mutant, [hit/1, changed/2, field/3, with/4]).

%%% Elections

%% A candidate counts a late pre-vote as a vote. When two members stand at once, both can lead the
%% same term.
late_pre_vote_is_a_vote() -> {ra_server, handle_candidate, 2}.
late_pre_vote_is_a_vote(Original, [{pre_vote_result, Before, _, true}, #{current_term := Term} = State])
  when Before =:= Term - 1 ->
    hit(Original({request_vote_result, Term, true}, State)).

%% A candidate gives its current term as the term of its last entry. A member that has heard of a term
%% but missed its entries can win, and erase committed ones.
candidate_overstates_last_term() -> {ra_server, call_for_election, 3}.
candidate_overstates_last_term(Original, [_, #{current_term := Term}, _] = Arguments) ->
    {Role, State, [Own, {send_vote_requests, Requests} | Rest]} = Right = apply(Original, Arguments),
    Claims = [{Peer, setelement(tuple_size(Request), Request, Term)} || {Peer, Request} <- Requests],
    changed(Right, {Role, State, [Own, {send_vote_requests, Claims} | Rest]}).

%% A leader adopts a higher term from a reply but does not step down. When a partition heals, the old
%% leader overwrites entries of the new one.
deposed_leader_adopts_term() -> {ra_server, handle_leader, 2}.
deposed_leader_adopts_term(Original, [{_, {append_entries_reply, Term, _, _, _, _}},
                                      #{current_term := Own}] = Arguments) when Term > Own ->
    case apply(Original, Arguments) of
        {follower, State, Effects} -> hit({leader, State#{leader_id => ra_server:id(State)}, Effects});
        Right -> Right
    end.

%%% Log matching

%% An empty append vouches for the follower's whole log (Ra #508). A former leader with an uncommitted
%% tail acknowledges and applies that tail.
empty_append_validates_tail() -> {ra_server, handle_follower, 2}.
empty_append_validates_tail(Original, [{append_entries_rpc, Term, Leader, Commit, Index, IndexTerm, []} = Request,
                                       #{current_term := Own, log := Log} = State]) when Term >= Own ->
    {Last, LastTerm} = ra_log:last_index_term(Log),
    case Last > Index andalso ra_server:has_log_entry_or_snapshot(Index, IndexTerm, Log) of
        {entry_ok, Read} ->
            hit(Original({append_entries_rpc, Term, Leader, Commit, Last, LastTerm, []}, State#{log := Read}));
        _ -> Original(Request, State)
    end.

%% A follower cuts its log after a repeated append although nothing conflicts. After a resend it drops
%% entries that it has acknowledged, which are lost if the leader then fails.
repeated_append_truncates() -> {ra_server, handle_follower, 2}.
repeated_append_truncates(Original, [{append_entries_rpc, Term, Leader, Commit, _, _, [_ | _] = Entries} = Request,
                                     #{current_term := Own, last_applied := Applied, log := Log} = State])
  when Term >= Own ->
    {Index, IndexTerm, _} = lists:last(Entries),
    {Last, _} = ra_log:last_index_term(Log),
    case Last > Index andalso Index >= Applied andalso ra_log:exists({Index, IndexTerm}, Log) of
        {true, Read} ->
            hit(Original({append_entries_rpc, Term, Leader, Commit, Index, IndexTerm, []}, State#{log := Read}));
        _ -> Original(Request, State)
    end.

%% A leader takes the last index in a refusal as matched without comparing its term. A returning member's
%% conflicting tail then counts towards the commit of entries that it does not have.
refusal_sets_match_index() -> {ra_server, handle_leader, 2}.
refusal_sets_match_index(Original, [{Peer, {append_entries_reply, Term, false, Next, Last, LastTerm}} = Reply,
                                    #{current_term := Term, cluster := Cluster, log := Log} = State])
  when Last > map_get(match_index, map_get(Peer, Cluster)) ->
    case ra_log:fetch_term(Last, Log) of
        {Own, Read} when is_integer(Own), Own =/= LastTerm ->
            hit(Original({Peer, {append_entries_reply, Term, false, Next, Last, Own}}, State#{log := Read}));
        {_, Read} -> Original(Reply, State#{log := Read})
    end.

%%% Commit

%% A follower applies one entry past the commit index. If the next leader lacks that entry, the follower
%% has applied, and perhaps delivered, something that never happened.
follower_applies_one_too_many() -> {ra_server, evaluate_commit_index_follower, 2}.
follower_applies_one_too_many(Original, [#{commit_index := Commit, last_applied := Applied} = State, Effects])
  when Applied =< Commit ->
    {Role, Next, More} = Original(State#{commit_index := Commit + 1}, Effects),
    Result = {Role, Next#{commit_index := Commit}, More},
    case Next of
        #{last_applied := Now} when Now > Commit -> hit(Result);
        _ -> Result
    end.

%% A leader takes the majority among the members whose nodes are connected. Once a partition has closed
%% the connections, a leader in the minority confirms messages that the majority overwrites.
majority_of_connected_members() -> {ra_server, increment_commit_index, 1}.
majority_of_connected_members(Original, [#{cluster := Cluster} = State]) ->
    #{commit_index := Commit} = Right = Original(State),
    Connected = maps:filter(fun({_, Node}, _) -> lists:member(Node, [node() | nodes()]) end, Cluster),
    case map_size(Connected) < map_size(Cluster) andalso Original(Right#{cluster := Connected}) of
        #{commit_index := Higher} = Wrong when Higher > Commit -> hit(Wrong#{cluster := Cluster});
        _ -> Right
    end.

%%% Durability

%% Cutting the log leaves the written index where it was (compare Ra 39490978). A former leader reports
%% indexes as stored that it no longer has, and the new leader commits them with too few copies.
truncation_keeps_written_index() -> {ra_log, set_last_index, 2}.
truncation_keeps_written_index(Original, [Index, Log]) ->
    case Original(Index, Log) of
        {ok, Cut} = Right ->
            changed(Right, {ok, with(ra_log, last_written_index_term, ra_log:last_written(Log), Cut)});
        Right -> Right
    end.

%% Entries that the write-ahead log has missed are taken as written instead of being sent again. After a
%% crash of that process they exist only in memory, and a restart loses them.
missed_writes_taken_as_written() -> {ra_log, resend_from, 2}.
missed_writes_taken_as_written(Original, [From, Log]) ->
    case ra_log:last_index_term(Log) of
        {Last, _} = End when Last >= From -> hit(with(ra_log, last_written_index_term, End, Log));
        _ -> Original(From, Log)
    end.

%%% Snapshots

%% A checkpoint is labelled with the last index of the log, not the last applied one. A member that
%% restarts from it, or is sent it, skips the entries that were in flight.
checkpoint_labelled_with_log_end() -> {ra_server, checkpoint, 3}.
checkpoint_labelled_with_log_end(Original, [Index, Machine, #{log := Log} = State]) ->
    {Last, _} = ra_log:last_index_term(Log),
    case Original(max(Index, Last), Machine, State) of
        {_, [_ | _]} = Wrong when Last > Index -> hit(Wrong);
        Right -> Right
    end.

%% A checkpoint leaves out the line of consumers with credit, as if it were a cache. A member restored
%% from it does not serve those consumers, and diverges from the others.
checkpoint_lacks_service_queue() -> {ra_server, checkpoint, 3}.
checkpoint_lacks_service_queue(Original, [Index, Machine, State]) when element(1, Machine) =:= rabbit_fifo ->
    Empty = priority_queue:is_empty(field(rabbit_fifo, service_queue, Machine)),
    case Original(Index, with(rabbit_fifo, service_queue, priority_queue:new(), Machine), State) of
        {_, [_ | _]} = Wrong when not Empty -> hit(Wrong);
        Right -> Right
    end.

%% A leader does not notice that a snapshot transfer has failed. After a fault during the transfer, that
%% member gets nothing more from this leader, and neither do the consumers on its node.
failed_snapshot_never_retried() -> {ra_server, peer_snapshot_process_exited, 2}.
failed_snapshot_never_retried(Original, [Sender, State]) -> changed(Original(Sender, State), State).

%%% Membership

%% A follower adopts new members when it applies the change, not when it appends it. If the leader fails
%% during a series of changes, the follower counts votes among old members and majorities need not meet.
members_adopted_on_commit() -> {ra_server, pre_append_log_follower, 2}.
members_adopted_on_commit(Original, [{_, _, {'$ra_cluster_change', _, _, _}} = Entry, State]) ->
    changed(Original(Entry, State), State).

%% A member change that is overwritten stays in force. A leader that was cut off while adding or removing
%% a member keeps members that nobody else has, and can later win or commit with a false majority.
overwritten_member_change_stays() -> {ra_server, pre_append_log_follower, 2}.
overwritten_member_change_stays(Original, [{Index, Term, Command} = Entry,
                                           #{cluster_index_term := {Index, Old}, previous_cluster := _} = State])
  when Term =/= Old, element(1, Command) =/= '$ra_cluster_change' ->
    changed(Original(Entry, State), State).

%% A leader leaves deliveries to the member on the consumer's node even if it is not yet a voter, and such
%% a member sends none. Messages for a consumer on a joining node are stranded until a later delivery.
delivery_left_to_non_voter() -> {ra_server_proc, can_execute_locally, 3}.
delivery_left_to_non_voter(Original, [leader, Node, State] = Arguments) when Node =/= node() ->
    #{cluster := Cluster} = field(ra_server_proc, server_state, State),
    changed(apply(Original, Arguments), not lists:keymember(Node, 2, maps:keys(Cluster))).

%%% Resends

%% A channel confirms a publish that the queue refused as out of sequence. When an earlier publish was
%% dropped on the way to the leader, the later ones are confirmed and lost.
refused_publish_confirmed() -> {rabbit_fifo_client, seq_applied, 2}.
refused_publish_confirmed(Original, [{Sequence, not_enqueued} = Answer, {_, _, _} = Results]) ->
    changed(Original(Answer, Results), Original({Sequence, ok}, Results)).

%% A channel resends only publishes and forgets its other pending commands. Acknowledgements and requeues
%% in flight when the leader changes are lost, so their messages stay with the consumer.
resends_only_publishes() -> {rabbit_fifo_client, resend, 2}.
resends_only_publishes(Original, [Sequence, State]) ->
    case maps:take(Sequence, field(rabbit_fifo_client, pending, State)) of
        {{_, Command}, Rest} when element(1, Command) =/= e, element(1, Command) =/= enqueue ->
            hit(with(rabbit_fifo_client, pending, Rest, State));
        _ -> Original(Sequence, State)
    end.

%% A channel resends in the order of a map's keys, which is sorted only up to 32 of them. With more
%% pending at a leader change, publishes arrive out of sequence and are never enqueued or confirmed.
resends_in_map_order() -> {rabbit_fifo_client, resend_all_pending, 1}.
resends_in_map_order(Original, [State]) ->
    Sequences = maps:keys(field(rabbit_fifo_client, pending, State)),
    case lists:sort(Sequences) of
        Sequences -> Original(State);
        _ -> hit(lists:foldl(fun rabbit_fifo_client:resend/2, State, Sequences))
    end.

%%% Requeues

%% A lost consumer's messages are put back newest first. When a channel closes or its node is cut off
%% with several unacknowledged messages, they are redelivered in reverse.
lost_consumer_requeued_in_reverse() -> {rabbit_fifo, return_all, 6}.
lost_consumer_requeued_in_reverse(Original, [_, Before, _, _, _, _] = Arguments) ->
    {State, Effects} = Right = apply(Original, Arguments),
    Returns = lqueue:to_list(field(rabbit_fifo, returns, State)),
    case lists:split(lqueue:len(field(rabbit_fifo, returns, Before)), Returns) of
        {Old, [_, _ | _] = New} ->
            hit({with(rabbit_fifo, returns, lqueue:from_list(Old ++ lists:reverse(New)), State), Effects});
        _ -> Right
    end.

%% A disconnected consumer does not get back the credit of the messages taken from it. When its node
%% returns it has a smaller prefetch, or none, and messages wait for ever.
suspected_consumer_loses_credit() -> {rabbit_fifo, return_all, 6}.
suspected_consumer_loses_credit(Original, [_, _, _, Key, Before, _] = Arguments) ->
    {State, Effects} = Right = apply(Original, Arguments),
    case {field(rabbit_fifo, status, Before), field(rabbit_fifo, consumers, State)} of
        {suspected_down, #{Key := After} = Consumers} ->
            Starved = with(rabbit_fifo, credit, field(rabbit_fifo, credit, Before), After),
            changed(Right, {with(rabbit_fifo, consumers, Consumers#{Key := Starved}, State), Effects});
        _ -> Right
    end.

%% The end of a channel skips the consumers that it had already cancelled. Messages that they had not
%% acknowledged are never requeued.
cancelled_consumer_never_requeued() -> {rabbit_fifo, maybe_return_all, 6}.
cancelled_consumer_never_requeued(Original, [_, _, Consumer, State, Effects, down] = Arguments) ->
    case {field(rabbit_fifo, status, Consumer), field(rabbit_fifo, checked_out, Consumer)} of
        {cancelled, Held} when map_size(Held) > 0 -> hit({State, Effects});
        _ -> apply(Original, Arguments)
    end.
