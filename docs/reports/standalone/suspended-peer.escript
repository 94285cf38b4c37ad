#!/usr/bin/env escript
%% A leader stops replicating to a follower if their distribution buffer drains during a transfer of leadership
%% that fails. Ra is unmodified and has its own timers. The script only pauses a node and suspends a replica.
%%
%%   ERL_LIBS=path/to/rabbitmq/plugins escript suspended-peer.escript [--control]
%%
%% With --control, the buffer drains before the transfer. The nodes a, b and c listen on 127.0.0.2 to 127.0.0.4,
%% without epmd. Their data and logs go to a new temporary directory.
%%
%% Exit codes: 0 the bug did not show, 1 it did, 2 the steps could not be carried out.
-module(suspended_peer).
-mode(compile).
-compile({no_auto_import, [apply/3]}).
-export([main/1, start_ra/1]).
-export([init/1, apply/3]).

-type mode() :: bug | control.
-type verdict() :: {bug, io_lib:chars()} | no_bug.
-type host() :: #{peer := pid(), os_pid := string(), replica := ra:server_id()}.

%% Ra's default for await_condition_timeout, in milliseconds.
-define(CONDITION_TIMEOUT, 30000).
%% How long the follower gets to catch up, in milliseconds.
-define(RECOVERY_TIMEOUT, 60000).

-spec main([string()]) -> no_return().
main([]) -> conclude(bug);
main(["--control"]) -> conclude(control);
main(_) ->
    io:put_chars(standard_error, "usage: suspended-peer.escript [--control]\n"),
    halt(2).

%% The nodes stop when this VM does, because they lose their standard input.
-spec conclude(mode()) -> no_return().
conclude(Mode) ->
    try steps(start_cluster(), Mode) of
        {bug, Text} -> io:format("BUG: ~ts~n", [Text]), halt(1);
        no_bug -> io:format("The bug did not show.~n"), halt(0)
    catch
        Class:Reason:Stack ->
            io:format(standard_error, "A step failed: ~p~n", [{Class, Reason, Stack}]),
            halt(2)
    end.

-spec steps([host()], mode()) -> verdict().
steps([A, B, C], Mode) ->
    #{term := Term} = metrics(A),
    signal("STOP", C),
    try
        Message = binary:copy(<<0>>, 256000),
        true = await(fun() -> publish(A, Message), status(A, C) =:= suspended end, 20000),
        case Mode of
            bug -> ok;
            control -> signal("CONT", C), true = await(fun() -> caught_up(A, C) end, 10000)
        end,
        %% The transfer fails, because b is stalled until a has given up.
        ok = call(B, sys, suspend, [queue]),
        ok = call(A, ra, transfer_leadership, [replica(A), replica(B)]),
        #{state := await_condition} = metrics(A)
    after
        signal("CONT", C)
    end,
    true = await(fun() -> maps:get(state, metrics(A)) =:= leader end, ?CONDITION_TIMEOUT + 5000),

    %% This entry ends the late pre-vote of b.
    ok = call(A, ra, pipeline_command, [replica(A), <<"first">>]),
    timer:sleep(500),
    ok = call(B, sys, resume, [queue]),
    publish(A, <<"second">>),

    CaughtUp = await(fun() -> caught_up(A, C) end, ?RECOVERY_TIMEOUT),
    [io:format("~w: ~w~n", [replica(Host), maps:with([state, term, last_applied], metrics(Host))])
     || Host <- [A, B, C]],
    io:format("a has c as ~w, and is connected to ~w.~n", [status(A, C), call(A, erlang, nodes, [])]),
    #{state := leader, term := Term} = metrics(A),
    ok = call(B, ra, stop_server, [default, replica(B)]),
    io:format("Without b, a command returns ~w.~n", [call(A, ra, process_command, [replica(A), <<"third">>, 10000])]),
    case CaughtUp of
        true ->
            no_bug;
        false ->
            suspended = status(A, C),
            {bug, io_lib:format("c has received nothing for ~b s after the last fault", [?RECOVERY_TIMEOUT div 1000])}
    end.

%%% The state machine counts its commands

-spec init(map()) -> non_neg_integer().
init(_) -> 0.

-spec apply(map(), term(), non_neg_integer()) -> {non_neg_integer(), ok}.
apply(_, _, Count) -> {Count + 1, ok}.

