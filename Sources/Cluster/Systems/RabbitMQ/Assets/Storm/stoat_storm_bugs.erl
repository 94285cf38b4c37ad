-module(stoat_storm_bugs).
%% Neutralises the known bugs that a storm is told to avoid. Each is bounded by the bug's cause, and only
%% loses or delays a message, or omits a checkpoint or a fault.
%% docs/reports has a page for each.
-export([avoids_effect/3, avoids_message/3, postpones/3, avoids_death/1, avoids_writer_restart/0]).

-spec avoids_effect(term(), gen_statem:event_type(), map()) -> boolean().
avoids_effect({cast, _, {_, {append_entries_reply, _, _, _, _, _} = Reply}}, Type, Server) ->
    is_unwritten(Reply, Server) andalso stoat_storm:avoids('unwritten-ack') orelse
        Type =:= info andalso is_unverified(Reply, Server) andalso stoat_storm:avoids('unverified-ack') orelse
        is_outdated(Reply, Server) andalso stoat_storm:avoids('outdated-ack');
%% early-checkpoint: a replica saves the state after entries that it has not written.
avoids_effect({checkpoint, Index, _}, _, #{log := Log}) ->
    element(1, ra_log:last_written(Log)) < Index andalso stoat_storm:avoids('early-checkpoint');
avoids_effect(_, _, _) -> false.

%% unwritten-ack: a follower acks repeated entries, short of the end of its log, from memory.
is_unwritten({_, _, IsSuccess, Next, Index, _}, #{log := Log}) ->
    {Written, _} = ra_log:last_written(Log),
    {Last, _} = ra_log:last_index_term(Log),
    IsSuccess andalso Next =:= Index + 1 andalso Written < Index andalso Index < Last.

%% unverified-ack: when a follower has written entries of an earlier term, it acks them to the current leader.
is_unverified({_, Term, IsSuccess, _, Index, _}, #{log := Log, last_applied := Applied}) ->
    {_, LastTerm} = ra_log:last_index_term(Log),
    IsSuccess andalso LastTerm < Term andalso Index > max(Applied, stoat_storm_steps:matched(Term)).

%% outdated-ack: a follower names its last written entry, although one of a later term has replaced that.
is_outdated({_, _, _, _, Index, Term}, #{log := Log}) ->
    ra_log:last_written(Log) =:= {Index, Term} andalso has_replaced_last_written(Log).

has_replaced_last_written(Log) ->
    {Index, Term} = ra_log:last_written(Log),
    {Last, LastTerm} = ra_log:last_index_term(Log),
    Term =/= LastTerm andalso (Index >= Last orelse not is_in_log(Index, Term, Log)).

%% A snapshot may have replaced the entry.
is_in_log(Index, Term, Log) -> lists:member(element(1, ra_log:fetch_term(Index, Log)), [Term, undefined]).

%% two-leaders: a leader that hands over takes a later term from a pre-vote.
-spec avoids_message(atom(), term(), map()) -> boolean().
avoids_message(await_condition, {pre_vote_rpc, _, _, Term, _, _, _, _}, #{current_term := Own} = Server)
  when Term > Own ->
    is_handing_over(Server) andalso stoat_storm:avoids('two-leaders');
%% outdated-ack: a leader counts its own copy up to such a replaced entry, so one reply would commit.
avoids_message(leader, {_, {append_entries_reply, Term, _, _, _, _}}, #{current_term := Term, log := Log}) ->
    has_replaced_last_written(Log) andalso stoat_storm:avoids('outdated-ack');
avoids_message(_, _, _) -> false.

%% suspended-peer and missed-nodeup: a leader that hands over ignores this news. It gets it after its wait.
-spec postpones(atom(), term(), map()) -> boolean().
postpones(await_condition, {unsuspend_peer, _}, _) -> stoat_storm:avoids('suspended-peer');
postpones(await_condition, {Status, _, _}, Server) when Status =:= nodeup; Status =:= nodedown ->
    is_handing_over(Server) andalso stoat_storm:avoids('missed-nodeup');
postpones(_, _, _) -> false.

is_handing_over(Server) -> ra_server:leader_id(Server) =:= ra_server:id(Server).

%% snapshot-gap: a replica dies with the live entries of a snapshot in its log, but without the snapshot.
%% outdated-ack: it has stored the index of a replaced entry as applied, and would start with that entry.
-spec avoids_death(map()) -> boolean().
avoids_death(#{log := Log}) ->
    stoat_storm_steps:has_partial_snapshot() andalso stoat_storm:avoids('snapshot-gap') orelse
        stoat_storm:avoids('outdated-ack') andalso has_replaced_last_written(Log).

%% crash-without-log-writer: a replica has to write, or to start, while the writer is down.
-spec avoids_writer_restart() -> boolean().
avoids_writer_restart() -> stoat_storm:avoids('crash-without-log-writer').
