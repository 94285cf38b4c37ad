-module(migration_calls).
%% Prints the functions that some Erlang files call, each with whether this installation has it.
-export([main/1]).

main(Paths) ->
    Files = [Forms || Path <- Paths, {ok, Forms} <- [epp:parse_file(Path, [])]],
    Own = [{Module, Name, Arity} || Forms <- Files, {attribute, _, module, Module} <- Forms,
                                    {attribute, _, export, Exported} <- Forms,
                                    {Name, Arity} <- Exported],
    [io:format("~s:~s/~b ~s~n", [Module, Name, Arity, lists:member(Call, Own) orelse exists(Call)])
     || {Module, Name, Arity} = Call <- lists:usort(Own ++ calls(Files))],
    halt().

exists({Module, Name, Arity}) ->
    code:ensure_loaded(Module),
    erlang:function_exported(Module, Name, Arity).

calls(List) when is_list(List) -> named(List) ++ lists:flatmap(fun calls/1, List);
calls(Node) when is_tuple(Node) -> call(Node) ++ lists:flatmap(fun calls/1, tuple_to_list(Node));
calls(_) -> [].

call({call, _, {remote, _, {atom, _, Module}, {atom, _, Name}}, Arguments}) ->
    [{Module, Name, length(Arguments)}];
call({function, {atom, _, Module}, {atom, _, Name}, {integer, _, Arity}}) ->
    [{Module, Name, Arity}];
call({attribute, _, import, {Module, Imported}}) ->
    [{Module, Name, Arity} || {Name, Arity} <- Imported];
call({call, _, {atom, _, query}, [_, {atom, _, Name}]}) -> [{rabbit_fifo, Name, 1}];
call(_) -> [].

%% A module, a function and a list of arguments, as in rpc:call/4. Ra adds an argument to a query.
named([{atom, _, false} | _]) -> [];
named([{atom, _, erlang}, {atom, _, is_tuple}, _]) -> [];
named([{atom, _, Module}, {atom, _, Name}, List | _])
  when element(1, List) =:= cons; element(1, List) =:= nil ->
    [{Module, Name, erl_syntax:list_length(List)}];
named([_ | Rest]) -> named(Rest);
named([]) -> [].
