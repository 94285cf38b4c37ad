-module(stoat_raft).
%% The part of stoat_trace that records roles, votes and commits, in the format of
%% docs/reference/traces.md.
-export([trace_calls/0, fields/2, is_voter/1, cause/1]).

%% What an event shows of a replica. Commits are too frequent to copy the log, so their `log` is only
%% the last index that it has written.
-record(replica, {term, vote, commit, applied, cluster, log, unacked_bytes, requeued}).

-define(STATE, '$1').

%% Returns the hooks. Each trace message is {raft, Queue, Event, #replica{}}. For a reply, it ends with
%% the term instead.
trace_calls() ->
    Roles = [recover, recovered, follower, leader, receive_snapshot],
    Inner = {element, 3, ?STATE},
    IsCrash = [{'=/=', '$2', normal}, {'=/=', '$2', shutdown}],
    IsCommit = [{'>', '$2', key(last_applied, ?STATE)},
                {'=:=', key(leader_id, ?STATE), {element, 2, key(cfg, ?STATE)}}],
    [trace(ra_server, handle_state_enter,
           [clause(Head, [], Role, ?STATE)
            || Role <- Roles, Head <- [[Role, ?STATE], [Role, '_', ?STATE]]]),
     trace(ra_server, process_pre_vote, [clause(['_', '$2', ?STATE], [], '$2', ?STATE)]),
     trace(ra_server, handle_follower,
           [clause(['$2', ?STATE], [{'=:=', {element, 1, '$2'}, request_vote_rpc}], '$2', ?STATE),
            clause([{append_entries_rpc, '$2', '$3', '_', '_', '_', '_'}, ?STATE],
                   [{'<', '$2', key(current_term, ?STATE)}], {{stale, '$2', '$3'}}, ?STATE)]),
     trace(ra_server, handle_candidate, [reply('$2', request_vote_result, voter)]),
     trace(ra_server, handle_leader, [reply({'$3', '$2'}, append_entries_reply, '$3')]),
     trace(ra_server, apply_to, [clause(['$2', ?STATE, '_'], IsCommit, commit, ?STATE)]),
     %% A change without a sender is an operator's forced shrink.
     trace(ra_server, append_cluster_change,
           [clause(['_', '$2', '_', ?STATE, '_'], [{'=/=', '$2', undefined}],
                   {{change, key(cluster_index_term, ?STATE)}}, ?STATE)]),
     trace(ra_server_proc, handle_effect,
           [clause(['_', {reply, {request_vote_result, '_', true}}, '_', ?STATE, '_'], [], voted, Inner)]),
     trace(ra_server_proc, terminate, [clause(['$2', '_', ?STATE], IsCrash, {{exit, '$2'}}, Inner)])].

%% Returns the function's name, after a minus sign if the release lacks it.
trace(Module, Function, Clauses) ->
    {module, _} = code:ensure_loaded(Module),
    Counts = [erlang:trace_pattern({Module, Function, Arity},
                                   [C || {Head, _, _} = C <- Clauses, length(Head) =:= Arity], [local])
              || Arity <- lists:usort([length(Head) || {Head, _, _} <- Clauses])],
    [[$- || lists:sum(Counts) =:= 0], atom_to_list(Function)].

clause(Head, Guards, Event, State) ->
    Queue = key(machine_state, State),
    Replica = #replica{term = key(current_term, State), vote = key(voted_for, State),
                       commit = key(commit_index, State), applied = key(last_applied, State),
                       cluster = key(cluster, State), unacked_bytes = {element, 14, Queue},
                       requeued = {element, 1, {element, 5, Queue}},
                       log = if Event =:= commit -> last_written(State); true -> key(log, State) end},
    clause(Head, Guards, Event, State, {Replica}).

reply(Pattern, Record, Sender) ->
    clause([Pattern, ?STATE], [{'=:=', {element, 1, '$2'}, Record}], {{reply, Sender, '$2'}}, ?STATE,
           key(current_term, ?STATE)).

clause(Head, Guards, Event, State, Replica) ->
    Queue = key(machine_state, State),
    {Head, [{'=:=', {element, 1, Queue}, rabbit_fifo} | Guards],
     [{message, {{raft, {element, 3, {element, 2, Queue}}, Event, Replica}}}]}.

%% The field's position differs between releases, so its accessor is given a record of positions.
last_written(State) ->
    Probes = [catch ra_log:last_written(list_to_tuple([ra_log | lists:seq(2, Size)]))
              || Size <- lists:seq(2, 40)],
    case lists:filter(fun is_integer/1, Probes) of
        [Position] -> {element, 1, {element, Position, key(log, State)}};
        _ -> key(commit_index, State)
    end.

key(Key, State) -> {map_get, Key, State}.

%% Returns the fields of the event's line, `none` or {unread, Record}, and what to pass with the
%% replica's next event. Of a term's commits, only the first with each number of copies and voters has
%% a line.
fields({{reply, Sender, Reply}, Term}, Seen) ->
    case Reply of
        {request_vote_result, _, _} -> {none, count(Sender, Reply, Term, Seen)};
        {append_entries_reply, _, _, _, _, _} -> {none, count(Sender, Reply, Term, Seen)};
        _ -> unread(element(1, Reply), Seen)
    end;
