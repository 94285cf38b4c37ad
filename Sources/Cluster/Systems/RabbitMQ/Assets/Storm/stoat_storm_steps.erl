-module(stoat_storm_steps).
%% Translates each step of a replica for stoat_raft_rules, and writes `step` lines to the trace, in the
%% format of docs/reference/traces.md. Ordinary replication is too frequent for that: its last steps are
%% kept in memory, and written when a replica of the queue breaks a rule or crashes.
-export([init/0, resume/2, recover/1, effect/1, step/5, fault/4, exit/1, write_recent/1, host/1]).
-export([has_partial_snapshot/0, matched/1]).
-compile({no_auto_import, [exit/1]}).

%% For each replica.
-define(RECENT_STEPS, 60).
-define(MAX_REPORTS_OF_RULE, 20).

%% `state` is that after the last step. `broken` has each {Rule, Term} that the replica has been reported for.
-record(steps, {name, uid, memory = stoat_raft_rules:new(), state, sent = [], count = 0, broken = [],
                has_partial_snapshot = false}).

-spec init() -> term().
init() -> ets:new(?MODULE, [named_table, public]).

%% Continues where the replica's last process ended.
-spec resume(atom(), binary()) -> term().
resume(Name, Uid) ->
    put(?MODULE, case stoat_storm:take(Name) of
                     #steps{uid = Uid} = Steps -> Steps#steps{sent = []};
                     _ -> #steps{name = Name, uid = Uid}
                 end).

%% Notes if the replica starts with a log that has a gap directly after its snapshot.
-spec recover(map()) -> term().
recover(#{log := Log}) ->
    case {ra_log:snapshot_index_term(Log), ra_log:last_index_term(Log)} of
        {{Snapshot, _}, {Last, _}} when Snapshot < Last ->
            element(1, ra_log:fetch_term(Snapshot + 1, Log)) =:= undefined andalso write_gap(Snapshot + 1);
        _ -> ok
    end.

%% Notes what the current step sends to other replicas.
-spec effect(term()) -> term().
effect({send_rpc, {_, Node}, Request}) -> note_sent(Node, Request);
effect({cast, {_, Node}, {_, Reply}}) -> note_sent(Node, Reply);
effect({reply, Reply}) -> note_sent(caller, Reply);
effect({send_vote_requests, Requests}) -> [note_sent(Node, Request) || {{_, Node}, Request} <- Requests];
effect(_) -> ok.

%% Checks and records a step, and returns its moments. The end of a deleted queue is no part of Raft.
-spec step(atom(), atom(), term(), map(), map()) -> [stoat_storm_faults:moment()].
step(_, NextRole, _, _, _) when NextRole =:= terminating_leader; NextRole =:= terminating_follower -> [];
step(Role, NextRole, Message, Server, NextServer) ->
    #steps{sent = Sent, memory = Memory} = Steps = get(?MODULE),
    Received = if Role =:= recovered -> restart; true -> received(Message, Server, NextServer) end,
    Step = #{node => node(), before => state(Role, Server), received => Received,
             'after' => state(NextRole, NextServer), sent => lists:reverse(Sent),
             appended => stoat_storm_disk:take_appended(), unwritten => stoat_storm_disk:unwritten()},
    {Broken, Next} = stoat_raft_rules:check(without_snapshot_entries(Step), Memory),
    Moments = moments(Step),
    IsPartial = lists:member(snapshot_chunk, Moments) orelse Steps#steps.has_partial_snapshot,
    put(?MODULE, Steps#steps{memory = Next, state = map_get('after', Step), sent = [],
                             has_partial_snapshot = IsPartial andalso not lists:member(snapshot_taken, Moments)}),
    record(Step, Moments, [Rule || Rule <- Broken, is_unreported(Rule, map_get(current_term, NextServer), Steps)]),
    Moments.

-spec fault(atom(), atom(), non_neg_integer(), [node()]) -> term().
fault(Name, Kind, Time, Nodes) -> write(Name, line({fault, Kind, Time, Nodes})).

%% The process ends: by a fault, in order, or with a crash.
-spec exit(term()) -> term().
exit(Reason) ->
    #steps{name = Name} = Steps = get(?MODULE),
    stoat_storm:keep(Name, Steps),
    case Reason of
        storm -> write(Name, line(killed));
        {shutdown, _} -> ok;
        _ when Reason =:= normal; Reason =:= shutdown -> ok;
        _ ->
            [write_gap(Snapshot + 1) || {corrupt_log, gap_between_snapshot_and_log_range, {Snapshot, _}} <- [Reason]],
            write(Name, line({crashed, stoat_raft:cause(Reason)})),
            write_recent_everywhere(Name)
    end.

%% Whether the replica has received a part of a snapshot since its last one.
-spec has_partial_snapshot() -> boolean().
has_partial_snapshot() -> (get(?MODULE))#steps.has_partial_snapshot.

