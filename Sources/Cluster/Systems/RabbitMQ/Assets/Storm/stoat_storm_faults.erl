-module(stoat_storm_faults).
%% Draws the faults of one queue. All its replicas derive the same subset of the kinds from the storm's
%% seed, and for each episode a subset of the moments that trigger them. A seed does not fix the timing.
-export([pause/1, strike/2]).
-export_type([moment/0]).

%% `timer`, `drained`, `gap`, a role that a replica has entered, one of the other MOMENTS, or the start of a transfer
%% or a snapshot.
-type moment() :: atom() | {handover, Successor :: node()} | {snapshot_from, Leader :: node()}.

-define(KINDS, [cut, stall, lag, late_votes, busy, slow_disk, suspect, elect, transfer, snapshot, crash, lose_writes,
                fall_behind]).
-define(MOMENTS, [leader, candidate, pre_vote, await_condition, recovered, deposed, voted, truncated,
                  snapshot_taken, snapshot_chunk, new_term_entry, committed, appended]).

%% In milliseconds. No fault reaches into the lull at the end of an episode, in which the queue can work.
-define(EPISODE, 6000).
-define(LULL, 900).
%% Later in a storm, a queue is rarely empty.
-define(OPENING, 2000).
-define(SHORTEST, 20).
-define(LONGEST_WRITER_RESTART, 200).

%% The milliseconds until a replica's next `timer` moment.
-spec pause(atom()) -> pos_integer().
pause(Name) ->
    case weather(Name) of
        #{pause := Pause} -> rand:uniform(2 * Pause);
        none -> 200
    end.

%% Perhaps begins a fault, and returns the orders for this replica. Its peers get theirs ahead of its next
%% message.
-spec strike(atom(), moment()) -> [term()].
strike(Name, Moment) ->
    case weather(Name) of
        #{kinds := [_ | _] = Kinds, longest := Longest} = Weather when Longest > ?SHORTEST ->
            case rand:uniform() < odds(Moment, Weather) of
                true -> inject(Name, kind(Moment, Kinds), ?SHORTEST + rand:uniform(Longest - ?SHORTEST));
                false -> []
            end;
        _ -> []
    end.

%% A leader that is cut off from its successor misses the election.
kind({handover, Successor}, _) -> {cut, Successor};
%% Without a delay, a snapshot arrives too fast for anything to interrupt it.
kind({snapshot_from, Leader}, _) -> pick([slow_snapshot, {with_transfer, slow_snapshot}, {depose, Leader}]);
kind(snapshot_chunk, Kinds) -> pick([pick(Kinds) | [crash || lists:member(crash, Kinds)]]);
%% A snapshot of an empty queue leaves an empty log, in which the next snapshot's live entries make a gap.
kind(drained, _) -> fall_behind;
kind(gap, _) -> crash;
%% An election takes milliseconds, so a candidate rarely meets a later one by chance.
kind(candidate, Kinds) -> pick([rivals, pick(Kinds)]);
kind(_, Kinds) -> pick(Kinds).

