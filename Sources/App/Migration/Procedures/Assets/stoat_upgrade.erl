-module(stoat_upgrade).
%% The checks around a rolling upgrade.
-export([choose_node/1, check_order/1, require_version/2, upgraded/1, drained/1, feature_flags/1]).
-export([mirrors/1, prepare_stop/1, check_boot/1]).
-import(stoat_command, [wait/2, stop/2, note/2, text/2, label/1]).

%% Order is the value of MIGRATE_NODES.
order(Order) ->
    Members = [atom_to_binary(Node, utf8) || Node <- stoat_broker:members()],
    case string:lexemes(Order, ", ") of
        [] -> Members;
        Nodes ->
            lists:sort(Nodes) =:= Members orelse
                stop("MIGRATE_NODES must name each node once: ~ts", [lists:join(" ", Members)]),
            Nodes
    end.

check_order([Order]) -> note("order of the upgrade: ~ts", [lists:join(" ", order(Order))]).

%% Returns the node whose turn it is. Once its turn has begun, it stays chosen.
choose_node([Number, Version, Order]) ->
    Chosen = stoat_record:fetch(nodes),
    Earlier = [Node || {{Of, _}, Node} <- maps:to_list(Chosen), Of =:= Version],
    case Chosen of
        #{{Version, Number} := Node} -> {text, Node};
        _ ->
            [Next | _] = order(Order) -- Earlier,
            stoat_record:add(nodes, [{{Version, Number}, Next}]),
            {text, Next}
    end.

%% RabbitMQ requires 3.11.18 or any later patch on the way to 3.12.
require_version(Node, <<"3.11.18">>) ->
    require_version(Node, <<"3.11">>),
    stoat_broker:version(Node) >= [3, 11, 18] orelse stop("~s must run 3.11.18 or later", [Node]);
require_version(Node, Wanted) ->
    Running = lists:map(fun integer_to_binary/1, stoat_broker:version(Node)),
    lists:prefix(string:lexemes(Wanted, "."), Running)
        orelse stop("~s runs ~s instead of ~s", [Node, lists:join(".", Running), Wanted]).

upgraded([Node, Version]) ->
    stoat_broker:require_healthy(),
    require_version(binary_to_atom(Node, utf8), Version),
    [wait("a member of ~ts is down", [label(stoat_broker:name(Found))])
     || Found <- rabbit_amqqueue:list(), stoat_broker:type(Found) =:= <<"quorum">>,
        [{members, All}, {online, Online}] <- [rabbit_amqqueue:info(Found, [members, online])],
        not is_list(Online) orelse All -- Online =/= []],
    synchronise().

drained([Node]) ->
    rabbit_maintenance:is_being_drained_consistent_read(binary_to_atom(Node, utf8))
        orelse stop("~s is not in maintenance mode", [Node]).