fields({commit, #replica{term = Term, commit = Index, log = Own} = Replica}, #{commit := Last} = Seen)
  when Index > Last ->
    Peers = [Id || {_, Node} = Id <- voters(Replica), Node =/= node()],
    Holders = [Id || Id <- Peers, maps:get({Id, Term}, Seen, 0) >= Index],
    Outdated = [Id || Id <- Peers -- Holders, maps:get({outdated, Id, Term}, Seen, 0) >= Index],
    NonVoters = maps:keys(Replica#replica.cluster) -- voters(Replica),
    Ahead = [Id || Id <- NonVoters, maps:get({Id, Term}, Seen, 0) > Last],
    Copies = [length([self || Own >= Index] ++ Holders), 1 + length(Peers), length(Outdated), length(Ahead)],
    once(commit, Copies, Replica, Seen#{commit := Index});
fields({commit, _}, Seen) -> {none, Seen};
fields({{stale, Term, Leader}, Replica}, Seen) -> once(stale_leader, [Leader, Term], Replica, Seen);
fields({{change, {Index, Term}}, Replica}, Seen) -> {line(change, [Index, Term], Replica), Seen};
fields({{exit, {shutdown, _}}, _}, Seen) -> {none, Seen};
fields({{exit, Reason}, Replica}, Seen) -> {line(crashed, [cause(Reason)], Replica), Seen};
fields({{pre_vote_rpc, _, _, Term, _, Candidate, Index, LastTerm}, Replica}, Seen) ->
    {line(pre_vote_request, [Candidate, Term, Index, LastTerm], Replica), Seen};
fields({{request_vote_rpc, Term, Candidate, Index, LastTerm}, Replica}, Seen) ->
    {line(vote_request, [Candidate, Term, Index, LastTerm], Replica), Seen};
fields({leader, #replica{term = Term, commit = Index} = Replica}, Seen) ->
    Details = case Seen of #{{votes, Term} := Votes} -> [Votes, length(voters(Replica))]; _ -> [] end,
    {line(leader, Details, Replica), Seen#{commit => Index}};
fields({Role, #replica{requeued = Count} = Replica}, Seen)
  when Role =:= recover orelse Role =:= follower, is_integer(Count) ->
    {line(Role, [Count], Replica), Seen};
fields({Event, Replica}, Seen) when is_atom(Event) -> {line(Event, [], Replica), Seen};
fields({Message, _}, Seen) -> unread(element(1, Message), Seen).

unread(Record, Seen) when is_map_key({unread, Record}, Seen) -> {none, Seen};
unread(Record, Seen) -> {{unread, Record}, Seen#{{unread, Record} => true}}.

%% Majorities are counted from the replies, not from the leader's own records. A follower's index
%% counts if its entry is of the leader's term, which shows that their logs match up to there.
count(voter, {request_vote_result, Term, true}, Term, Seen) ->
    Seen#{{votes, Term} => maps:get({votes, Term}, Seen, 0) + 1};
count(Peer, {append_entries_reply, _, _, _, Index, Term}, Term, Seen) -> raise({Peer, Term}, Index, Seen);
count(Peer, {append_entries_reply, Term, true, _, Index, _}, Term, Seen) ->
    raise({outdated, Peer, Term}, Index, Seen);
count(_, _, _, Seen) -> Seen.

raise(Key, Index, Seen) -> Seen#{Key => max(Index, maps:get(Key, Seen, 0))}.

once(_, Details, #replica{term = Term}, Seen) when is_map_key({Details, Term}, Seen) -> {none, Seen};
once(Event, Details, #replica{term = Term} = Replica, Seen) ->
    {line(Event, Details, Replica), Seen#{{Details, Term} => true}}.

voters(#replica{cluster = Cluster}) -> [Id || {Id, Member} <- maps:to_list(Cluster), is_voter(Member)].

is_voter(#{voter_status := #{membership := Membership}}) -> Membership =:= voter;
is_voter(_) -> true.

%% The full stop shows that no kill has cut the line short.
line(Event, Details, #replica{log = Log, unacked_bytes = Bytes} = Replica) ->
    {Index, Term} = if Event =:= commit -> {0, 0}; true -> ra_log:last_index_term(Log) end,
    Values = [Event, os:system_time(millisecond), Replica#replica.term, Replica#replica.vote, Index, Term,
              Replica#replica.commit, Replica#replica.applied, if is_integer(Bytes) -> Bytes; true -> 0 end,
              lists:sort(maps:keys(Replica#replica.cluster)), Details, '.'],
    lists:map(fun text/1, Values).

text(undefined) -> [];
text(Number) when is_integer(Number) -> integer_to_binary(max(0, Number));
text(Atom) when is_atom(Atom) -> io_lib:format("~s", [Atom]);
text({_Server, Node}) -> lists:last(string:split(atom_to_list(Node), "@"));
text(List) -> lists:join($,, lists:map(fun text/1, List)).

%% The rest of an exit reason may contain messages.
cause(Reason) when tuple_size(Reason) > 0 -> cause(element(1, Reason));
cause(Reason) when is_atom(Reason) -> Reason;
cause(_) -> unknown.
