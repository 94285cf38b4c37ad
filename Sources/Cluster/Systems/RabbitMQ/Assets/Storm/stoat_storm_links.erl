-module(stoat_storm_links).
%% The connections of one replica to the other nodes. It runs in that replica's process.
%%
%% All messages from one node wait in one lane, and leave it in order. Answers to vote requests have a
%% lane of their own, because they come through helper processes.
-export([send/3, monitor/2, demonitor/1, nodes/0, cast/2]).
-export([init/1, admit/2, delay/3, congest/1, cut/1, obey/1]).
-compile({no_auto_import, [monitor/2, demonitor/1, nodes/0]}).

-type event() :: {gen_statem:event_type(), term()}.
-type lane() :: node() | votes.

%% A lane is `cut`, `reconnecting` until Ra has seen the node come up, or `connected`.
-record(lane, {state = connected, line = stoat_storm_line:new()}).
-record(links, {name, lanes = #{}, monitors = #{}, congested_until}).

%%% What Ra calls instead of the functions of `erlang` and `gen_statem`

-spec send(term(), term(), list()) -> ok | nosuspend | noconnect.
send(To, Message, Options) ->
    Node = node_of(To),
    case get(?MODULE) of
        #links{congested_until = Until} when Node =/= node() ->
            case {is_cut(Node), stoat_storm:now() < Until andalso is_refused()} of
                {true, _} -> noconnect;
                {_, true} -> nosuspend;
                _ -> erlang:send(To, Message, Options)
            end;
        _ -> erlang:send(To, Message, Options)
    end.

-spec monitor(process, term()) -> reference().
monitor(process, Process) ->
    Monitor = erlang:monitor(process, Process),
    Node = node_of(Process),
    case get(?MODULE) of
        #links{monitors = Monitors} = Links when Node =/= node() ->
            put(?MODULE, Links#links{monitors = Monitors#{Monitor => Process}}),
            is_cut(Node) andalso break(Monitor, Process);
        _ -> false
    end,
    Monitor.

-spec demonitor(reference()) -> true.
demonitor(Monitor) ->
    forget(Monitor),
    erlang:demonitor(Monitor).

-spec nodes() -> [node()].
nodes() -> [Node || Node <- erlang:nodes(), get(?MODULE) =:= undefined orelse not is_cut(Node)].

%% The local sender of a snapshot passes on the peer's answer. That must not wait in the peer's lane, where the
%% sender's exit would overtake it.
-spec cast(term(), term()) -> ok.
cast({Name, Node} = Leader, {{_, Peer}, _} = Answer) when Node =:= node(), is_atom(Peer) ->
    case whereis(Name) of
        Pid when is_pid(Pid) -> case stoat_storm_replica:is_hooked(Pid) of
                                    true -> stoat_storm_replica:order(Leader, {links, {local, Answer}});
                                    false -> gen_statem:cast(Leader, Answer)
                                end;
        undefined -> ok
    end;
cast(Server, Message) -> gen_statem:cast(Server, Message).

%%% What the storm calls

%% A replica that starts during a cut sees only its end.
-spec init(atom()) -> ok.
init(Name) ->
    Now = stoat_storm:now(),
    put(?MODULE, #links{name = Name, congested_until = Now}),
    lists:foreach(fun disconnect/1, [Node || Node <- erlang:nodes(), stoat_storm:cut_until(Name, Node) > Now]).

%% Whether an event reaches Ra now. Otherwise it waits, or is lost with its connection.
-spec admit(gen_statem:event_type(), term()) -> boolean().
admit(Type, Message) ->
    case lane_of(Type, Message) of
        Id when Id =:= node() -> true;
        Id -> admit(Id, lane(Id), {Type, Message})
    end.

-spec delay(lane(), stoat_storm_line:delay(), pos_integer()) -> ok.
delay(Id, Delay, Time) ->
    #lane{line = Line} = Lane = lane(Id),
    set(Id, Lane#lane{line = stoat_storm_line:delay(Delay, Time, Line)}).

%% Makes the replica's buffers to other nodes nearly full.
-spec congest(pos_integer()) -> ok.
congest(Time) ->
    put(?MODULE, (get(?MODULE))#links{congested_until = stoat_storm:now() + Time}),
    ok.

%% Loses what is in flight from a node, and fires the monitors of that node and its processes.
-spec cut(node()) -> ok.
cut(Node) ->
    case is_cut(Node) of
        true -> ok;
        false ->
            disconnect(Node),
            #links{monitors = Monitors} = get(?MODULE),
            [break(Monitor, Process) || {Monitor, Process} <- maps:to_list(Monitors), node_of(Process) =:= Node],
            signal({nodedown, Node, [{nodedown_reason, connection_closed}]})
    end.

%% Takes an order that this module gave to its own process, and returns the events for Ra.
-spec obey(term()) -> [event()].
obey({signal, Message}) -> [{info, Message}];
obey({local, Message}) -> [{cast, Message}];
obey({reconnect, Node}) ->
    case cut_time_left(Node) of
        0 ->
            set(Node, (lane(Node))#lane{state = reconnecting}),
            lists:member(Node, erlang:nodes()) andalso signal({nodeup, Node, []}),
            later(0, {connected, Node});
        Time -> later(Time, {reconnect, Node})
    end,
    [];
obey({connected, Node}) ->
    case lane(Node) of
        #lane{state = reconnecting} = Lane -> set(Node, Lane#lane{state = connected}), obey({release, Node});
        _ -> []
    end;
obey({release, Id}) ->
    case lane(Id) of
        #lane{state = connected, line = Line} = Lane ->
            {Events, Rest} = stoat_storm_line:release({links, {release, Id}}, Line),
            set(Id, Lane#lane{line = Rest}),
            lists:foreach(fun pass/1, Events),
            Events;
        _ -> []
    end.

admit(Id, #lane{state = State, line = Line} = Lane, Event) ->
    case State of
        connected -> case stoat_storm_line:is_open(Line) of
                         true -> pass(Event);
                         false -> hold(Id, Lane, Event)
                     end;
        cut -> not is_sent_unconnected(Event) andalso hold(Id, Lane, Event);
        reconnecting -> hold(Id, Lane, Event)
    end.

hold(Id, #lane{line = Line} = Lane, Event) ->
    set(Id, Lane#lane{line = stoat_storm_line:add(Event, {links, {release, Id}}, Line)}),
    false.

pass({info, {'DOWN', Monitor, _, _, _}}) -> forget(Monitor), true;
pass(_) -> true.

disconnect(Node) ->
    #lane{line = Line} = lane(Node),
    set(Node, #lane{state = cut, line = stoat_storm_line:filter(fun awaits_connection/1, Line)}),
    later(cut_time_left(Node), {reconnect, Node}).

%% A call connects by itself, so it may arrive over the next connection. A vote request gives up first.
awaits_connection({{call, _}, Request}) -> not is_vote_request(Request);
awaits_connection(_) -> false.

%% A peer refuses its own sends during a cut. What arrives from it was sent before it noticed the cut, or
%% after it has reconnected, and is kept.
is_sent_unconnected({{call, _}, Request}) -> is_vote_request(Request);
is_sent_unconnected({cast, Message}) -> lists:member(element(1, Message), [command, aux_command]);
is_sent_unconnected({info, _}) -> true.

is_vote_request(Request) ->
    is_tuple(Request) andalso lists:member(element(1, Request), [pre_vote_rpc, request_vote_rpc]).

%% Ra's deliveries to channels ignore full buffers.
is_refused() -> process_info(self(), async_dist) =:= {async_dist, false} andalso rand:uniform(2) =:= 1.

lane_of({call, {Caller, _}}, _) -> node_of(Caller);
lane_of(info, {'DOWN', _, process, Process, _}) -> node_of(Process);
lane_of(cast, {command, _, {_, _, {notify, _, Channel}}}) -> node(Channel);
lane_of(cast, {aux_command, {_, _, Channel}}) when is_pid(Channel) -> node(Channel);
lane_of(cast, {{_, Node}, _Reply}) when is_atom(Node) -> Node;
lane_of(cast, {append_entries_rpc, _, {_, Node}, _, _, _, _}) -> Node;
lane_of(cast, {heartbeat_rpc, _, _, {_, Node}}) -> Node;
lane_of(cast, Info) when element(1, Info) =:= info_rpc; element(1, Info) =:= info_reply -> node_of(element(2, Info));
lane_of(cast, Vote) when element(1, Vote) =:= request_vote_result; element(1, Vote) =:= pre_vote_result -> votes;
lane_of(_, _) -> node().

node_of({_, Node}) -> Node;
node_of(Pid) when is_pid(Pid) -> node(Pid);
node_of(_) -> node().

break(Monitor, Process) ->
    forget(Monitor),
    erlang:demonitor(Monitor, [flush]),
    signal({'DOWN', Monitor, process, Process, noconnection}).

forget(Monitor) ->
    case get(?MODULE) of
        #links{monitors = Monitors} = Links -> put(?MODULE, Links#links{monitors = maps:remove(Monitor, Monitors)});
        undefined -> ok
    end.

%% It joins the mailbox, as the runtime's own signals and those of ra_monitors do.
signal(Message) -> later(0, {signal, Message}).

later(Time, Order) -> stoat_storm_replica:later(Time, {links, Order}).
cut_time_left(Node) -> max(0, stoat_storm:cut_until((get(?MODULE))#links.name, Node) - stoat_storm:now()).
is_cut(Node) -> (lane(Node))#lane.state =:= cut.
lane(Id) -> case (get(?MODULE))#links.lanes of #{Id := Lane} -> Lane; _ -> #lane{} end.

set(Id, Lane) ->
    #links{lanes = Lanes} = Links = get(?MODULE),
    put(?MODULE, Links#links{lanes = Lanes#{Id => Lane}}),
    ok.
