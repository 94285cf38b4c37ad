-module(reached_lines).
%% Runs inside a broker that count_lines.erl has rebuilt. Nodes get killed, so each appends the lines that it
%% reaches, as MODULE LINE, to the file `reached` beside this module while it runs.
-export([watch/1]).

-define(INTERVAL_MS, 500).

watch(Module) ->
    %% An application that stops kills the processes of its group.
    group_leader(whereis(init), self()),
    watch(Module, filename:join(filename:dirname(code:which(?MODULE)), "reached"), #{}).

watch(Module, File, Written) ->
    timer:sleep(?INTERVAL_MS),
    New = [Line || {Line, Count} <- counters(Module), Count > 0, not is_map_key(Line, Written)],
    Text = iolist_to_binary([io_lib:format("~w ~w~n", [Module, Line]) || Line <- New]),
    case New =/= [] andalso file:write_file(File, Text, [append, raw]) of
        ok -> watch(Module, File, maps:merge(Written, maps:from_keys(New, true)));
        _ -> watch(Module, File, Written)
    end.

%% A module has none until its loading has finished.
counters(Module) ->
    try code:get_coverage(line, Module)
    catch error:badarg -> []
    end.
