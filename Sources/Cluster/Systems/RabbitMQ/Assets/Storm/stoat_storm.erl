-module(stoat_storm).
%% A node's part of the storm: what the controller calls, and what outlives a replica's process.
%% docs/reference/storm.md says why a real cluster can have each fault.
-export([prepare/0, adopt/2, start/2, collect/0]).
-export([names/0, queue/1, current/0, is_first/0, peers/0, avoids/1, note/4, cut/3, cut_until/2]).
-export([keep/2, take/1, now/0]).
-compile({no_auto_import, [now/0]}).

-type name() :: atom().
-type resource() :: {resource, binary(), queue, binary()}.

-define(FAULTS, stoat_storm_faults_injected).

%% Loads the hooks, unless they are loaded. Returns nothing, or a line for each one that does not match.
-spec prepare() -> iodata().
prepare() ->
    case is_pid(whereis(?MODULE)) orelse stoat_storm_hooks:load() of
        true -> [];
        ok ->
            %% Loading a module removes its trace patterns.
            stoat_raft:trace_calls(),
            Caller = self(),
            spawn(fun() -> init(Caller) end),
            receive ?MODULE -> [] end;
        {mismatch, Mismatches} -> [[Text, $\n] || Text <- Mismatches]
    end.

%% Restarts the replicas of these queues that run without the hooks, and returns their positions in the
%% list. `Avoided` are the known bugs that the replicas neutralise.
-spec adopt([resource()], [atom()]) -> iodata().
adopt(Queues, Avoided) ->
    Named = [{ra_name(Queue), Queue, Place} || {Place, Queue} <- lists:enumerate(0, Queues)],
    ets:insert(?MODULE, [{avoided, Avoided} | [{{queue, Name}, Queue, Place} || {Name, Queue, Place} <- Named]]),
    [begin
         stoat_storm_restarts:replica(Name),
         [integer_to_list(Place), $\n]
     end || {Name, _, Place} <- Named, Pid <- [whereis(Name)], is_pid(Pid), not stoat_storm_replica:is_hooked(Pid)].

%% Lets the replicas draw faults for this many milliseconds. Returns nothing, or `busy`.
-spec start(integer(), pos_integer()) -> iodata().
start(Seed, Length) ->
    case current() of
        none ->
            ets:delete_all_objects(?FAULTS),
            IsFirst = not ets:member(?MODULE, storm),
            ets:insert(?MODULE, {storm, #{seed => Seed, start => now(), length => Length, is_first => IsFirst}}),
            ?MODULE ! find_peers,
            [];
        _ -> "busy"
    end.

%% Waits for the end of the storm. Returns a line for each fault that this node began, and for each
%% election that it won: the queue's position, the kind, the start and the length in milliseconds, and
%% the hosts of the nodes that it reached.
-spec collect() -> iodata().
collect() ->
    [{_, #{start := Start, length := Length}}] = ets:lookup(?MODULE, storm),
    timer:sleep(max(0, Start + Length - now())),
    [[lists:join($\s, [integer_to_list(Place), atom_to_list(Kind), integer_to_list(At - Start),
                       integer_to_list(Time) | lists:map(fun stoat_storm_steps:host/1, Nodes)]), $\n]
     || {_, Place, Kind, At, Time, Nodes} <- ets:tab2list(?FAULTS)].

%% This node's replicas that the storm concerns.
-spec names() -> [name()].
names() ->
    [Name || [Name] <- ets:match(?MODULE, {{queue, '$1'}, '_', '_'}),
             ra_directory:uid_of(quorum_queues, Name) =/= undefined].

%% The queue of a replica; `none` unless the storm concerns it.
-spec queue(name()) -> resource() | none.
queue(Name) ->
    case ets:whereis(?MODULE) =/= undefined andalso ets:lookup(?MODULE, {queue, Name}) of
        [{_, Queue, _}] -> Queue;
        _ -> none
    end.

%% The seed of the storm in force, and the milliseconds since its start and until its end.
-spec current() -> {integer(), non_neg_integer(), pos_integer()} | none.
current() ->
    Now = now(),
    case ets:lookup(?MODULE, storm) of
        [{_, #{seed := Seed, start := Start, length := Length}}] when Now < Start + Length ->
            {Seed, Now - Start, Start + Length - Now};
        _ -> none
    end.

%% Whether the current storm is the first since this node booted.
-spec is_first() -> boolean().
is_first() -> map_get(is_first, ets:lookup_element(?MODULE, storm, 2)).

%% The other nodes that take part. One that reboots takes part again in the next storm.
-spec peers() -> [node()].
peers() -> ets:lookup_element(?MODULE, peers, 2).

-spec avoids(atom()) -> boolean().
avoids(Bug) -> lists:member(Bug, ets:lookup_element(?MODULE, avoided, 2)).

%% Records a fault or an election for the history, before it has any effect.
-spec note(name(), atom(), non_neg_integer(), [node()]) -> true.
note(Name, Kind, Time, Nodes) ->
    Place = ets:lookup_element(?MODULE, {queue, Name}, 3),
    ets:insert(?FAULTS, {erlang:unique_integer([monotonic]), Place, Kind, now(), Time, Nodes}).

%% Cuts a queue's link at both ends. The nodes remember that, because a replica may restart meanwhile.
-spec cut(name(), node(), pos_integer()) -> ok.
cut(Name, Peer, Time) ->
    erlang:send({?MODULE, Peer}, {cut, Name, node(), Time}, [noconnect]),
    extend_cut(Name, Peer, Time).

-spec cut_until(name(), node()) -> integer().
cut_until(Name, Peer) ->
    case ets:lookup(?MODULE, {cut, Name, Peer}) of [{_, Until}] -> Until; [] -> now() end.

%% Keeps a value for a replica's next process.
-spec keep(term(), term()) -> true.
keep(Key, Value) -> ets:insert(?MODULE, {{kept, Key}, Value}).

-spec take(term()) -> term() | none.
take(Key) -> case ets:take(?MODULE, {kept, Key}) of [{_, Value}] -> Value; [] -> none end.

-spec now() -> integer().
now() -> erlang:monotonic_time(millisecond).

ra_name(Queue) ->
    {ok, Name} = rabbit_queue_type_util:qname_to_internal_name(Queue),
    Name.

extend_cut(Name, Peer, Time) ->
    ets:insert(?MODULE, {{cut, Name, Peer}, max(now() + Time, cut_until(Name, Peer))}),
    ok.

init(Caller) ->
    %% Otherwise its log entries would go to the node of the command-line tool.
    group_leader(whereis(init), self()),
    process_flag(priority, high),
    register(?MODULE, self()),
    ets:new(?MODULE, [named_table, public]),
    ets:new(?FAULTS, [named_table, public, ordered_set]),
    ets:insert(?MODULE, [{peers, []}, {avoided, []}]),
    stoat_storm_steps:init(),
    stoat_storm_restarts:start(),
    Caller ! ?MODULE,
    loop().

loop() ->
    receive
        {cut, Name, Peer, Time} ->
            extend_cut(Name, Peer, Time),
            stoat_storm_replica:order({Name, node()}, {cut, Peer});
        find_peers ->
            [monitor(process, {?MODULE, Node}) || Node <- nodes() -- peers()],
            ets:insert(?MODULE, {peers, nodes()});
        {'DOWN', _, _, {_, Node}, _} -> ets:insert(?MODULE, {peers, peers() -- [Node]})
    end,
    loop().
