-module(stoat_settings).
%% Checks the settings of a rabbitmq.conf against the schemas of one RabbitMQ, without a node. It
%% prints only keys, because values may be secret.
-export([main/1]).

%% The input is a list of {Key, Value}, where a value that is not known is none.
main([Plugins]) ->
    logger:set_primary_config(level, none),
    %% No schema may look up a host that a setting names.
    inet_db:set_lookup([]),
    {ok, Input} = io:read(""),
    Files = filelib:wildcard("*/priv/schema/*.schema", Plugins),
    {Translations, [_ | _] = Mappings, Own} =
        cuttlefish_schema:files([filename:join(Plugins, File) || File <- Files]),
    Validators = lists:map(fun without_files/1, Own),
    Accepted = lists:flatmap(fun(Setting) -> check(Setting, Mappings, Validators) end, Input),
    Settings = [Setting || {Setting, _} <- Accepted],
    case cuttlefish_generator:map({Translations, Mappings, Validators}, Settings) of
        {error, _, {errorlist, Errors}} ->
            [report(invalid, Key) || {error, Error} <- Errors, Key <- keys(Error, Accepted)];
        Result when is_list(Result) -> ok
    end,
    io:format("done~n"),
    halt().

%% The files that a setting names are on the user's nodes.
without_files(Validator) ->
    Name = cuttlefish_validator:name(Validator),
    case re:run(Name, "file|dir|path") of
        nomatch -> Validator;
        _ -> cuttlefish_validator:parse({validator, Name, "", fun(_) -> true end})
    end.

%% Returns the setting with its application's key, if its own key and value are valid.
check({Key, Value}, Mappings, Validators) ->
    Variable = cuttlefish_variable:tokenize(binary_to_list(Key)),
    Found = [Mapping || Mapping <- Mappings, cuttlefish_variable:is_fuzzy_match(
                                                 Variable, cuttlefish_mapping:variable(Mapping))],
    Accepted = [{Setting, cuttlefish_mapping:mapping(Mapping)}
                || Value =/= none, Setting <- [{Variable, binary_to_list(Value)}], Mapping <- Found,
                   is_list(cuttlefish_generator:map({[], [Mapping], Validators}, [Setting]))],
    [report(unknown, Key) || Found =:= []],
    [report(invalid, Key) || Found =/= [], Value =/= none, Accepted =:= []],
    lists:sublist(Accepted, 1).

%% The error of a translation names an application's key, and may quote values.
keys({_, Details}, Accepted) ->
    Names = if is_tuple(Details) -> tuple_to_list(Details); true -> [Details] end,
    case [cuttlefish_variable:format(Variable)
          || {{Variable, _}, Target} <- Accepted, lists:member(Target, Names)] of
        [] -> ["rabbitmq.conf"];
        Keys -> Keys
    end.

report(Problem, Key) -> io:format("~s ~s~n", [Problem, Key]).
