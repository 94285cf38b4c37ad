-module(stoat_raft_rules).
%% What Raft allows one step of one replica to do, from figures 2 and 3 of "In Search of an Understandable
%% Consensus Algorithm" (Ongaro and Ousterhout, 2014). It knows nothing of Ra, and trusts no replica's own
%% record of votes, acks or writes. Its memory does not grow with the log.
-export([new/0, check/2, matched/2]).
-export_type([step/0, message/0, memory/0]).

-type index() :: non_neg_integer().
-type raft_term() :: non_neg_integer().
-type position() :: {index(), raft_term()}.

%% The node is the sender of a received message, and the receiver of a sent one.
-type message() ::
        {append, node(), raft_term(), Previous :: position(), Entries :: [position()], Commit :: index()}
      | {ack | reject, node(), raft_term(), position()}
      | {vote_request, node(), raft_term(), Last :: position()}
      | {vote | no_vote, raft_term()}
      | {snapshot | snapshot_ack, node(), raft_term(), position()}
      | restart
      | term().

-type state() :: #{role := atom(), term := raft_term(), last := position(), commit := index(),
                   applied := index(), voters := [node()]}.

%% `appended` are the entries that the step added, and `unwritten` the indexes that are not on disk after it.
-type step() :: #{node := node(), before := state(), received := message(), 'after' := state(),
                  sent := [message()], appended := [position()], unwritten := [index()]}.

%% `runs` has the first known index of each term of the log, latest first. `committed` is the highest index
%% that any leader has called committed, and `acked` the highest that this replica has promised to keep.
%% `matched` is a term, and the index up to which its leader's log is known to equal this one.
-record(memory, {term = 0, vote, votes = {0, 0}, led, acks = #{}, runs = [], committed = 0, acked = 0,
                 matched = {0, 0}}).
-opaque memory() :: #memory{}.

-spec new() -> memory().
new() -> #memory{}.

