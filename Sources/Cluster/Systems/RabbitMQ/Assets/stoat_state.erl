-module(stoat_state).
%% Looks at the files and states of a node's queues. Queues is a list of {Number, Resource}.
%%
%% A run evaluates the text of keep/1, storage/2 and checkpoint/1, which call no other function of
%% this module and use no macro. Only a failed run compiles the module, for write/1.
-export([keep/1, storage/2, checkpoint/1, write/1]).

-define(MAX_BYTES, (8 bsl 20)).
-define(MAX_CHARACTERS_PER_PROCESS, 100000).
-define(MAX_ELEMENTS, 100).

%% Copies the states of the queues' local processes and of all channels, while the clients are still
%% connected. A process that is stuck or too large to copy has the state `unavailable`.
keep(Queues) ->
    Local = fun(Pids) -> [Pid || Pid <- lists:flatten(Pids), is_pid(Pid), node(Pid) =:= node()] end,
    Replicas = fun(Q) ->
        case {amqqueue:get_type(Q), amqqueue:get_pid(Q)} of
            {rabbit_quorum_queue, {Server, _}} -> Local([whereis(Server)]);
            {rabbit_stream_queue, _} ->
                Id = maps:get(name, amqqueue:get_type_state(Q)),
                Local([Pid || {Name, Pid, _, _} <- supervisor:which_children(osiris_server_sup),
                              iolist_to_binary(Name) =:= iolist_to_binary(Id)]);
            {_, Leader} -> Local([Leader, [catch amqqueue:get_slave_pids(Q)]])
        end
    end,
    Found = [{Number, Q} || {Number, Name} <- Queues, {ok, Q} <- [catch rabbit_amqqueue:lookup(Name)]],
    Processes = [{{replica, Number}, Pid} || {Number, Q} <- Found, Pid <- Local([catch Replicas(Q)])]
        ++ [{coordinator, Pid} || Pid <- Local([whereis(rabbit_stream_coordinator)])]
        ++ [{channel, Pid} || Pid <- Local([catch rabbit_channel:list_local()])],
    Get = fun(Pid) ->
        try
            {memory, Bytes} = process_info(Pid, memory),
            true = Bytes < 32 bsl 20,
            sys:get_state(Pid, 2000)
        catch _:_ -> unavailable
        end
    end,
    Workers = [{Role, Pid, spawn_monitor(fun() -> exit(Get(Pid)) end)} || {Role, Pid} <- Processes],
    States = [receive {'DOWN', Monitor, _, _, State} -> {Role, Pid, State} end
              || {Role, Pid, {_, Monitor}} <- Workers],
    {Remote, _} = rpc:multicall(nodes(), rabbit_channel, list_local, [], 1000),
    Channels = [Pid || {channel, Pid} <- Processes] ++ lists:append([Pids || Pids <- Remote, is_list(Pids)]),
    persistent_term:put(stoat_state, {Found, States, Channels}),
    <<>>.

%% One line per local replica of a quorum queue: the queue's number, its messages, its dead letters,
%% its snapshot's index, the entries after that, the bytes of its segment files, and its number of
%% members. The segment that the snapshot ends in is left out: Ra deletes only whole files.
%%
%% Entries reach segment files only when the write-ahead log rolls over, so a log that is larger
%% than Limit is rolled over first. A replica may notice new files only at its next command, so one
%% with more than Limit is sent a command that changes nothing.
storage(Queues, Limit) ->
    Directory = maps:get(data_dir, ra_system:fetch(quorum_queues)),
    Size = fun(File) -> case file:read_link_info(File) of {ok, I} -> element(2, I); _ -> 0 end end,
    Files = fun(Folder, Pattern) ->
        [filename:join(Folder, Name) || Name <- lists:sort(filelib:wildcard(Pattern, Folder))]
    end,
    Await = fun Await(Logs, Tries) ->
        case lists:any(fun filelib:is_file/1, Logs) of
            true when Tries > 0 -> timer:sleep(100), Await(Logs, Tries - 1);
            Remains -> false = Remains
        end
    end,
    Written = Files(maps:get(wal_data_dir, ra_system:fetch(quorum_queues), Directory), "*.wal"),
    lists:sum(lists:map(Size, Written)) > Limit andalso
        begin ra_log_wal:force_roll_over(ra_log_wal), Await(Written, 200) end,
    FirstIndex = fun(File) ->
        {ok, Device} = file:open(File, [read, raw, binary]),
        Header = file:pread(Device, 8, 8),
        file:close(Device),
        case Header of {ok, <<First:64>>} -> First; _ -> infinity end
    end,
    Describe = fun(Number, Server) ->
        {ok, #{uid := Uid, machine := Machine, log := Log, last_applied := Applied,
               cluster := Members}, _} =
            ra:member_overview({Server, node()}, 2000),
        Letters = maps:get(num_discarded, Machine, 0) + maps:get(num_discard_checked_out, Machine, 0),
        Snapshot = case Log of #{snapshot_index := Index} when is_integer(Index) -> Index; _ -> -1 end,
        Folder = filename:join(Directory, binary_to_list(Uid)),
        {Older, Newer} = lists:partition(fun(File) -> FirstIndex(File) =< Snapshot end,
                                         Files(Folder, "*.segment")),
        Bytes = lists:sum(lists:map(Size, lists:sublist(Older, max(0, length(Older) - 1)) ++ Newer)),
        Bytes > Limit andalso
            ra:process_command({Server, node()}, rabbit_fifo:make_garbage_collection(), 1000),
        io_lib:format("~w ~w ~w ~w ~w ~w ~w~n",
                      [Number, maps:get(num_ready_messages, Machine) + maps:get(num_checked_out, Machine),
                       Letters, max(0, Snapshot), Applied - max(0, min(Applied, Snapshot)),
                       Bytes, map_size(Members)])
    end,
    Workers = [spawn_monitor(fun() -> exit(try Describe(Number, Server) catch _:_ -> [] end) end)
               || {Number, Name} <- Queues, {ok, Q} <- [catch rabbit_amqqueue:lookup(Name)],
                  {Server, _} <- [amqqueue:get_pid(Q)], is_pid(whereis(Server))],
    iolist_to_binary([receive {'DOWN', Monitor, _, _, Line} -> Line end || {_, Monitor} <- Workers]).

