%% Wraps functions in a copy of an installed RabbitMQ, using the debug information of its modules.
%%
%%     escript plant.erl PLUGINS FILE.erl...
%%
%% It compiles each file into the copy. A mutant has two functions: Name() returns the
%% {Module, Function, Arity} to wrap, and Name(Original, Arguments) takes its calls. It can call every
%% function of a mutated module. Prints the names of the mutants.
-module(plant).
-export([main/1]).
-mode(compile).

main([Plugins | Files]) ->
    Directory = filename:dirname(beam(Plugins, ra_server)),
    Mutants = lists:append([install(File, Directory) || File <- Files]),
    [rewrite(beam(Plugins, Target), [M || {_, {_, Module, _, _}} = M <- Mutants, Module =:= Target])
     || Target <- lists:usort([Module || {_, {_, Module, _, _}} <- Mutants])],
    [io:format("~s~n", [Name]) || {_, {Name, _, _, _}} <- Mutants].

beam(Plugins, Module) ->
    [Path] = filelib:wildcard(lists:concat(["*/ebin/", Module, ".beam"]), Plugins),
    filename:join(Plugins, Path).

install(File, Directory) ->
    {ok, Owner} = compile:file(File, [{outdir, Directory}, report_errors]),
    {module, _} = code:load_abs(filename:join(Directory, Owner)),
    [{Owner, erlang:insert_element(1, Owner:Name(), Name)}
     || {Name, 0} <- Owner:module_info(exports), Name =/= module_info].

rewrite(Beam, Mutants) ->
    {ok, {_, [{abstract_code, {_, Forms}}]}} = beam_lib:chunks(Beam, [abstract_code]),
    Wrapped = lists:foldl(fun wrap/2, lists:keydelete(eof, 1, Forms), Mutants),
    {ok, _, Code} = compile:forms(Wrapped ++ [record_fields(Forms)], [export_all, report_errors]),
    ok = file:write_file(Beam, Code).

wrap({Owner, {Name, _, Function, Arity}}, Forms) ->
    Original = list_to_atom(lists:concat([Function, "_without_", Name])),
    Arguments = lists:join(",", [[$A | integer_to_list(N)] || N <- lists:seq(1, Arity)]),
    Rename = fun({function, Line, F, A, Clauses}) when {F, A} =:= {Function, Arity} ->
                     {function, Line, Original, Arity, Clauses};
                (Form) -> Form
             end,
    lists:map(Rename, Forms) ++
        [form("~w(~s) -> mutant:call(~w, ~w, fun ~w/~w, [~s]).",
              [Function, Arguments, Owner, Name, Original, Arity, Arguments])].

record_fields(Forms) ->
    Positions = [{{Record, field_name(Field)}, Position}
                 || {attribute, _, record, {Record, Fields}} <- Forms,
                    {Position, Field} <- lists:zip(lists:seq(2, length(Fields) + 1), Fields)],
    form("record_fields() -> ~w.", [maps:from_list(Positions)]).

field_name({typed_record_field, Field, _}) -> field_name(Field);
field_name(Field) -> element(3, element(3, Field)).

form(Format, Values) ->
    {ok, Tokens, _} = erl_scan:string(lists:flatten(io_lib:format(Format, Values))),
    {ok, Form} = erl_parse:parse_form(Tokens),
    Form.