odds(timer, _) -> 1;
odds({snapshot_from, _}, #{odds := Odds}) -> Odds;
odds({handover, _}, #{kinds := Kinds, odds := Odds}) -> case lists:member(cut, Kinds) of true -> Odds; false -> 0 end;
odds(drained, #{is_first_behind := IsFirst} = Weather) -> if IsFirst -> odds(gap, Weather); true -> 0 end;
odds(gap, #{kinds := Kinds}) -> case Kinds -- [crash, lose_writes] of Kinds -> 0; _ -> 0.8 end;
odds(Moment, #{moments := Moments, odds := Odds}) ->
    case lists:member(Moment, Moments) of
        false -> 0;
        true when Moment =:= committed; Moment =:= appended -> Odds / 25;
        true -> Odds
    end.

weather(Name) ->
    case stoat_storm:current() of
        none -> none;
        {Seed, Age, Left} ->
            Time = Age + erlang:phash2({Seed, Name}, ?EPISODE),
            Draw = fun(Key, Options) -> lists:nth(1 + erlang:phash2({Seed, Name, Key}, length(Options)), Options) end,
            Episode = Time div ?EPISODE,
            %% The queues of a node share its log writer, so the storm draws that kind for all of them. Its restart
            %% flushes, so replicas without segments need a storm without it.
            #{kinds => [Kind || Kind <- ?KINDS, Draw(Kind, [true, false])] ++
                  [restart_writer || erlang:phash2(Seed, 2) =:= 0, not stoat_storm:is_first(),
                                     not stoat_storm_bugs:avoids_writer_restart()],
              moments => [Moment || Moment <- ?MOMENTS, Draw({Episode, Moment}, [true, false])],
              is_first_behind => Age < ?OPENING andalso
                  Draw(first_behind, lists:sort([node() | stoat_storm:peers()])) =:= node(),
              pause => Draw({Episode, pause}, [250, 500, 1000]),
              odds => Draw({Episode, odds}, [0.3, 0.7]),
              longest => lists:min([Draw({Episode, longest}, [150, 1000, 2500, 4500]),
                                    ?EPISODE - ?LULL - Time rem ?EPISODE, Left - 100])}
    end.

inject(_, restart_writer, Time) ->
    stoat_storm_restarts:writer(min(Time, rand:uniform(?LONGEST_WRITER_RESTART))),
    [];
%% Two faults at once, after which this replica needs a snapshot. They rarely coincide by chance.
inject(Name, fall_behind, Time) ->
    Peers = stoat_storm:peers(),
    give(Name, cut, Peers, orders(cut, Peers, Time)) ++
        give(Name, snapshot, Peers, {Time, [{Node, {snapshots, Time}} || Node <- [node() | Peers]]});
inject(Name, slow_snapshot, Time) ->
    Peers = stoat_storm:peers(),
    {Kind, Delay} = pick([{stall, stall}, {lag, rand:uniform(200)}]),
    give(Name, Kind, Peers, {Time, [{node(), {delay, Peer, Delay, Time}} || Peer <- Peers]});
inject(Name, {with_transfer, Kind}, Time) ->
    Peers = stoat_storm:peers(),
    inject(Name, Kind, Time) ++ give(Name, transfer, Peers, {0, [{Peer, {transfer, Peer}} || Peer <- Peers]});
%% The leader is heard again before it hears the others.
inject(Name, {depose, Leader}, Time) ->
    Peers = stoat_storm:peers(),
    Others = [node() | Peers] -- [Leader],
    Silence = Time * 3 div 4,
    Stalls = [[{Other, {delay, Leader, stall, Silence}}, {Leader, {delay, Other, stall, Time}}] || Other <- Others],
    give(Name, stall, Peers, {Time, lists:append(Stalls)}) ++ give(Name, elect, Peers, elections(Others, Silence));
inject(Name, rivals, Time) ->
    Peers = stoat_storm:peers(),
    Kind = pick([cut, stall, lag, late_votes]),
    give(Name, Kind, Peers, orders(Kind, Peers, Time)) ++ give(Name, elect, Peers, elections(Peers, Time));
inject(Name, {cut, Peer}, Time) -> give(Name, cut, [Peer], orders(cut, [Peer], Time));
inject(Name, Kind, Time) ->
    Peers = case stoat_storm:peers() of [] -> []; All -> pick([All, [pick(All)]]) end,
    give(Name, Kind, Peers, orders(Kind, Peers, Time)).

%% Records a fault, and returns this replica's part of its orders.
give(Name, Kind, Peers, {Length, Orders}) ->
    Reached = lists:usort([Node || {Node, _} <- Orders] ++ [Peer || Kind =:= cut, Peer <- Peers]),
    case {Kind, Orders} of
        {_, []} -> ok;
        {cut, _} -> [stoat_storm:note(Name, cut, Length, [node(), Peer]) || Peer <- Peers];
        _ -> stoat_storm:note(Name, Kind, Length, Reached)
    end,
    Orders =:= [] orelse stoat_storm_steps:fault(Name, Kind, Length, Reached),
    [stoat_storm:cut(Name, Peer, Length) || Kind =:= cut, Peer <- Peers],
    [stoat_storm_replica:order({Name, Node}, Order) || {Node, Order} <- Orders, Node =/= node()],
    [Order || {Node, Order} <- Orders, Node =:= node()].

%% How long a fault lasts, and what it orders on which node.
orders(cut, Peers, Time) -> {Time, [{node(), {cut, Peer}} || Peer <- Peers]};
orders(stall, Peers, Time) -> {Time, delays(stall, Peers, Time)};
orders(lag, Peers, Time) -> {Time, delays(rand:uniform(200), Peers, Time)};
orders(late_votes, _, Time) -> {Time, [{node(), {delay, votes, rand:uniform(Time), Time}}]};
orders(busy, _, Time) -> {Time, [{node(), {congest, Time}}]};
orders(slow_disk, Peers, Time) -> {Time, some(Peers, {delay_writes, pick([stall, rand:uniform(300)]), Time})};
orders(suspect, Peers, Time) -> {Time, some(Peers, {suspect, Time})};
orders(elect, Peers, _) -> {0, some(Peers, elect)};
orders(transfer, Peers, _) -> {0, [{node(), {transfer, pick([node() | Peers])}}]};
orders(snapshot, Peers, _) -> {0, some(Peers, snapshot)};
orders(crash, Peers, _) -> {0, pick([[{node(), crash}], some(Peers, crash)])};
orders(lose_writes, Peers, Time) -> {Time, some(Peers, {lose_writes, Time})}.

elections(Nodes, Time) -> {Time, [{Node, {elections, Time}} || Node <- Nodes]}.

delays(Delay, Peers, Time) ->
    Inward = [{node(), {delay, Peer, Delay, Time}} || Peer <- Peers],
    Outward = [{Peer, {delay, node(), Delay, Time}} || Peer <- Peers],
    pick([Inward, Outward, Inward ++ Outward]).

some(Peers, Order) -> [{Node, Order} || Node <- pick([[node()], Peers, [node() | Peers]])].

pick(Options) -> lists:nth(rand:uniform(length(Options)), Options).