%% Asks the local replicas for a checkpoint, which becomes a snapshot once its messages are gone, and
%% rolls the write-ahead log over. Returns the number of replicas that have written a new one.
checkpoint(Queues) ->
    Servers = [{Server, node()} || {_, Name} <- Queues, {ok, Q} <- [catch rabbit_amqqueue:lookup(Name)],
                                   {Server, _} <- [amqqueue:get_pid(Q)], is_pid(whereis(Server))],
    Latest = fun(Server) ->
        case catch ra:member_overview(Server, 500) of
            {ok, #{log := Log}, _} ->
                Indexes = maps:values(maps:with([snapshot_index, latest_checkpoint_index], Log)),
                [lists:max([0 | lists:filter(fun is_integer/1, Indexes)])];
            _ -> []
        end
    end,
    Before = [{Server, Index} || Server <- Servers, Index <- Latest(Server)],
    Ask = fun Ask(Waiting, Tries) when Waiting =:= []; Tries =:= 0 -> Waiting;
              Ask(Waiting, Tries) ->
                  [ra:cast_aux_command(Server, force_checkpoint) || {Server, _} <- Waiting],
                  timer:sleep(250),
                  Ask([{Server, Index} || {Server, Index} <- Waiting, Latest(Server) =< [Index]], Tries - 1)
          end,
    ra_log_wal:force_roll_over(ra_log_wal),
    iolist_to_binary([integer_to_list(length(Before -- Ask(Before, 20))), 10]).

%% Writes what keep/1 copied of these queues to ~/states.txt, in the format of
%% docs/reference/traces.md.
write(Numbers) ->
    {Queues, States, Channels} = persistent_term:get(stoat_state),
    Sections = [{Number, Q, parts(Number, Q, States)}
                || {Number, Q} <- Queues, lists:member(Number, Numbers)],
    Evidence = [io_lib:format("% queue ~w:~s~n", [Number, [[" ", Sign] || Sign <- signs(Q, Parts, Channels)]])
                || {Number, Q, Parts} <- Sections],
    Texts = [io_lib:format("~n% ~ts, ~w ~w~n~tp.~n",
                           [element(4, amqqueue:get_name(Q)), Role, Pid, scrub(State)],
                           [{chars_limit, ?MAX_CHARACTERS_PER_PROCESS}])
             || {_, Q, Parts} <- Sections, {Role, Pid, State} <- Parts],
    Text = unicode:characters_to_binary(["% stoat-states 4\n", Evidence, Texts]),
    ok = file:write_file(os:getenv("HOME") ++ "/states.txt",
                         binary:part(Text, 0, min(byte_size(Text), ?MAX_BYTES))),
    <<>>.

%% A replica's whole state, and what the coordinator and the channels have under the queue's name.
parts(Number, Q, States) ->
    Name = amqqueue:get_name(Q),
    Id = case amqqueue:get_type_state(Q) of #{name := Stream} -> Stream; _ -> Name end,
    [{replica, Pid, State} || {{replica, N}, Pid, State} <- States, N =:= Number]
        ++ [{Role, Pid, Part} || {Role, Pid, State} <- States, is_atom(Role),
                                 Part <- [entries(if Role =:= channel -> Name; true -> Id end, State)],
                                 Part =/= []].

entries(_, unavailable) -> unavailable;
entries(Key, State) ->
    HasKey = fun(Term) -> is_map(Term) andalso is_map_key(Key, Term) end,
    [Value || #{Key := Value} <- find(HasKey, State), Value =/= ok].

%% The traits of a state by which known bugs are recognised. AllChannels are those of the cluster.
signs(Q, Parts, AllChannels) ->
    Members = case amqqueue:get_type(Q) of
                  rabbit_quorum_queue -> members(maps:get(nodes, amqqueue:get_type_state(Q)));
                  _ -> []
              end,
    IsMember = lists:member(node(), Members),
    Consumers = records(consumer, [State || {replica, _, State} <- Parts]),
    Leaders = [State || {replica, _, {leader, State}} <- Parts],
    Holders = [{element(3, Settings), Status, Held}
               || C <- records(consumer, Leaders), [consumer, Settings, Status, _, Held | _] <- [tuple_to_list(C)],
                  element(1, Settings) =:= consumer_cfg, is_map(Held), Held =/= #{}],
    Served = [{element(4, Settings), element(3, Settings)}
              || C <- records(consumer, Leaders), [consumer, Settings, up, _, Held | _] <- [tuple_to_list(C)],
                 element(1, Settings) =:= consumer_cfg, is_map(Held), Held =/= #{}],
    Workers = [element(2, Consumer) || Consumer <- records(dlx_consumer, Leaders)],
    Streams = records(stream, [State || {coordinator, _, State} <- Parts]),
    Channels = [Pid || {channel, Pid, State} <- Parts, records(stream_client, State) =/= []],
    IsListening = fun(Pid) -> entries({Pid, leader}, Streams) ++ entries(Pid, Streams) =/= [] end,
    Signs = [
        {"incomplete", lists:keymember(unavailable, 3, Parts)},
        {"missing-replica", IsMember andalso not lists:keymember(replica, 1, Parts)},
        {"remote-dead-letter-worker", [W || W <- Workers, node(W) =/= node()] =/= []},
        {"only-dead-letters", [Fifo || Fifo <- records(rabbit_fifo, Leaders), element(4, Fifo) =:= 0,
                                       Worker <- records(dlx_consumer, Fifo), element(4, Worker) =/= #{}] =/= []},
        {"suspected-consumer", [C || C <- Consumers, element(3, C) =:= suspected_down] =/= []},
        {"quiescing-consumer", [C || C <- Consumers, element(3, C) =:= quiescing] =/= []},
        {"abandoned-consumer", [Pid || {Pid, cancelled, _} <- Holders, not lists:member(Pid, AllChannels)] =/= []},
        {"first-delivery-unacked", [Pid || {Pid, _, #{0 := _}} <- Holders, lists:member(Pid, AllChannels)] =/= []},
        {"missed-deliveries", [Pid || {Pid, up, Held} <- Holders, node(Pid) =/= node(),
                                      lists:max(maps:keys(Held)) > last_delivery(Q, Pid)] =/= []},
        {"pending-settlement", [Pid || {channel, Pid, State} <- Parts, find(fun is_settlement/1, State) =/= []] =/= []},
        {"stale-members", [Servers || {channel, _, State} <- Parts, Servers <- known_members(State),
                                      [N || {_, N} <- Servers, lists:member(N, Members)] =:= []] =/= []},
        {"forgotten-consumer", [State || Members =/= [], {channel, _, State} <- Parts, is_list(State),
                                         {Tags, _} <- State, is_integer(Tags), records(consumer, State) =:= []] =/= []},
        {"unknown-consumer", [Tag || {Tag, Pid} <- Served, lacks_tag(Tag, kept(Q, Pid))] =/= []},
        {"no-active-consumer", [Fifo || Fifo <- records(rabbit_fifo, Leaders), tuple_size(Fifo) >= 15,
                                      element(10, Fifo) =:= #{}, element(15, Fifo) =/= []] =/= []},
        {"unserved-consumer", lists:any(fun has_unserved_consumer/1, records(rabbit_fifo, Leaders))},
        {"pending-snapshot", find(fun is_awaiting_snapshot/1, Leaders) =/= []},
        {"outdated-tail", find(fun has_outdated_tail/1, Parts) =/= []},
        {"stream-election", [S || S <- Streams, element(3, S) > 1] =/= []},
        {"forgotten-listener", Streams =/= [] andalso not lists:all(IsListening, Channels)}],
    [Sign || {Sign, true} <- Signs].

%% What a channel on any node had under the queue's name; empty if its node has kept no copy of it.
kept(Q, Channel) ->
    case rpc:call(node(Channel), persistent_term, get, [stoat_state], 5000) of
        {_, States, _} -> [entries(amqqueue:get_name(Q), State) || {channel, Pid, State} <- States, Pid =:= Channel];
        _ -> []
    end.

lacks_tag(Tag, [[_ | _] = Kept]) -> find(fun(Term) -> is_map(Term) andalso is_map_key(Tag, Term) end, Kept) =:= [];
lacks_tag(_, _) -> false.

%% The id of the last delivery that a channel has seen. It is an atom, and so larger than any id,
%% unless the channel has exactly one consumer of the queue.
last_delivery(Q, Channel) ->
    %% From 4.0 on, the consumer's key precedes the id.
    case [tuple_to_list(Consumer) || Consumer <- records(consumer, kept(Q, Channel))] of
        [[consumer, _, Id, Acks | _]] when is_boolean(Acks) -> Id;
        [[consumer, Id | _]] -> Id;
        _ -> unknown
    end.

%% The members to which a channel sends its commands while it knows no leader.
known_members(Channel) ->
    [element(2, Settings) || Client <- records(state, Channel), element(3, Client) =:= undefined,
                             Settings <- [element(2, Client)], element(1, Settings) =:= cfg].

%% An entry of a channel's pending commands.
is_settlement({undefined, {Kind, _, [_ | _]}}) -> lists:member(Kind, [settle, return, discard]);
is_settlement(_) -> false.

%% The places are those of 4.3: the consumers, the service queue, and a consumer's status and credit.
has_unserved_consumer(Fifo) ->
    try
        [Key || {Key, C} <- maps:to_list(element(10, Fifo)), element(3, C) =:= up, element(6, C) > 0,
                not priority_queue:member(Key, element(11, Fifo))] =/= []
    catch _:_ -> false
    end.

is_awaiting_snapshot(#{status := Status}) when element(1, Status) =:= sending_snapshot -> true;
is_awaiting_snapshot(_) -> false.

has_outdated_tail(#{log := Log, last_applied := Applied, current_term := Current}) ->
    case catch ra_log:last_index_term(Log) of
        {Index, Term} when is_integer(Index) -> Index > Applied andalso Term < Current;
        _ -> false
    end;
has_outdated_tail(_) -> false.

members(Nodes) when is_map(Nodes) -> maps:keys(Nodes);
members(Nodes) -> Nodes.

records(Name, State) ->
    find(fun(Term) -> is_tuple(Term) andalso tuple_size(Term) > 3 andalso element(1, Term) =:= Name end,
         State).

%% The outermost parts of a term that match.
find(Matches, Term) ->
    case Matches(Term) of
        true -> [Term];
        false when is_tuple(Term) -> find(Matches, tuple_to_list(Term));
        false when is_map(Term) -> find(Matches, maps:values(Term));
        false -> find_in_list(Matches, Term)
    end.

find_in_list(Matches, [Head | Tail]) -> find(Matches, Head) ++ find(Matches, Tail);
find_in_list(_, _) -> [].

%% Leaves out messages, and every binary that is not a name, a consumer tag or the key of a map.
scrub({resource, _, _, _} = Name) -> Name;
scrub({Tag, Pid} = Consumer) when is_binary(Tag), is_pid(Pid) -> Consumer;
scrub(Message) when element(1, Message) =:= mc; element(1, Message) =:= content -> message;
scrub(Binary) when is_bitstring(Binary) -> {bytes, byte_size(Binary)};
scrub(Tuple) when is_tuple(Tuple) -> list_to_tuple([scrub(Term) || Term <- tuple_to_list(Tuple)]);
scrub(Map) when is_map(Map) ->
    {Kept, Rest} = lists:split(min(map_size(Map), ?MAX_ELEMENTS), lists:sort(maps:to_list(Map))),
    maps:from_list([{Key, scrub(Value)} || {Key, Value} <- Kept] ++ [{more, length(Rest)} || Rest =/= []]);
scrub(List) when is_list(List) ->
    case io_lib:printable_list(List) of true -> List; false -> scrub_list(List, ?MAX_ELEMENTS) end;
scrub(Term) -> Term.

scrub_list([_ | _], 0) -> [more];
scrub_list([Head | Tail], Count) -> [scrub(Head) | scrub_list(Tail, Count - 1)];
scrub_list([], _) -> [];
scrub_list(Tail, _) -> scrub(Tail).
