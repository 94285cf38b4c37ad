-module(mutant).
%% Runs inside a mutated broker, and decides whether a mutant acts on a call.
%%
%% The file `assignments` beside this module has terms {Where, Mutant}. A node reads it once. Where is one of:
%%
%%     "stoat.failovers.quorum"   that queue
%%     {group, "g3.quorum"}       stoat.ANY.g3.quorum, and the queues whose names continue it after a dot
%%     no_queue                   the calls that cannot be attributed to a queue, as in a channel or the shared log
%%     every_queue                all of these
%%
%% No mutant acts in the processes of the metadata store or the stream coordinator.
%% The file `hits` gets a line for each mutant that has changed a result: its name, and the queue if that is known.
-export([call/4, hit/1, changed/2, field/3, with/4, placebo/3]).

%% A call for which the mutant has no clause goes to the original function. That may be wrapped by another mutant.
call(Module, Name, Original, Arguments) ->
    case assigned(queue(Arguments)) of
        {Queue, #{Name := _}} ->
            Outer = put(acting_mutant, {Name, Queue}),
            try Module:Name(Original, Arguments)
            catch error:function_clause:Stack ->
                case Stack of
                    [{Module, Name, _, _} | _] -> apply(Original, Arguments);
                    _ -> erlang:raise(error, function_clause, Stack)
                end
            after
                put(acting_mutant, Outer)
            end;
        _ -> apply(Original, Arguments)
    end.

%% Returns a value that differs from the correct one. Call it before the mutant returns, and in the same process:
%% any other hit is recorded under the name `undefined`.
hit(Wrong) ->
    Acting = get(acting_mutant),
    persistent_term:get({mutant_hit, Acting}, false) orelse record(Acting),
    Wrong.

record(Acting) ->
    {Name, Queue} = case Acting of undefined -> {undefined, <<>>}; _ -> Acting end,
    file:write_file(path("hits"), [atom_to_list(Name), $\s, Queue, $\n], [append, raw]) =:= ok andalso
        persistent_term:put({mutant_hit, Acting}, true).

changed(Right, Right) -> Right;
changed(_, Wrong) -> hit(Wrong).

%% The body of a mutant that changes nothing, and records a hit in about one of Rarity queues.
placebo(Original, Arguments, Rarity) ->
    erlang:phash2(get(acting_mutant), Rarity) =:= 0 andalso hit(true),
    apply(Original, Arguments).

%% Read and replace a field of a record of a mutated module.
field(Module, Field, Record) -> element(position(Module, Field, Record), Record).
with(Module, Field, Value, Record) -> setelement(position(Module, Field, Record), Record, Value).

position(Module, Field, Record) -> maps:get({element(1, Record), Field}, Module:record_fields()).

%%% Attribution. A queue is identified by its name or by that of its Ra server. `exempt` stands for RabbitMQ's own
%%% Ra clusters, and `none` for an unknown queue.

queue(Arguments) ->
    case get(mutant_owner) of
        undefined -> put(mutant_owner, owner()), queue(Arguments);
        none -> served(Arguments);
        dead_letter_worker ->
            case in_arguments(Arguments) of
                none -> none;
                Queue -> put(mutant_owner, Queue), Queue
            end;
        Owner -> Owner
    end.

%% A channel serves many queues, so only its arguments tell which one a call is about. A process of a classic
%% queue stores its name, but not before its first calls.
served(Arguments) ->
    case get(process_name) of
        {_, {resource, _, queue, Name}} -> Name;
        _ -> in_arguments(Arguments)
    end.

%% The queue for which this process works all its life. A replica's helpers, such as the sender of a snapshot,
%% belong to its queue.
owner() ->
    case get('$initial_call') of
        {rabbit_fifo_dlx_worker, _, _} -> dead_letter_worker;
        _ ->
            {parent, Parent} = process_info(self(), parent),
            Ancestors = case get('$ancestors') of undefined -> []; Known -> Known end,
            first(fun server/1, [self(), Parent | Ancestors])
    end.

server(Process) when is_pid(Process), node(Process) =:= node() ->
    case process_info(Process, registered_name) of
        {registered_name, Name} -> server(Name);
        _ -> none
    end;
server(Name) when is_atom(Name) ->
    case atom_to_binary(Name) of
        <<"%2F_", _/binary>> -> Name;
        <<"ra_coordination_", _/binary>> -> exempt;
        <<"rabbitmq_metadata">> -> exempt;
        <<"rabbit_stream_coordinator">> -> exempt;
        _ -> none
    end;
server(_) -> none.

in_arguments(Arguments) -> first(fun in_term/1, Arguments).

in_term({resource, _, queue, Name}) -> Name;
%% An amqqueue, a queue event, or the state of the dead-letter worker or its client.
in_term(Record) when element(3, element(2, Record)) =:= queue, element(1, element(2, Record)) =:= resource ->
    in_term(element(2, Record));
%% The state of rabbit_fifo_client, whose settings begin with the servers, or that of rabbit_fifo.
in_term(State) when element(1, State) =:= state, element(1, element(2, State)) =:= cfg ->
    in_term(element(2, element(2, State)));
in_term(State) when element(1, State) =:= rabbit_fifo, element(1, element(2, State)) =:= cfg ->
    server(element(2, element(2, State)));
in_term({Server, Node}) when is_atom(Server), is_atom(Node) -> server(Server);
%% The target of a delivery, and an accumulator that ends in a state.
in_term({Queue, _}) when element(1, Queue) =:= amqqueue -> in_term(Queue);
in_term({_, _, State}) -> in_term(State);
in_term([Only]) -> in_term(Only);
in_term([{Server, Node} | _]) when is_atom(Server), is_atom(Node) -> server(Server);
in_term(_) -> none.

first(_, []) -> none;
first(Find, [Term | Rest]) ->
    case Find(Term) of
        none -> first(Find, Rest);
        Found -> Found
    end.

%%% Assignments

%% The queue's name, and a map whose keys are its mutants.
assigned(Queue) ->
    case persistent_term:get({?MODULE, Queue}, unread) of
        unread -> remember(Queue, select(Queue));
        Known -> Known
    end.

select(exempt) -> {<<>>, #{}};
select(none) -> {<<>>, mutants([no_queue])};
select(Server) when is_atom(Server) ->
    <<"%2F_", Name/binary>> = atom_to_binary(Server),
    select(Name);
select(Name) ->
    Text = binary_to_list(Name),
    Groups = case string:split(Text, ".", all) of
                 ["stoat", _, [$g, Digit | _] = Group, Type | _] when Digit >= $0, Digit =< $9 ->
                     [{group, Group ++ "." ++ Type}];
                 ["stoat", _, Type | _] -> [{group, Type}];
                 _ -> []
             end,
    {Name, mutants([Text | Groups])}.

mutants(Places) ->
    Terms = case persistent_term:get({?MODULE, assignments}, unread) of
                unread ->
                    {ok, Read} = file:consult(path("assignments")),
                    remember(assignments, Read);
                Known -> Known
            end,
    maps:from_keys([Mutant || {Where, Mutant} <- Terms, lists:member(Where, [every_queue | Places])], true).

remember(Key, Value) ->
    persistent_term:put({?MODULE, Key}, Value),
    Value.

path(File) -> filename:join(filename:dirname(code:which(?MODULE)), File).