feature_flags(_) ->
    stoat_broker:require_healthy(),
    [wait("the feature flag ~s is not enabled", [Flag])
     || {Flag, #{stability := stable}} <- maps:to_list(rabbit_feature_flags:list(disabled))].

%% For a mirrored queue, one {Leader, Mirrors, SynchronisedMirrors}, as processes.
mirrors(Found) ->
    [{amqqueue:get_pid(Found), amqqueue:get_slave_pids(Found), amqqueue:get_sync_slave_pids(Found)}
     || stoat_broker:version(node()) < [4], stoat_broker:type(Found) =:= <<"classic">>,
        maps:is_key(<<"ha-mode">>, stoat_broker:policy(Found)),
        stoat_broker:outlives_clients(Found)].

%% By default, a mirror that has restarted stays empty until somebody synchronises it.
synchronise() ->
    Behind = [Found || Found <- rabbit_amqqueue:list(), {_, All, Synchronised} <- mirrors(Found),
                       All -- Synchronised =/= []],
    [stoat_command:once({sync, amqqueue:get_name(Found)},
                        fun() -> catch rabbit_amqqueue:sync_mirrors(Found) end) || Found <- Behind],
    [wait("a mirror of ~ts is not synchronised", [label(stoat_broker:name(Found))])
     || Found <- Behind].

%% Whether the node can stop without a loss. Consumers get some seconds to take what would be lost.
prepare_stop([Name]) ->
    stoat_broker:require_healthy(),
    synchronise(),
    Node = binary_to_atom(Name, utf8),
    Findings = [Finding || Found <- stoat_broker:queues(), stoat_broker:outlives_clients(Found),
                           stoat_broker:type(Found) =:= <<"classic">>,
                           node(amqqueue:get_pid(Found)) =:= Node,
                           [] =:= [Mirror || {_, _, [Mirror | _]} <- mirrors(Found)],
                           Finding <- risks_of_stop(Found, stoat_broker:name(Found))],
    [wait("~ts", [Text]) || {_, Text} <- Findings, stoat_command:seconds_since(risks) < 4],
    stoat_progress:report(Findings).

risks_of_stop(Found, Queue) ->
    [{_, Total}, {_, Persistent}] = rabbit_amqqueue:info(Found, [messages, messages_persistent]),
    [{{transient, Queue}, text("~ts has ~b transient messages, which the restart of its node loses",
                               [label(Queue), Total - Persistent])} || Total > Persistent]
    ++ [{{unprotected, Queue}, text("~ts has no mirror and no holding queue, so it loses what is "
                                    "published while its node restarts", [label(Queue)])}
        || length(stoat_broker:members()) > 1, stoat_broker:is_lasting(Found),
           not maps:is_key(Queue, stoat_record:fetch(diverted))].

%% Looks in the files of each node for what Version refuses at boot. Level is "note", or "stop",
%% which also stops for the queues that the restart endangers.
%% Words are the refused keys of policies and, after an empty word, those of rabbitmq.conf.
check_boot([Level, Version | Words]) ->
    {PolicyKeys, [<<>> | ConfKeys]} = lists:splitwith(fun(Word) -> Word =/= <<>> end, Words),
    Findings = [{{boot, Node, Problem},
                 text("~s would not start on ~s, because ~ts", [Node, Version, Problem])}
                || Node <- stoat_broker:members(),
                   Problem <- boot_problems(Node, settings(Node), PolicyKeys, ConfKeys)],
    case Level of
        <<"note">> -> [note("before the upgrade: ~ts", [Text]) || {_, Text} <- Findings];
        <<"stop">> -> stoat_progress:report(Findings ++ stoat_hazards:of_restart(#{}))
    end.

read(Node, Path) -> [Bytes || {ok, Bytes} <- [stoat_broker:call(Node, file, read_file, [Path])]].

%% The files are read again, because the operator may have corrected them since the node started.
settings(Node) ->
    Paths = stoat_broker:call(Node, rabbit_config, config_files, []),
    Patterns = ["^[ \\t]*([\\w.$-]+)[ \\t]*=[ \\t]*['\"]?([^\\r\\n#'\"]*)",
                "^[^%#\\n]*\\{\\s*(load_definitions|local_path)\\s*,\\s*(?:<<)?\"([^\"]*)"],
    Options = [global, multiline, {capture, all_but_first, binary}],
    [{Path, Key, string:trim(Value)}
     || Path <- Paths, Bytes <- read(Node, Path), Pattern <- Patterns,
        {match, Lines} <- [re:run(Bytes, Pattern, Options)], [Key, Value] <- Lines].

boot_problems(Node, Settings, PolicyKeys, ConfKeys) ->
    Loaders = [<<"load_definitions">>, <<"management.load_definitions">>, <<"local_path">>,
               <<"definitions.local.path">>],
    [text("~ts sets ~ts", [Path, Key])
     || {Path, Key, _} <- Settings, Refused <- ConfKeys, matches(Key, Refused)]
    ++ [text("~ts loads ~ts, which has a policy with ~ts", [Key, File, lists:join(", ", Found)])
        || {_, Key, Path} <- Settings, lists:member(Key, Loaders), File <- files(Node, Path),
           Bytes <- read(Node, File),
           [_ | _] = Found <- [[Refused || Refused <- PolicyKeys,
                                           re:run(Bytes, [$", Refused, "\"\\s*:"]) =/= nomatch]]]
    ++ [<<"definitions.https.url may load a mirroring policy, which the script cannot check">>
        || PolicyKeys =/= [], {_, <<"definitions.https.url">>, _} <- Settings].

files(Node, Path) ->
    case stoat_broker:call(Node, file, list_dir, [Path]) of
        {ok, Names} -> [filename:join(Path, Name) || Name <- Names];
        _ -> [Path]
    end.

%% A segment that begins with $ matches any segment.
matches(Key, Pattern) ->
    Segments = [case Segment of <<"$", _/binary>> -> "[^.]+"; _ -> Segment end
                || Segment <- string:split(Pattern, ".", all)],
    re:run(Key, ["^", lists:join("\\.", Segments), "$"]) =/= nomatch.