%% How far the replica has compared its log with that of this term's leader, before the current step.
-spec matched(non_neg_integer()) -> non_neg_integer().
matched(Term) -> stoat_raft_rules:matched(Term, (get(?MODULE))#steps.memory).

-spec write_recent(atom()) -> term().
write_recent(Name) ->
    Lines = [Line || Slot <- lists:seq(0, ?RECENT_STEPS - 1), {_, Line} <- ets:take(?MODULE, {Name, Slot})],
    [write(Name, Line) || Line <- lists:sort(Lines)].

-spec host(node()) -> string().
host(Node) -> lists:last(string:split(atom_to_list(Node), "@")).

%%% Ra in the terms of Raft

state(Role, #{log := Log, cluster := Cluster} = Server) ->
    #{role => Role, term => map_get(current_term, Server), last => ra_log:last_index_term(Log),
      commit => map_get(commit_index, Server), applied => map_get(last_applied, Server),
      snapshot => ra_log:snapshot_index_term(Log),
      voters => [Node || {{_, Node}, Member} <- maps:to_list(Cluster), stoat_raft:is_voter(Member)]}.

%% A flush to segments matters only if it changes which entry the replica takes for its last written one.
received({ra_log_event, {segments, _, _}}, #{log := Log}, #{log := NextLog, current_term := Term}) ->
    Written = ra_log:last_written(NextLog),
    case ra_log:last_written(Log) of Written -> other; _ -> {flushed, none, Term, Written} end;
received(Message, _, _) -> received(Message).

received({leader_call, Request}) -> received(Request);
received({unsuspend_peer, {_, Node}}) -> {unsuspend, Node};
received({nodeup, Node, _}) -> {nodeup, Node};
received({{_, Node}, Reply}) when is_atom(Node) -> message(Node, Reply);
received(Request) when element(1, Request) =:= append_entries_rpc; element(1, Request) =:= request_vote_rpc;
                       element(1, Request) =:= install_snapshot_rpc ->
    message(element(2, element(3, Request)), Request);
received({pre_vote_rpc, _, _, _, _, {_, Node}, _, _} = Request) -> message(Node, Request);
received({ra_log_event, Event}) when element(1, Event) =:= written -> written;
received({transfer_leadership, {_, Node}}) -> {transfer, Node};
received({'DOWN', _, _, {_, Node}, _}) -> {suspicion, Node};
received({node_event, Node, down}) -> {suspicion, Node};
received(Timeout) when Timeout =:= election_timeout; Timeout =:= await_condition_timeout;
                       Timeout =:= receive_snapshot_timeout -> timeout;
received(Message) -> message(none, Message).

message(Node, {append_entries_rpc, Term, _, Commit, Index, PreviousTerm, Entries}) ->
    {append, Node, Term, {Index, PreviousTerm}, [{I, T} || {I, T, _} <- Entries], Commit};
message(Node, {append_entries_reply, Term, IsSuccess, _, Index, LastTerm}) ->
    {if IsSuccess -> ack; true -> reject end, Node, Term, {Index, LastTerm}};
message(Node, {request_vote_rpc, Term, _, Index, LastTerm}) -> {vote_request, Node, Term, {Index, LastTerm}};
message(_, {request_vote_result, Term, IsGranted}) -> {if IsGranted -> vote; true -> no_vote end, Term};
message(Node, {pre_vote_rpc, _, _, Term, _, _, Index, LastTerm}) -> {pre_vote_request, Node, Term, {Index, LastTerm}};
message(_, {pre_vote_result, Term, _, IsGranted}) -> {if IsGranted -> pre_vote; true -> no_pre_vote end, Term};
message(Node, {install_snapshot_rpc, Term, _, #{index := Index, term := LastTerm}, _, _}) ->
    {snapshot, Node, Term, {Index, LastTerm}};
message(Node, {install_snapshot_result, Term, Index, LastTerm}) -> {snapshot_ack, Node, Term, {Index, LastTerm}};
message(_, _) -> other.

note_sent(Node, Message) ->
    #steps{sent = Sent} = Steps = get(?MODULE),
    case message(Node, Message) of
        other -> ok;
        Known -> put(?MODULE, Steps#steps{sent = [Known | Sent]})
    end.

%% Ra 3 passes the live entries of a snapshot through the log, with gaps between them, and removes them
%% if it aborts.
without_snapshot_entries(#{before := #{role := receive_snapshot} = Before, 'after' := #{last := Last}} = Step) ->
    Step#{before := Before#{last := Last}, appended := []};
without_snapshot_entries(Step) -> Step.

moments(#{before := Before, received := Received, 'after' := After, sent := Sent, appended := Appended}) ->
    #{role := Role, last := {Index, Term}} = Before,
    #{role := NextRole, last := {NextIndex, NextTerm}} = After,
    Changed = fun(Key) -> map_get(Key, Before) =/= map_get(Key, After) end,
    IsResumed = Role =:= await_condition andalso NextRole =:= leader,
    [{handover, Node} || Role =:= leader, NextRole =:= await_condition, {transfer, Node} <- [Received]] ++
    [{snapshot_from, Node} || Role =:= follower, NextRole =:= receive_snapshot, {snapshot, Node, _, _} <- [Received]] ++
    [Moment || {Moment, true} <-
                   [{NextRole, NextRole =/= Role andalso NextRole =/= follower andalso not IsResumed},
                    {recovered, Received =:= restart},
                    {deposed, Role =:= leader andalso NextRole =:= follower},
                    {voted, lists:keymember(vote, 1, Sent)},
                    {truncated, NextIndex < Index orelse lists:any(fun({I, _}) -> I =< Index end, Appended)},
                    {snapshot_taken, Changed(snapshot)},
                    {snapshot_chunk, Role =:= receive_snapshot andalso lists:keymember(snapshot_ack, 1, Sent)},
                    {gap, NextRole =:= receive_snapshot andalso NextIndex > Index + 1 andalso
                          map_get(snapshot, Before) =:= {Index, Term}},
                    {new_term_entry, NextTerm > Term},
                    {committed, NextRole =:= leader andalso Changed(commit)},
                    {appended, NextIndex > Index}]].

%%% The trace

record(#{before := Before, received := Received, 'after' := After, sent := Sent} = Step, Moments, Broken) ->
    #steps{name = Name, count = Count, broken = Reported} = Steps = get(?MODULE),
    Line = {os:system_time(microsecond), map_get(role, Before), After, Received, Sent, Broken},
    IsNotable = maps:with([role, term], Before) =/= maps:with([role, term], After) orelse
        Moments -- [committed, appended, snapshot_chunk, snapshot_taken, new_term_entry] =/= [] orelse
        has_later_effect(Before, Received),
    if
        Broken =/= [] ->
            put(?MODULE, Steps#steps{broken = [{Rule, map_get(term, After)} || Rule <- Broken] ++ Reported}),
            write(Name, Line),
            Reported =:= [] andalso write_recent_everywhere(Name);
        IsNotable -> write(Name, Line);
        Received =/= other; Sent =/= []; map_get(appended, Step) =/= [] ->
            put(?MODULE, Steps#steps{count = Count + 1}),
            ets:insert(?MODULE, {{Name, Count rem ?RECENT_STEPS}, Line});
        true -> ok
    end.

%% A replica that waits ignores this news, which can stall its queue later. A flush decides its later acks.
has_later_effect(#{role := await_condition}, {Kind, _}) -> Kind =:= unsuspend orelse Kind =:= nodeup;
has_later_effect(_, {flushed, _, _, _}) -> true;
has_later_effect(_, _) -> false.

is_unreported(Rule, Term, #steps{broken = Reported}) ->
    Terms = proplists:get_all_values(Rule, Reported),
    not lists:member(Term, Terms) andalso length(Terms) < ?MAX_REPORTS_OF_RULE.

write_gap(Index) ->
    #steps{name = Name, has_partial_snapshot = IsPartial} = get(?MODULE),
    write(Name, line({gap, Index, IsPartial})).

write_recent_everywhere(Name) ->
    write_recent(Name),
    erpc:multicast(stoat_storm:peers(), ?MODULE, write_recent, [Name]).

%% For what happens between two steps.
line(Event) ->
    State = case get(?MODULE) of
                #steps{state = undefined} -> #{role => recover, term => 0, last => {0, 0}, commit => 0, applied => 0};
                #steps{state = Known} -> Known
            end,
    {os:system_time(microsecond), map_get(role, State), State, Event, [], []}.

write(Name, {Time, Role, After, Received, Sent, Broken}) ->
    #{role := NextRole, term := Term, last := {Index, LastTerm}, commit := Commit} = After,
    Fields = lists:map(fun words/1, [Time, Role, NextRole, Term, Index, LastTerm, Commit, text(Received)]) ++
        [lists:join($;, [words(text(Message)) || Message <- Sent]), words(Broken), "."],
    stoat_trace:add_step(stoat_storm:queue(Name), Fields).

%% The kind of a message, its node, and its numbers.
text({append, Node, Term, {Index, PreviousTerm}, Entries, Commit}) ->
    [append, peer(Node), Term, Index, PreviousTerm, length(Entries), Commit];
text({fault, Kind, Time, Nodes}) -> [fault, "", Kind, Time | lists:map(fun peer/1, Nodes)];
text({gap, Index, IsPartial}) -> [gap, "", Index | [partial || IsPartial]];
text({crashed, Cause}) -> [crashed, "", Cause];
text({Kind, Node, Term, {Index, LastTerm}}) -> [Kind, peer(Node), Term, Index, LastTerm];
text({Kind, Term}) when is_integer(Term) -> [Kind, "", Term];
text({Kind, Node}) -> [Kind, peer(Node)];
text(Kind) -> [Kind].

peer(Node) when Node =:= caller; Node =:= none -> "";
peer(Node) -> host(Node).

words(Values) when is_list(Values) -> lists:join($,, [lists:concat([Value]) || Value <- Values]);
words(Value) -> lists:concat([Value]).
