-module(stoat_storm_bugs).
%% Neutralises the known bugs that a storm is told to avoid. Each is bounded by the bug's cause, and only
%% loses or delays a message, or omits a fault. docs/reports has a page for each.
-export([avoids_effect/2, avoids_message/3, avoids_death/1]).

%% unwritten-ack: a follower acks repeated entries, short of the end of its log, from memory.
-spec avoids_effect(term(), map()) -> boolean().
avoids_effect({cast, _, {_, {append_entries_reply, _, true, Next, Index, _}}}, #{log := Log}) when Next =:= Index + 1 ->
    {Written, _} = ra_log:last_written(Log),
    {Last, _} = ra_log:last_index_term(Log),
    Written < Index andalso Index < Last andalso stoat_storm:avoids('unwritten-ack');
avoids_effect(_, _) -> false.

%% two-leaders: a leader that hands over takes a later term from a pre-vote.
-spec avoids_message(atom(), term(), map()) -> boolean().
avoids_message(await_condition, {pre_vote_rpc, _, _, Term, _, _, _, _}, #{current_term := Own} = Server)
  when Term > Own ->
    ra_server:leader_id(Server) =:= ra_server:id(Server) andalso stoat_storm:avoids('two-leaders');
%% suspended-peer: a leader that hands over ignores the end of a peer's suspension. It gets the message again.
avoids_message(await_condition, {unsuspend_peer, _} = Message, _) ->
    stoat_storm:avoids('suspended-peer') andalso is_reference(erlang:send_after(100, self(), Message));
avoids_message(_, _, _) -> false.

%% snapshot-gap: a replica dies with the live entries of a snapshot in its log, but without the snapshot.
-spec avoids_death(map()) -> boolean().
avoids_death(_) -> stoat_storm_steps:has_partial_snapshot() andalso stoat_storm:avoids('snapshot-gap').
