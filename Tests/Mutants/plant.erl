%% Wraps functions in a copy of an installed RabbitMQ, using the debug information of its modules.
%%
%%     escript plant.erl PLUGINS FILE.erl...
%%
%% It compiles each file into the copy. A mutant has two functions: Name() returns the
%% {Module, Function, Arity} to wrap, and Name(Original, Arguments) takes its calls. It can call every
%% function of a mutated module. Prints the names of the mutants.
%%
%% Mutants of one function are chained. Two are rivals if a call can match the patterns of both, so that one
%% may hide the other. The file `rivals` beside the compiled files gets a line for each such pair.
-module(plant).
-export([main/1]).
-mode(compile).

main([Plugins | Files]) ->
    Directory = filename:dirname(beam(Plugins, ra_server)),
    Mutants = lists:append([install(File, Directory) || File <- Files]),
    [rewrite(beam(Plugins, Target), [M || {_, {_, Module, _, _}} = M <- Mutants, Module =:= Target])
     || Target <- lists:usort([Module || {_, {_, Module, _, _}} <- Mutants])],
    ok = file:write_file(filename:join(Directory, "rivals"), rivals(Files, Mutants)),
    [io:format("~s~n", [Name]) || {_, {Name, _, _, _}} <- Mutants].

beam(Plugins, Module) ->
    [Path] = filelib:wildcard(lists:concat(["*/ebin/", Module, ".beam"]), Plugins),
    filename:join(Plugins, Path).

install(File, Directory) ->
    {ok, Owner} = compile:file(File, [{outdir, Directory}, report_errors]),
    {module, _} = code:load_abs(filename:join(Directory, Owner)),
    [{Owner, erlang:insert_element(1, Owner:Name(), Name)}
     || {Name, 0} <- Owner:module_info(exports), Name =/= module_info].

rivals(Files, Mutants) ->
    Targets = maps:from_list([{Name, {M, F, A}} || {_, {Name, M, F, A}} <- Mutants]),
    Patterns = [{Name, Target, Pattern}
                || File <- Files, {ok, Forms} <- [epp:parse_file(File, [])], {function, _, Name, 2, Clauses} <- Forms,
                   #{Name := Target} <- [Targets], {clause, _, [_, Pattern], _, _} <- Clauses],
    lists:usort([lists:concat([One, " ", Other, "\n"])
                 || {One, Target, Left} <- Patterns, {Other, OtherTarget, Right} <- Patterns,
                    One < Other, Target =:= OtherTarget, overlap(Left, Right)]).

%% Whether a term may match both patterns. Guards and the contents of maps are ignored.
overlap({match, _, One, Other}, Right) -> overlap(One, Right) andalso overlap(Other, Right);
overlap(Left, {match, _, _, _} = Right) -> overlap(Right, Left);
overlap({cons, _, Head, Tail}, {cons, _, OtherHead, OtherTail}) ->
    overlap(Head, OtherHead) andalso overlap(Tail, OtherTail);
overlap({tuple, _, Left}, {tuple, _, Right}) ->
    length(Left) =:= length(Right) andalso lists:all(fun({L, R}) -> overlap(L, R) end, lists:zip(Left, Right));
overlap({Type, _, Left}, {Type, _, Right}) when Type =:= atom; Type =:= integer -> Left =:= Right;
overlap(Left, Right) ->
    Types = lists:usort([element(1, Left), element(1, Right)]),
    length(Types) =:= 1 orelse Types -- [atom, cons, integer, map, nil, tuple] =/= [].

rewrite(Beam, Mutants) ->
    {ok, {_, [{abstract_code, {_, Forms}}]}} = beam_lib:chunks(Beam, [abstract_code]),
    Wrapped = lists:foldl(fun wrap/2, lists:keydelete(eof, 1, Forms), Mutants),
    %% As an attribute, the option also holds when a storm compiles the module again.
    Exported = [{attribute, 0, compile, export_all}, record_fields(Forms)],
    {ok, _, Code} = compile:forms(Wrapped ++ Exported, [debug_info, report_errors]),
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