%% Returns the rules that the step breaks.
-spec check(step(), memory()) -> {[atom()], memory()}.
check(#{received := restart, 'after' := #{term := Term, last := {Index, _} = Last, applied := Applied}}, Memory) ->
    #memory{term = Known, vote = Vote, committed = Committed, acked = Acked} = Memory,
    {[forgotten_vote || Term < Known] ++ [forgotten_entry || Index < Acked],
     #memory{term = Term, vote = Vote, runs = [Last], committed = max(Committed, Applied), acked = min(Acked, Index),
             matched = Memory#memory.matched}};
check(Step, Old) ->
    New = learn(Step, Old),
    Rules = terms(Step, Old, New) ++ votes(Step, Old) ++ log_matching(Step, Old, New) ++ commits(Step, New) ++
        acks(Step, New),
    {lists:usort(Rules), remember(Step, New)}.

%% How far the appends of this term have shown that the replica's log equals the leader's.
-spec matched(raft_term(), memory()) -> index().
matched(Term, #memory{matched = Matched}) -> case Matched of {Term, Index} -> Index; _ -> 0 end.

%%% Rules

%% A term never falls, and a leader leads only a term whose election it has won.
terms(#{before := Before, 'after' := #{role := Role, term := Term, voters := Voters} = After}, Old, New) ->
    [forgotten_vote || Term < Old#memory.term] ++
        [minority_election || is_elected(Before, After), not is_majority(count_votes(Term, New), Voters)] ++
        [unelected_leader || Role =:= leader, New#memory.led =/= Term].

%% One vote in a term, and only for a log that is at least as up to date. A candidate that gives up has
%% not used its own vote.
votes(#{node := Node, before := Before, received := Received, 'after' := After, sent := Sent}, #memory{vote = Vote}) ->
    #{term := Term, last := Last} = After,
    Granted = [{Candidate, Asked, Offered}
               || {vote_request, Candidate, Asked, Offered} <- [Received], {vote, _} <- Sent],
    Chosen = [{Asked, Candidate} || {Candidate, Asked, _} <- Granted] ++ [{Term, Node} || is_elected(Before, After)],
    [double_vote || {VotedIn, Earlier} <- [Vote], {In, Candidate} <- Chosen, In =:= VotedIn, Candidate =/= Earlier] ++
        [outdated_request || {_, Asked, _} <- Granted, Asked < map_get(term, Before)] ++
        [stale_vote || {_, _, Offered} <- Granted, is_older(Offered, map_get(last, Before))] ++
        [false_vote_request || {vote_request, _, Asked, Offered} <- Sent, {Asked, Offered} =/= {Term, Last}].

%% A leader only appends, and sends what it has. A follower takes entries only after one that matches,
%% and removes its own only where they conflict.
log_matching(#{before := Before, received := Received, 'after' := After, sent := Sent} = Step, Old, New) ->
    #{role := Role, term := Term, last := {Last, _}, applied := Applied} = Before,
    Removed = first_removed(Step),
    IsChanged = Removed =/= none orelse map_get(appended, Step) =/= [],
    Accepted = [Append || IsChanged, Role =/= leader, {append, _, _, _, _, _} = Append <- [Received]],
    [leader_overwrite || Role =:= leader, map_get(role, After) =:= leader, Removed =/= none] ++
        [removed_commit || Removed =/= none, Removed =< Applied] ++
        [outdated_request || {append, _, From, _, _, _} <- Accepted, From < Term] ++
        [unmatched_append || {append, _, _, {Index, _} = Previous, _, _} <- Accepted,
                             Index > Last orelse contradicts(Previous, Old)] ++
        [needless_truncation || Removed =/= none, Append <- Accepted, agrees(Append, Removed, Before, Old)] ++
        [false_append || {append, _, In, Previous, Entries, Commit} <- Sent,
                         In =/= map_get(term, After) orelse Commit > map_get(commit, After) orelse
                             lists:any(fun(Entry) -> contradicts(Entry, New) end, [Previous | Entries])].

%% A leader commits an entry of its own term that a majority has on disk. Nobody applies more.
commits(#{node := Node, before := Before, 'after' := After, unwritten := Unwritten}, Memory) ->
    #{role := Role, term := Term, commit := Commit, applied := Applied, voters := Voters} = After,
    IsCommit = Role =:= leader andalso map_get(role, Before) =:= leader andalso Commit > map_get(commit, Before),
    HasCopy = fun(Voter) when Voter =:= Node -> not lists:member(Commit, Unwritten);
                 (Voter) -> maps:get(Voter, Memory#memory.acks, 0) >= Commit
              end,
    IsAmong = fun(Members) -> is_majority(length(lists:filter(HasCopy, Members)), Members) end,
    Known = if Role =:= leader -> max(Commit, Memory#memory.committed); true -> Memory#memory.committed end,
    [earlier_term_commit || IsCommit, contradicts({Commit, Term}, Memory)] ++
        [minority_commit || IsCommit, not IsAmong(Voters), not IsAmong(map_get(voters, Before))] ++
        [uncommitted_apply || Applied > max(Known, map_get(applied, Before))] ++
        [removed_commit || Applied < map_get(applied, Before)].

%% An ack covers only entries that the follower has, that are on disk, and that its leader has too. The leader
%% has what is committed, and all of a log that ends in its term.
acks(#{'after' := #{term := Term, last := {Last, LastTerm}, applied := Applied}, sent := Sent} = Step, Memory) ->
    Replies = [Reply || {Kind, _, _, _} = Reply <- Sent, Kind =:= ack orelse Kind =:= reject],
    IsMissing = fun({_, _, _, {Index, _} = Position}) -> Index > Last orelse contradicts(Position, Memory) end,
    {Missing, Present} = lists:partition(IsMissing, Replies),
    [false_ack || Missing =/= []] ++
        [unwritten_ack || {_, _, _, {Index, _}} <- Present, is_unwritten(Index, Step)] ++
        [unverified_ack || LastTerm =/= Term, {ack, _, In, {Index, _}} <- Present, In =:= Term,
                           Index > max(Applied, matched(Term, Memory))].

%% A majority already has what is committed.
is_unwritten(Index, #{'after' := #{applied := Applied}, unwritten := Unwritten}) ->
    lists:any(fun(Held) -> Applied < Held andalso Held =< Index end, Unwritten).

first_removed(#{before := #{last := {Old, _}}, 'after' := #{last := {New, _}}, appended := Appended}) ->
    case [Index || {Index, _} <- lists:sublist(Appended, 1), Index =< Old] ++ [New + 1 || New < Old] of
        [] -> none;
        Indexes -> lists:min(Indexes)
    end.

%% Whether the leader is known to have the entry at this index too. It has all entries of its own term.
agrees({append, _, Term, _, Entries, _}, Index, #{last := {_, LastTerm}}, Memory) ->
    LastTerm =:= Term orelse lists:member({Index, term_at(Index, Memory)}, Entries).

%%% Memory

%% What the received message and the appended entries add.
learn(#{before := Before, received := Received, 'after' := After, appended := Appended} = Step, Memory) ->
    #{role := Role, term := Term, last := Last} = After,
    Runs = lists:foldl(fun add_entry/2, Memory#memory.runs, Appended),
    Learnt = learn(Received, Before, (learn_match(Step, Memory))#memory{runs = end_at(Last, Runs)}),
    case map_get(role, Before) of
        candidate when Role =:= leader -> Learnt#memory{led = Term, acks = #{}};
        _ -> Learnt
    end.

learn({vote, Term}, #{role := candidate, term := Term}, Memory) ->
    Memory#memory{votes = {Term, count_votes(Term, Memory) + 1}};
learn({append, _, _, _, _, Commit}, _, Memory) -> Memory#memory{committed = max(Commit, Memory#memory.committed)};
learn({snapshot, _, _, {Index, _}}, _, Memory) -> Memory#memory{committed = max(Index, Memory#memory.committed)};
%% A reject names the follower's last written entry. If the leader has that, their logs match up to it.
learn({Kind, Peer, Term, {Index, _} = Position}, #{term := Term}, #memory{acks = Acks} = Memory)
  when Kind =:= ack; Kind =:= reject; Kind =:= snapshot_ack ->
    case Kind =:= reject andalso contradicts(Position, Memory) of
        true -> Memory;
        false -> Memory#memory{acks = Acks#{Peer => max(Index, maps:get(Peer, Acks, 0))}}
    end;
learn(_, _, Memory) -> Memory.

learn_match(#{before := #{last := {Last, _}}, received := {append, _, Term, {Index, _} = Previous, Entries, _},
              'after' := #{role := follower, term := Term}, sent := Sent}, Memory) when Index =< Last ->
    case lists:keymember(reject, 1, Sent) orelse contradicts(Previous, Memory) of
        true -> Memory;
        false -> Memory#memory{matched = {Term, max(Index + length(Entries), matched(Term, Memory))}}
    end;
learn_match(_, Memory) -> Memory.

%% What the replica has promised in this step.
remember(#{node := Node, before := Before, received := Received, 'after' := After, sent := Sent} = Step, Memory) ->
    #{role := Role, term := Term, last := {Last, _}, commit := Commit, applied := Applied} = After,
    #memory{vote = Vote, acked = Acked, committed = Committed, runs = Runs} = Memory,
    Votes = [{In, Candidate} || {vote_request, Candidate, In, _} <- [Received], {vote, _} <- Sent],
    Kept = case first_removed(Step) of none -> Acked; Removed -> min(Acked, Removed - 1) end,
    OnDisk = lists:min([Last + 1 | map_get(unwritten, Step)]) - 1,
    {Needed, Older} = lists:splitwith(fun({First, _}) -> First > Applied end, Runs),
    Memory#memory{term = Term, vote = hd(Votes ++ [{Term, Node} || is_elected(Before, After)] ++ [Vote]),
                  acked = lists:max([Kept | [min(Index, OnDisk) || {ack, _, _, {Index, _}} <- Sent]]),
                  committed = if Role =:= leader -> max(Commit, Committed); true -> Committed end,
                  runs = Needed ++ lists:sublist(Older, 8)}.

add_entry({Index, Term}, Runs) ->
    case lists:dropwhile(fun({First, _}) -> First >= Index end, Runs) of
        [{_, Term} | _] = Kept -> Kept;
        Kept -> [{Index, Term} | Kept]
    end.

%% A snapshot can replace the log, of which only the last entry is known then.
end_at({Index, Term} = Last, Runs) ->
    case lists:dropwhile(fun({First, _}) -> First > Index end, Runs) of
        [{_, Term} | _] = Kept -> Kept;
        _ -> [Last]
    end.

term_at(Index, #memory{runs = Runs}) ->
    case lists:dropwhile(fun({First, _}) -> First > Index end, Runs) of
        [{_, Term} | _] -> Term;
        [] -> unknown
    end.

contradicts({Index, Term}, Memory) -> not lists:member(term_at(Index, Memory), [Term, unknown]).
is_elected(#{role := Role}, #{role := NextRole}) -> Role =:= candidate andalso NextRole =:= leader.

count_votes(Term, #memory{votes = Votes}) -> case Votes of {Term, Count} -> Count; _ -> 0 end.
is_majority(Count, Voters) -> Count * 2 > length(Voters).
is_older({Index, Term}, {OtherIndex, OtherTerm}) -> {Term, Index} < {OtherTerm, OtherIndex}.
