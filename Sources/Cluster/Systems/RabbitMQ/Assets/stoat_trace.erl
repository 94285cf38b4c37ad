-module(stoat_trace).
%% Writes each Raft entry that a replica of a quorum queue applies to ~/replicas.tsv, in the format
%% of docs/reference/traces.md. It starts before RabbitMQ, so it also records what a replica
%% recovers.
-export([start/0, restart/0, finish/0, add_step/2]).

-define(MAX_BYTES, (64 bsl 20)).
%% A killed node loses the lines of this many milliseconds.
-define(WRITE_INTERVAL, 20).
%% A state with more clients and delivered messages than this is copied only at some indexes, so that
%% an entry costs as much as SAMPLED_SIZE of them on average.
-define(MAX_COPIED_SIZE, 300).
-define(SAMPLED_SIZE, 16).

-record(trace, {file, bytes = 0, lines = [], count = 0, queues = #{}, previous = #{}, events = #{}}).
%% The parts of rabbit_fifo's state that all replicas must agree on. The backlog is left out because
%% each trace message would copy it; a difference there shows once a consumer gets the message.
-record(state, {total, returns, enqueuers, consumers, ready_bytes, unacked_bytes, waiting}).

start() ->
    {module, _} = code:ensure_loaded(ra_server),
    persistent_term:put(?MODULE, lists:join($,, stoat_raft:trace_calls())),
    Tracer = spawn_opt(fun() -> loop(open([append])) end,
                       [{priority, high}, {message_queue_data, off_heap}]),
    register(?MODULE, Tracer),
    erlang:trace(all, true, [call, arity, {tracer, Tracer}]),
    1 = erlang:trace_pattern({ra_server, apply_with, 2}, match_specification(), [local]).

%% Begins the trace of another run.
restart() -> call(restart).

%% Writes the last line, and ignores further entries.
finish() ->
    %% An entry shows the state that the previous one left, so each replica gets a further one.
    Workers = [spawn_monitor(fun() -> catch collect_garbage(Server) end) || Server <- replicas()],
    [receive {'DOWN', Monitor, _, _, _} -> ok end || {_, Monitor} <- Workers],
    Reference = erlang:trace_delivered(all),
    receive {trace_delivered, all, Reference} -> call(finish) end.

%% Adds a line for a step of a queue's replica, which stoat_storm_steps has seen.
-spec add_step(tuple(), [iodata()]) -> term().
add_step(Queue, Fields) -> ?MODULE ! {trace, self(), call, add_step, {step, Queue, Fields}}.

replicas() ->
    try [Server || Q <- rabbit_amqqueue:list(), {Server, _} <- [amqqueue:get_pid(Q)]]
    catch _:_ -> []
    end.

collect_garbage(Server) ->
    is_pid(whereis(Server)) andalso
        ra:process_command({Server, node()}, rabbit_fifo:make_garbage_collection(),
                           #{timeout => 2000, reply_from => local}).

call(Request) ->
    Monitor = monitor(process, ?MODULE),
    ?MODULE ! {Request, self(), Monitor},
    receive
        Monitor -> demonitor(Monitor, [flush]), <<>>;
        {'DOWN', Monitor, _, _, Reason} -> error({tracer_stopped, Reason})
    end.

%% Sends each entry with the state before it. These fields have the same positions in versions 2 to
%% 8 of the state machine. A replica that lacks the current version skips entries without applying.
match_specification() ->
    Whole = #state{total = field(4), returns = field(5), enqueuers = field(7), consumers = field(10),
                   ready_bytes = field(13), unacked_bytes = field(14), waiting = field(15)},
    Counts = Whole#state{returns = {element, 1, field(5)}, consumers = omitted, waiting = omitted},
    %% A match specification cannot count the unacked messages, so it estimates them from their bytes.
    Unacked = {'div', {'*', field(4), {'+', field(14), 1}}, {'+', {'+', field(13), field(14)}, 1}},
    Size = {'+', Unacked, {'+', {element, 1, field(5)}, {map_size, field(10)}}},
    IsOmitted = [{'>', Size, ?MAX_COPIED_SIZE}, {'>', {'rem', '$1', {'div', Size, ?SAMPLED_SIZE}}, 0}],
    [{[{'$1', '$2', '$3'}, {'_', '$4', '_', '$5', '_', '_', '_'}],
      [{'=:=', field(1), rabbit_fifo}, {'=:=', '$1', {'+', '$4', 1}} | Guards],
      [{message, {{entry, {element, 3, field(2)}, '$1', '$2', '$3', {State}}}}]}
     || {Guards, State} <- [{IsOmitted, Counts}, {[], Whole}]].

field(Position) -> {element, Position, '$5'}.

open(Modes) ->
    {ok, File} = file:open(os:getenv("HOME") ++ "/replicas.tsv", [raw, binary | Modes]),
    {ok, Bytes} = file:position(File, eof),
    %% The last line of a killed node may be incomplete.
    Trace = #trace{file = File, bytes = Bytes, lines = ["\nstoat-trace\t4\n"]},
    write(add(["hooks", persistent_term:get(?MODULE), "."], Trace)).

loop(Trace) ->
    receive
        {trace, Pid, call, _, Entry} when Trace =/= finished ->
            loop(try record(Pid, Entry, Trace)
                 catch Class:Reason -> add(["gap", text({Class, Reason})], Trace)
                 end);
        write when Trace =/= finished -> loop(write(Trace));
        {Request, From, Reference} ->
            Trace =:= finished orelse close(Trace),
            Next = case Request of restart -> open([write]); finish -> finished end,
            From ! Reference,
            loop(Next);
        _ -> loop(Trace)
    end.

close(Trace) -> file:close((write(add(["end"], Trace)))#trace.file).

%% Lines are numbered, so that a failed write shows as a gap.
add(Fields, #trace{lines = Lines, count = Count} = Trace) ->
    Lines =:= [] andalso erlang:send_after(?WRITE_INTERVAL, self(), write),
    Line = [integer_to_binary(Count), [[$\t, Field] || Field <- Fields], $\n],
    Trace#trace{lines = [Line | Lines], count = Count + 1}.

write(#trace{bytes = full} = Trace) -> Trace#trace{lines = []};
write(#trace{file = File, bytes = Bytes, lines = Lines} = Trace) ->
    Text = iolist_to_binary(lists:reverse(Lines)),
    case Bytes + byte_size(Text) of
        Size when Size =< ?MAX_BYTES ->
            file:write(File, Text),
            Trace#trace{bytes = Size, lines = []};
        _ ->
            file:write(File, "\nfull\n"),
            Trace#trace{bytes = full, lines = []}
    end.

record(_, _, #trace{bytes = full} = Trace) -> Trace;
%% Ra applies this under the index of the noop that changes the version.
record(_, {entry, _, _, _, {'$usr', _, {machine_version, _, _}, _}, _}, Trace) -> Trace;
record(Pid, Message, #trace{queues = Queues} = Trace) when not is_map_key(element(2, Message), Queues) ->
    {resource, Vhost, queue, Name} = Queue = element(2, Message),
    Number = map_size(Queues),
    Fields = ["queue", integer_to_binary(Number), printable(Vhost), printable(Name)],
    record(Pid, Message, add(Fields, Trace#trace{queues = Queues#{Queue => Number}}));
record(Pid, {entry, Queue, Index, Term, Entry, State}, #trace{previous = Previous} = Trace) ->
    {Time, Command, Sender} = unwrap(Entry),
    {Action, Subject} = describe(Command, Sender, State),
    Removed = removed(of_process(Pid, Queue, Previous, none), Index, State),
    Number = maps:get(Queue, Trace#trace.queues),
    Numbers = [Number, Index, Term, Time, digest({Time, Command}), digest(Index, State)],
    add([Action | lists:map(fun integer_to_binary/1, Numbers)] ++ [Removed, Subject],
        Trace#trace{previous = Previous#{Queue => {Pid, {Index, Action, State}}}});
record(_, {step, Queue, Fields}, #trace{queues = Queues} = Trace) ->
    add(["step", integer_to_binary(maps:get(Queue, Queues)) | Fields], Trace);
record(Pid, {raft, Queue, Event, Replica}, #trace{queues = Queues, events = Events} = Trace) ->
    {Fields, Seen} = stoat_raft:fields({Event, Replica}, of_process(Pid, Queue, Events, #{})),
    Next = Trace#trace{events = Events#{Queue => {Pid, Seen}}},
    case Fields of
        none -> Next;
        {unread, Record} -> add(["unread", atom_to_list(Record), "."], Next);
        _ -> add(["raft", integer_to_binary(maps:get(Queue, Queues)) | Fields], Next)
    end.

%% What is kept of a queue's replica ends with its process.
of_process(Pid, Queue, Kept, Default) -> case Kept of #{Queue := {Pid, Value}} -> Value; _ -> Default end.

%% Returns the leader's time in milliseconds, the command, and the channel that awaits a confirm.
unwrap({'$usr', Meta, Command, {notify, _, Pid}}) -> {maps:get(ts, Meta, 0), Command, Pid};
unwrap({'$usr', Meta, Command, _}) -> {maps:get(ts, Meta, 0), Command, undefined};
unwrap({'$ra_cluster_change', Meta, Members, _}) ->
    {maps:get(ts, Meta, 0), {members, lists:sort([Node || {_, Node} <- maps:keys(Members)])}, none};
unwrap(Entry) -> {maps:get(ts, element(2, Entry), 0), {element(1, Entry), element(3, Entry)}, none}.

%% No description contains a message body.
describe({enqueue, Pid, Sequence, Message}, _, State) -> enqueue(Pid, Sequence, Message, State);
describe({e, Sequence, Message, _}, Pid, State) -> enqueue(Pid, Sequence, Message, State);
describe({requeue, _, _, _, _, Message}, _, _) -> {<<"requeue">>, identify(Message)};
%% A consumer's arguments may have secrets.
describe({checkout, Consumer, Specification, _}, _, _) ->
    {<<"other">>, text({checkout, Consumer, Specification})};
%% The most frequent command is worth a faster way to print it.
describe({settle, Key, _} = Command, _, _) when is_integer(Key) ->
    {<<"other">>, io_lib:write(Command, 12)};
describe(Command, _, _) -> {<<"other">>, text(Command)}.

%% The queue ignores a message that does not have its publisher's next sequence number.
enqueue(Pid, Sequence, Message, #state{enqueuers = Enqueuers}) ->
    Next = case Enqueuers of #{Pid := Enqueuer} -> element(2, Enqueuer); _ -> 1 end,
    IsAccepted = Sequence =:= Next orelse Sequence =:= undefined,
    {if IsAccepted -> <<"enqueue">>; true -> <<"ignored">> end, identify(Message)}.

%% The ID in the body of one of Stoat's messages; empty for any other.
identify({content, _, _, _, _, [_ | _] = Fragments}) ->
    case lists:last(Fragments) of
        <<"STO2", _:64, Id:64, _/binary>> -> integer_to_binary(Id);
        _ -> <<>>
    end;
identify(Term) when is_tuple(Term) -> iolist_to_binary([identify(E) || E <- tuple_to_list(Term)]);
identify(_) -> <<>>.

%% The indexes of the delivered messages that the previous command removed, and the number of those
%% that it removed from the backlog, after a plus sign.
removed({_, _, #state{consumers = Before}}, _, #state{consumers = After})
  when Before =:= omitted; After =:= omitted ->
    "?";
removed({Last, Action, Before}, Index, After) when Last + 1 =:= Index, Last > 1 ->
    Added = if Action =:= <<"enqueue">>; Action =:= <<"requeue">> -> 1; true -> 0 end,
    case Before#state.total + Added - After#state.total of
        0 -> [];
        Count ->
            Gone = delivered(Before) -- delivered(After),
            Unnamed = [[$+, integer_to_binary(Count - length(Gone))] || Count > length(Gone)],
            lists:join($,, lists:map(fun integer_to_binary/1, Gone) ++ Unnamed)
    end;
removed(_, _, _) -> [].

delivered(#state{returns = Returns} = State) ->
    unacked(State) ++ lists:map(fun index/1, lqueue:to_list(Returns)).

unacked(#state{consumers = Consumers}) ->
    [index(Message) || Consumer <- maps:values(Consumers),
                       Message <- maps:values(element(5, Consumer))].

%% The last two forms are those of version 8.
index([Index | _Header]) -> Index;
index({_Deadline, Message}) -> index(Message);
index(Packed) -> Packed band ((1 bsl 44) - 1).

%% Before the first entry, the state may have any version. 0 means that there is no digest.
digest(1, _) -> 0;
digest(_, #state{consumers = omitted} = State) -> digest(State);
digest(_, #state{returns = Returns} = State) ->
    digest(State#state{returns = lqueue:to_list(Returns)}).

%% This hash is the same on all nodes and Erlang releases, and ignores the order of maps.
digest(Term) -> 1 + erlang:phash2(Term, (1 bsl 32) - 1).

text(Term) -> unicode:characters_to_binary(string:slice(format(Term), 0, 200)).

%% A command's list of message IDs must not be taken for a string.
format(Tuple) when is_tuple(Tuple) ->
    Field = fun(List) when is_list(List) -> io_lib:write(List, 12);
               (Term) -> io_lib:format("~0P", [Term, 10])
            end,
    [${, lists:join($,, lists:map(Field, tuple_to_list(Tuple))), $}];
format(Term) -> io_lib:format("~0P", [Term, 12]).

printable(Name) -> << <<(max(Byte, $\s))>> || <<Byte>> <= Name >>.
