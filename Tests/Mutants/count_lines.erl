%% Rebuilds modules in a copy of an installed RabbitMQ with the line counters of Erlang 27, using their debug
%% information.
%%
%%     escript count_lines.erl PLUGINS reached_lines.erl MODULE...
%%
%% Loading such a module starts reached_lines:watch/1. Prints each executable line as MODULE LINE FUNCTION/ARITY.
-module(count_lines).
-export([main/1]).
-mode(compile).

main([Plugins, Watcher | Modules]) ->
    {ok, _} = compile:file(Watcher, [{outdir, filename:dirname(beam(Plugins, ra_server))}, report_errors]),
    [rebuild(beam(Plugins, Module)) || Module <- Modules].

beam(Plugins, Module) ->
    [Path] = filelib:wildcard(lists:concat(["*/ebin/", Module, ".beam"]), Plugins),
    filename:join(Plugins, Path).

rebuild(Beam) ->
    {ok, {Module, [{abstract_code, {_, Forms}}]}} = beam_lib:chunks(Beam, [abstract_code]),
    {Start, [Declaration | Rest]} = lists:splitwith(fun(Form) -> not is_declaration(Form) end, Forms),
    Hook = form("watch_lines() -> spawn(reached_lines, watch, [~w]), ok.", [Module]),
    Watched = Start ++ [Declaration, form("-on_load(watch_lines/0).", []) | lists:keydelete(eof, 1, Rest)] ++ [Hook],
    ok = file:write_file(Beam, compile(Watched)),
    {module, _} = code:load_binary(Module, Beam, compile(Forms)),
    Functions = lists:sort([{erl_anno:line(Place), Name, Arity} || {function, Place, Name, Arity, _} <- Forms]),
    [print(Module, Line, Functions) || {Line, _} <- code:get_coverage(line, Module)].

is_declaration({attribute, _, module, _}) -> true;
is_declaration(_) -> false.

compile(Forms) ->
    {ok, _, Code} = compile:forms(Forms, [line_coverage, force_line_counters, debug_info, report_errors]),
    Code.

print(Module, Line, Functions) ->
    {_, Name, Arity} = lists:last([Function || {First, _, _} = Function <- Functions, First =< Line]),
    io:format("~w ~w ~w/~w~n", [Module, Line, Name, Arity]).

form(Format, Values) ->
    {ok, Tokens, _} = erl_scan:string(lists:flatten(io_lib:format(Format, Values))),
    {ok, Form} = erl_parse:parse_form(Tokens),
    Form.
