-module(stoat_settings).
%% Checks the settings of a rabbitmq.conf against the schemas of one RabbitMQ, without a node.
%%
%% It runs no translation, so nothing in a setting is ever contacted. It prints only keys, because
%% values may be secret.
-export([main/1]).

%% The input is a list of {Key, Value}, where a value that is not known is none.
main([Plugins]) ->
    logger:set_primary_config(level, none),
    {ok, Input} = io:read(""),
    Files = filelib:wildcard("*/priv/schema/*.schema", Plugins),
    {_, [_ | _] = Mappings, Validators} =
        cuttlefish_schema:files([filename:join(Plugins, File) || File <- Files]),
    [io:format("~s ~s~n", [Problem, Key])
     || {Key, Value} <- Input,
        Problem <- problems(cuttlefish_variable:tokenize(binary_to_list(Key)), Value, Mappings,
                            Validators)],
    io:format("done~n"),
    halt().

problems(Key, Value, Mappings, Validators) ->
    case [Mapping || Mapping <- Mappings,
                     cuttlefish_variable:is_fuzzy_match(Key, cuttlefish_mapping:variable(Mapping))]
    of
        [] -> [unknown];
        _ when Value =:= none -> [];
        Found ->
            Setting = {Key, binary_to_list(Value)},
            [invalid || not lists:any(fun(One) -> accepts(One, Setting, Validators) end, Found)]
    end.

%% The files that a setting names are on the user's nodes.
accepts(Mapping, Setting, Validators) ->
    NamesFile = lists:any(fun(Name) -> re:run(Name, "file|dir|path") =/= nomatch end,
                          cuttlefish_mapping:validators(Mapping)),
    NamesFile orelse is_list(cuttlefish_generator:map({[], [Mapping], Validators}, [Setting])).
