-module(mutant).
%% Runs inside a mutated broker, and decides whether a mutant acts on a call.
%%
%% The file `assignments` beside this module has a term {QueueName, Mutant} for each mutated queue.
%% The file `hits` gets the name of each mutant that has changed a result.
-export([call/4, hit/1, changed/2, field/3, with/4]).

%% A call for which the mutant has no clause goes to the original function.
call(Module, Name, Original, Arguments) ->
    case assigned(Arguments) of
        Name ->
            put(acting_mutant, Name),
            try Module:Name(Original, Arguments)
            catch error:function_clause:Stack ->
                case Stack of
                    [{Module, Name, _, _} | _] -> apply(Original, Arguments);
                    _ -> erlang:raise(error, function_clause, Stack)
                end
            end;
        _ -> apply(Original, Arguments)
    end.

%% Returns a value that differs from the correct one.
hit(Wrong) ->
    Name = get(acting_mutant),
    put({mutant_hit, Name}, true) =:= true orelse
        file:write_file(path("hits"), [atom_to_list(Name), $\n], [append, raw]),
    Wrong.

changed(Right, Right) -> Right;
changed(_, Wrong) -> hit(Wrong).

%% Read and replace a field of a record of a mutated module.
field(Module, Field, Record) -> element(position(Module, Field, Record), Record).
with(Module, Field, Value, Record) -> setelement(position(Module, Field, Record), Record, Value).

position(Module, Field, Record) -> maps:get({element(1, Record), Field}, Module:record_fields()).

assigned(Arguments) ->
    case {process_info(self(), registered_name), get(process_name)} of
        {{_, Server}, _} -> lookup(Server);
        {_, {_, {resource, _, queue, Name}}} -> lookup(Name);
        _ -> lookup(server(Arguments))
    end.

%% A channel serves many queues, so only its arguments tell which one a call is about.
server([{_, _, State} | Rest]) -> server([State | Rest]);
server([State | _]) when element(1, State) =:= state, element(1, element(2, State)) =:= cfg ->
    [{Server, _} | _] = field(rabbit_fifo_client, servers, element(2, State)),
    Server;
server([_ | Rest]) -> server(Rest);
server([]) -> none.

lookup(Queue) ->
    case persistent_term:get(?MODULE, unread) of
        unread ->
            {ok, Pairs} = file:consult(path("assignments")),
            Keys = fun(Name) -> [list_to_binary(Name), list_to_atom("%2F_" ++ Name)] end,
            Mutants = [{Key, Mutant} || {Name, Mutant} <- Pairs, Key <- Keys(Name)],
            persistent_term:put(?MODULE, maps:from_list(Mutants)),
            lookup(Queue);
        Known -> maps:get(Queue, Known, none)
    end.

path(File) -> filename:join(filename:dirname(code:which(?MODULE)), File).
