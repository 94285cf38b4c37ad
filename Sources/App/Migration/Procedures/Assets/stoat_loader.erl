-module(stoat_loader).
%% The expression that `rabbitmqctl eval` gets is the body of run/3. It compiles the other modules
%% in the node's memory if the node lacks them. There is no preprocessor, so they use no macros.
-export([run/3]).

run(Digest, Source, Request) ->
    Parse = fun Forms(Text) ->
        case erl_scan:tokens([], Text, 1) of
            {done, {ok, Tokens, _}, Rest} ->
                {ok, Form} = erl_parse:parse_form(Tokens),
                [Form | Forms(Rest)];
            {more, _} -> []
        end
    end,
    Load = fun(Text) ->
        {ok, Module, Code} = compile:forms(Parse("-module" ++ Text ++ "\n"), [no_ssa_opt]),
        {module, Module} = code:load_binary(Module, "migrate.sh", Code),
        {Module, Code}
    end,
    case persistent_term:get(stoat_code, none) of
        _ when Source =:= "unload" ->
            [begin
                 rpc:call(Node, persistent_term, erase, [stoat_code], 15000),
                 [rpc:call(Node, code, Step, [Module], 15000)
                  || {Module, "migrate.sh"} <- Loaded, Step <- [purge, delete, purge]]
             end || Node <- [node() | nodes()],
                    [_ | _] = Loaded <- [rpc:call(Node, code, all_loaded, [], 15000)]];
        {Digest, _} -> stoat_command:run(Request);
        _ when Source =:= "" -> io:format("~nanswer: load~n");
        _ ->
            [_ | Texts] = string:split([$\n | base64:decode_to_string(Source)], "\n-module", all),
            persistent_term:put(stoat_code, {Digest, lists:map(Load, Texts)}),
            stoat_command:run(Request)
    end.
