-module(raft_model).
%% Runs a small Raft on a network that delays, reorders and loses messages, and gives each step to
%% stoat_raft_rules. It shares no code with those rules.
%%
%%     erl -noshell -run raft_model main SEEDS -s init stop
%%
%% Prints a line for the correct model and for each planted bug: its name, the rule that it must break,
%% and the rules that the first broken steps of all seeds broke.
-export([main/1]).

-define(STEPS, 1500).
-define(BUGS, [{none, none}, {forgets_term, forgotten_vote}, {forgets_vote, double_vote},
               {wins_alone, minority_election}, {keeps_leading, unelected_leader}, {ignores_logs, stale_vote},
               {overstates_log, false_vote_request}, {obeys_old_leader, outdated_request},
               {skips_match, unmatched_append}, {always_truncates, needless_truncation},
               {leader_drops_tail, leader_overwrite}, {overstates_commit, false_append},
               {commits_old_terms, earlier_term_commit}, {commits_alone, minority_commit},
               {applies_all, uncommitted_apply}, {unapplies, removed_commit}, {acks_early, unwritten_ack},
               {acks_own_tail, unverified_ack}, {misstates_ack, false_ack}, {loses_written, forgotten_entry}]).

%% `log` has the term of each entry. `matched` is how far it is known to equal that of `leader`.
-record(replica, {id, bug, peers, role = follower, term = 0, vote, votes = 0, log = [], written = 0, commit = 0,
                  leader, matched = 0, next = #{}, acked = #{}, appended = []}).

main([Seeds]) ->
    [io:format("~w ~w ~s~n", [Bug, Rule, lists:join($\s, lists:map(fun atom_to_list/1, broken(Bug, Seeds)))])
     || {Bug, Rule} <- ?BUGS].

broken(Bug, Seeds) -> lists:usort(lists:append([run(Bug, Seed) || Seed <- lists:seq(1, list_to_integer(Seeds))])).

run(Bug, Seed) ->
    rand:seed(exsss, Seed),
    Ids = lists:sublist([a, b, c, d, e], 3 + 2 * (Seed rem 2)),
    Replicas = [{Id, {#replica{id = Id, bug = Bug, peers = Ids -- [Id]}, stoat_raft_rules:new()}} || Id <- Ids],
    run(?STEPS, maps:from_list(Replicas), []).

run(0, _, _) -> [];
run(Count, Replicas, Network) ->
    {Id, Event, Rest} = draw(maps:keys(Replicas), Network),
    {Old, Memory} = map_get(Id, Replicas),
    {New, Sent} = handle(Event, Old#replica{appended = []}),
    Step = #{node => Id, before => view(Old), received => Event, 'after' => view(New),
             sent => [addressed(To, Message) || {To, Message} <- Sent, To =/= Id], appended => New#replica.appended,
             unwritten => lists:seq(New#replica.written + 1, length(New#replica.log))},
    case stoat_raft_rules:check(Step, Memory) of
        {[], Next} -> run(Count - 1, Replicas#{Id := {New, Next}}, Rest ++ Sent);
        {Rules, _} -> Rules
    end.

draw(Ids, Network) ->
    Chance = rand:uniform(100),
    case Network of
        [_ | _] when Chance > 30 ->
            {Id, Message} = Item = pick(lists:sublist(Network, pick([1, 3, 50]))),
            {Id, if Chance > 94 -> lost; true -> Message end, lists:delete(Item, Network)};
        _ -> {pick(Ids), pick(if Chance =< 2 -> [timeout, restart]; true -> [publish, tick, written] end), Network}
    end.

addressed(_, {_, _} = Vote) -> Vote;
addressed(To, Message) -> setelement(2, Message, To).

view(#replica{id = Id, peers = Peers, role = Role, term = Term, commit = Commit} = R) ->
    #{role => Role, term => Term, last => last(R), commit => Commit, applied => Commit, voters => [Id | Peers]}.

handle(restart, #replica{id = Id, bug = Bug, peers = Peers, term = Term, vote = Vote} = R) ->
    Kept = max(0, R#replica.written - length([1 || Bug =:= loses_written])),
    {#replica{id = Id, bug = Bug, peers = Peers, term = max(0, Term - length([1 || Bug =:= forgets_term])),
              vote = if Bug =/= forgets_vote -> Vote; true -> undefined end,
              log = lists:sublist(R#replica.log, Kept), written = Kept}, []};
handle(timeout, #replica{id = Id, role = Role, term = Term} = R) when Role =/= leader ->
    {Index, LastTerm} = last(R),
    Request = {vote_request, Id, Term + 1, {Index + length([1 || R#replica.bug =:= overstates_log]), LastTerm}},
    {R#replica{role = candidate, term = Term + 1, vote = Id, votes = 0, leader = undefined},
     [{Id, {vote, Term + 1}} | [{Peer, Request} || Peer <- R#replica.peers]]};
handle(timeout, #replica{bug = leader_drops_tail, log = Log, commit = Commit} = R) when length(Log) > Commit ->
    {truncate(length(Log) - 1, R), []};
handle(publish, #replica{role = leader, term = Term} = R) -> replicate(add([Term], R));
handle(tick, #replica{role = leader} = R) -> replicate(R);
handle(written, #replica{role = leader, log = Log} = R) -> {commit(R#replica{written = length(Log)}), []};
handle(written, #replica{log = Log} = R) -> ack(R#replica{written = length(Log)});
handle(Event, R) when is_atom(Event) -> {R, []};
handle(Message, #replica{term = Own, bug = Bug, role = Role} = R) ->
    case element(min(3, tuple_size(Message)), Message) of
        Term when Term > Own, Bug =:= keeps_leading, Role =:= leader -> {R#replica{term = Term}, []};
        Term when Term > Own ->
            take(Message, R#replica{role = follower, term = Term, vote = undefined, leader = undefined});
        Term when Term < Own, Bug =/= obeys_old_leader orelse element(1, Message) =/= append -> {R, []};
        _ -> take(Message, R)
    end.

take({vote_request, From, Term, {Index, LastTerm}}, #replica{vote = undefined} = R) ->
    {OwnIndex, OwnTerm} = last(R),
    case {LastTerm, Index} >= {OwnTerm, OwnIndex} orelse R#replica.bug =:= ignores_logs of
        true -> {R#replica{vote = From}, [{From, {vote, Term}}]};
        false -> {R, []}
    end;
take({vote, _}, #replica{role = candidate, votes = Votes, peers = Peers, log = Log} = R) ->
    case (Votes + 1) * 2 > length(Peers) + 1 orelse R#replica.bug =:= wins_alone of
        true -> {R#replica{role = leader, next = maps:from_keys(Peers, length(Log)), acked = #{}}, []};
        false -> {R#replica{votes = Votes + 1}, []}
    end;
take({append, From, _, {Index, Term}, Entries, Commit}, #replica{role = Role, log = Log} = Old) when Role =/= leader ->
    R = Old#replica{role = follower, leader = From,
                    matched = if Old#replica.leader =:= From -> Old#replica.matched; true -> 0 end},
    case Index =< length(Log) andalso (term_at(Index, R) =:= Term orelse R#replica.bug =:= skips_match) of
        true ->
            Matched = max(R#replica.matched, Index + length(Entries)),
            ack(follow(Commit, merge(Index, Entries, R#replica{matched = Matched})));
        false ->
            Safe = position(min(R#replica.commit, R#replica.written), R),
            {R, [{From, {reject, R#replica.id, R#replica.term, Safe}}]}
    end;
take({ack, From, _, {Index, _}}, #replica{role = leader, acked = Acked, next = Next} = R) ->
    {commit(R#replica{acked = Acked#{From => max(Index, maps:get(From, Acked, 0))}, next = Next#{From := Index}}), []};
take({reject, From, _, {Index, _}}, #replica{role = leader, next = Next} = R) ->
    {R#replica{next = Next#{From := Index}}, []};
take(_, R) -> {R, []}.

merge(Previous, Entries, #replica{bug = always_truncates, commit = Commit} = R) when Previous >= Commit ->
    add([Term || {_, Term} <- Entries], truncate(Previous, R));
merge(_, Entries, #replica{log = Log} = R) ->
    case lists:dropwhile(fun({Index, Term}) -> Index =< length(Log) andalso term_at(Index, R) =:= Term end, Entries) of
        [] -> R;
        [{First, _} | _] = New -> add([Term || {_, Term} <- New], truncate(First - 1, R))
    end.

follow(_, #replica{bug = applies_all, log = Log} = R) -> R#replica{commit = length(Log)};
follow(Commit, #replica{bug = unapplies, matched = Matched} = R) -> R#replica{commit = min(Commit, Matched)};
follow(Commit, #replica{commit = Own, matched = Matched} = R) -> R#replica{commit = max(Own, min(Commit, Matched))}.

ack(#replica{leader = undefined} = R) -> {R, []};
ack(#replica{id = Id, bug = Bug, leader = Leader, matched = Matched, written = Written} = R) ->
    Index = case Bug of acks_early -> Matched; acks_own_tail -> Written; _ -> min(Matched, Written) end,
    {Acked, Term} = position(min(Index, length(R#replica.log)), R),
    {R, [{Leader, {ack, Id, R#replica.term, {Acked, if Bug =:= misstates_ack -> R#replica.term; true -> Term end}}}]}.

replicate(#replica{id = Id, term = Term, log = Log, next = Next} = R) ->
    Commit = R#replica.commit + length([1 || R#replica.bug =:= overstates_commit]),
    {R, [{Peer, {append, Id, Term, position(Index, R),
                 [position(I, R) || I <- lists:seq(Index + 1, min(length(Log), Index + 3))], Commit}}
         || {Peer, Known} <- maps:to_list(Next), Index <- [min(Known, length(Log))]]}.

commit(#replica{bug = Bug, peers = Peers, acked = Acked, written = Written, commit = Commit} = R) ->
    Copies = lists:sort([Written | [maps:get(Peer, Acked, 0) || Peer <- Peers]]),
    Index = if Bug =:= commits_alone -> Written; true -> lists:nth(length(Copies) div 2 + 1, Copies) end,
    IsKnown = Index > Commit andalso Index =< length(R#replica.log),
    case IsKnown andalso (term_at(Index, R) =:= R#replica.term orelse Bug =:= commits_old_terms) of
        true -> R#replica{commit = Index};
        false -> R
    end.

add(Terms, #replica{log = Log} = R) ->
    R#replica{log = Log ++ Terms, appended = lists:enumerate(length(Log) + 1, Terms)}.

truncate(Last, #replica{log = Log} = R) ->
    R#replica{log = lists:sublist(Log, Last), written = min(Last, R#replica.written)}.

last(#replica{log = Log} = R) -> position(length(Log), R).
position(Index, R) -> {Index, term_at(Index, R)}.
term_at(0, _) -> 0;
term_at(Index, #replica{log = Log}) -> lists:nth(Index, Log).
pick(Options) -> lists:nth(rand:uniform(length(Options)), Options).