%%% The cluster

%% Returns the leader first.
-spec start_cluster() -> [host()].
start_cluster() ->
    Directory = string:trim(os:cmd("mktemp -d")),
    {ok, Socket} = gen_tcp:listen(0, [{ip, {127, 0, 0, 2}}]),
    {ok, Port} = inet:port(Socket),
    ok = gen_tcp:close(Socket),
    Cookie = binary_to_list(binary:encode_hex(crypto:strong_rand_bytes(16))),
    Arguments = ["-start_epmd", "false", "-erl_epmd_port", integer_to_list(Port), "-setcookie", Cookie,
                 "-kernel", "prevent_overlapping_partitions", "false"],
    Hosts = [A | _] = [start_node(Name, {127, 0, 0, Last}, Arguments, Directory)
                       || {Name, Last} <- [{a, 2}, {b, 3}, {c, 4}]],
    {ok, Version} = call(A, application, get_key, [ra, vsn]),
    io:format("Ra ~s. The logs are in ~ts.~n", [Version, Directory]),
    Replicas = [replica(Host) || Host <- Hosts],
    [ok = call(A, ra, start_server, [default, queue, Replica, {module, ?MODULE, #{}}, Replicas])
     || Replica <- Replicas],
    ok = call(A, ra, trigger_election, [replica(A)]),
    publish(A, <<>>),
    true = await(fun() -> lists:all(fun(Host) -> caught_up(A, Host) end, Hosts) end, 10000),
    #{state := leader} = metrics(A),
    Hosts.

-spec start_node(atom(), inet:ip4_address(), [string()], file:filename()) -> host().
start_node(Name, Address, Arguments, Directory) ->
    Interface = ["-kernel", "inet_dist_use_interface", lists:flatten(io_lib:write(Address))],
    {ok, Peer, Node} = peer:start(#{name => Name, host => inet:ntoa(Address), longnames => true,
                                    connection => standard_io, args => Interface ++ Arguments}),
    {ok, Sections} = escript:extract(escript:script_name(), [compile_source]),
    {module, _} = peer:call(Peer, code, load_binary, [?MODULE, "", proplists:get_value(source, Sections)]),
    Host = #{peer => Peer, os_pid => peer:call(Peer, os, getpid, []), replica => {queue, Node}},
    ok = call(Host, ?MODULE, start_ra, [filename:join(Directory, Name)]),
    Host.

%% Runs on each node.
-spec start_ra(file:filename()) -> ok.
start_ra(Directory) ->
    ok = logger:remove_handler(default),
    ok = logger:add_handler(file, logger_std_h, #{config => #{file => Directory ++ ".log"}}),
    ok = logger:set_primary_config(level, debug),
    {ok, _} = ra:start_in(Directory),
    ok.

-spec publish(host(), binary()) -> ok.
publish(Host, Message) ->
    {ok, ok, _} = call(Host, ra, process_command, [replica(Host), Message, 10000]),
    ok.

-spec caught_up(host(), host()) -> boolean().
caught_up(Leader, Follower) -> maps:get(last_applied, metrics(Follower)) >= maps:get(last_index, metrics(Leader)).

%% Returns the status that the leader has for this follower.
-spec status(host(), host()) -> term().
status(Leader, Follower) ->
    {ok, #{cluster := Cluster}, _} = call(Leader, ra, member_overview, [replica(Leader)]),
    maps:get(status, maps:get(replica(Follower), Cluster)).

-spec metrics(host()) -> map().
metrics(Host) -> call(Host, ra, key_metrics, [replica(Host)]).

-spec replica(host()) -> ra:server_id().
replica(#{replica := Replica}) -> Replica.

-spec call(host(), module(), atom(), list()) -> term().
call(#{peer := Peer}, Module, Function, Arguments) -> peer:call(Peer, Module, Function, Arguments, 30000).

-spec signal(string(), host()) -> ok.
signal(Name, #{os_pid := Pid}) ->
    "" = os:cmd("kill -" ++ Name ++ " " ++ Pid),
    ok.

%% Returns whether the condition held within about this many milliseconds.
-spec await(fun(() -> boolean()), integer()) -> boolean().
await(_, Timeout) when Timeout =< 0 -> false;
await(Condition, Timeout) ->
    Condition() orelse begin timer:sleep(100), await(Condition, Timeout - 100) end.
