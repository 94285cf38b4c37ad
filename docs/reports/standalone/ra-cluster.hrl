%% The command line, state machine, client and cluster of the escripts that include this file. Each defines bugs/0.
%%
%% The replicas a, b and c share one Erlang VM. Each has its own Ra system, which stands for its node. Their data
%% and Ra's log go to a new temporary directory.
%%
%% Exit codes: 0 the bug did not show, 1 it did, 2 the steps could not be carried out.
-compile({no_auto_import, [apply/3]}).
-export([main/1]).
-export([init/1, apply/3, live_indexes/1, messages/1]).

-type replica() :: a | b | c.
-type mode() :: bug | control.
-type verdict() :: {bug, io_lib:chars()} | no_bug.
-type steps() :: fun((mode()) -> verdict()).
-type message() :: integer().
-type command() :: {publish | snapshot, message()} | purge | snapshot | checkpoint | read | {monitor | nodedown, node()}.
-type queue() :: [{ra:index(), message()}].

-define(REPLICAS, [a, b, c]).

%%% The command line

-spec main([string()]) -> no_return().
main([Name]) -> run(Name, bug);
main([Name, "--control"]) -> run(Name, control);
main(_) -> usage().

-spec run(string(), mode()) -> no_return().
run(Name, Mode) ->
    case lists:keyfind(Name, 1, bugs()) of
        {_, Steps} -> conclude(Steps, Mode);
        false -> usage()
    end.

-spec usage() -> no_return().
usage() ->
    io:format(standard_error, "usage: ~ts ~ts [--control]~n",
              [filename:basename(escript:script_name()), lists:join("|", [Name || {Name, _} <- bugs()])]),
    halt(2).

-spec conclude(steps(), mode()) -> no_return().
conclude(Steps, Mode) ->
    Status = try start_cluster(), Steps(Mode) of
                 {bug, Text} -> io:format("BUG: ~ts~n", [Text]), 1;
                 no_bug -> io:format("The bug did not show.~n"), 0
             catch
                 Class:Reason:Stack ->
                     io:format(standard_error, "A step failed: ~p~n", [{Class, Reason, Stack}]),
                     2
             end,
    _ = logger_std_h:filesync(file),
    halt(Status).

%%% The state machine: a queue whose messages are live entries, as in a quorum queue

-spec init(map()) -> queue().
init(_) -> [].

-spec apply(map(), command(), queue()) -> {queue(), term(), list()}.
apply(#{index := Index}, {publish, Message}, Queue) -> {Queue ++ [{Index, Message}], ok, []};
apply(#{index := Index}, snapshot, Queue) -> {Queue, Index, [{release_cursor, Index, Queue}]};
apply(Meta, {snapshot, Message}, Queue) -> apply(Meta, snapshot, element(1, apply(Meta, {publish, Message}, Queue)));
apply(#{index := Index}, checkpoint, Queue) -> {Queue, Index, [{checkpoint, Index, Queue}]};
apply(_, {monitor, Node}, Queue) -> {Queue, ok, [{monitor, node, Node}]};
apply(_, {nodedown, _}, Queue) -> {Queue, ok, []};
apply(_, purge, _) -> {[], ok, []};
apply(_, read, Queue) -> {Queue, messages(Queue), []}.

-spec live_indexes(queue()) -> [ra:index()].
live_indexes(Queue) -> [Index || {Index, _} <- Queue].

-spec messages(queue()) -> [message()].
messages(Queue) -> [Message || {_, Message} <- Queue].

%%% The client

%% Does not wait for confirms.
-spec publish(replica(), [message()]) -> ok.
publish(Replica, Messages) ->
    [ok = ra:pipeline_command(id(Replica), {publish, Message}, Message, normal) || Message <- Messages],
    timer:sleep(100).

%% Returns the messages that are confirmed until two seconds pass without a confirm.
-spec confirms() -> [message()].
confirms() ->
    receive
        {ra_event, _, {applied, Replies}} -> [Message || {Message, ok} <- Replies] ++ confirms()
    after 2000 -> []
    end.

%% Returns the leader's messages.
-spec read(replica()) -> [message()].
read(Replica) ->
    {ok, Messages, _} = ra:process_command(id(Replica), read, 30000),
    Messages.

-spec losses([message()], replica()) -> verdict().
losses(Confirmed, Replica) ->
    case Confirmed -- read(Replica) of
        [] -> no_bug;
        Lost -> {bug, io_lib:format("~b confirmed messages are lost", [length(Lost)])}
    end.

%% Returns the messages in this replica's own state.
-spec applied(replica()) -> [message()] | down.
applied(Replica) ->
    case ra:local_query(id(Replica), {?MODULE, messages, []}) of
        {ok, {_, Messages}, _} -> Messages;
        _ -> down
    end.

%% Makes the running replicas take a snapshot, and returns its index once a has written it.
-spec snapshot() -> ra:index().
snapshot() ->
    {ok, Index, _} = ra:process_command(id(a), snapshot),
    true = await(fun() -> metric(a, snapshot_index) =:= Index end, 5000),
    Index.

%%% The cluster

%% Leaves a as the leader.
-spec start_cluster() -> ok.
start_cluster() ->
    Directory = string:trim(os:cmd("mktemp -d")),
    ok = file:set_cwd(Directory),
    ok = logger:remove_handler(default),
    ok = logger:add_handler(file, logger_std_h, #{config => #{file => "ra.log"}}),
    ok = logger:set_primary_config(level, debug),
    {ok, _} = application:ensure_all_started(ra),
    {ok, Version} = application:get_key(ra, vsn),
    io:format("Ra ~s. The log is ~ts/ra.log.~n", [Version, Directory]),
    lists:foreach(fun start_system/1, ?REPLICAS),
    [ok = ra:start_server(system(Replica), replica_config(Replica)) || Replica <- ?REPLICAS],
    ok = ra:trigger_election(id(a)),
    [] = read(a),
    true = await(fun() -> lists:all(fun(Replica) -> metric(Replica, last_applied) >= 2 end, ?REPLICAS) end,
                 5000),
    ok.

%% The tick and the batch size are those of a quorum queue.
-spec replica_config(replica()) -> map().
replica_config(Replica) ->
    Uid = atom_to_binary(Replica),
    #{id => id(Replica),
      uid => Uid,
      cluster_name => queue,
      initial_members => [id(Member) || Member <- ?REPLICAS],
      machine => {module, ?MODULE, #{}},
      log_init_args => #{uid => Uid, min_snapshot_interval => 0, snapshot_interval => 0,
                         min_checkpoint_interval => 0},
      tick_timeout => 5000,
      max_append_entries_rpc_batch_size => 16}.

-spec start_system(replica()) -> ok.
start_system(Replica) ->
    Directory = filename:absname(atom_to_list(Replica)),
    Config = #{name => system(Replica),
               names => ra_system:derive_names(system(Replica)),
               data_dir => Directory,
               wal_data_dir => Directory},
    {ok, _} = ra_system:start(maps:merge(ra_system:default_config(), Config)),
    ok.

%% A suspended log writer loses its backlog, as it does when its node is killed.
-spec stop_node(replica()) -> ok.
stop_node(Replica) -> ok = ra_system:stop(system(Replica)).

-spec restart_node(replica()) -> ok | {error, term()}.
restart_node(Replica) ->
    start_system(Replica),
    restart_replica(Replica).

-spec stop_replica(replica()) -> ok.
stop_replica(Replica) -> ok = ra:stop_server(system(Replica), id(Replica)).

-spec restart_replica(replica()) -> ok | {error, term()}.
restart_replica(Replica) -> ra:restart_server(system(Replica), id(Replica)).

%% Suspends the leader a first, so that nothing is written in between. The caller resumes it.
-spec restart_with_stalled_disk(replica()) -> ok.
restart_with_stalled_disk(Replica) ->
    ok = sys:suspend(a),
    ok = restart_replica(Replica),
    ok = sys:suspend(log_writer(Replica)).

-spec leader_term(replica()) -> pos_integer() | none.
leader_term(Replica) ->
    case ra:key_metrics(id(Replica)) of
        #{state := leader, term := Term} -> Term;
        _ -> none
    end.

-spec metric(replica(), atom()) -> integer().
metric(Replica, Name) -> maps:get(Name, ra:key_metrics(id(Replica))).

%% Returns whether the condition held within about this many milliseconds.
-spec await(fun(() -> boolean()), integer()) -> boolean().
await(_, Timeout) when Timeout =< 0 -> false;
await(Condition, Timeout) ->
    Condition() orelse begin timer:sleep(10), await(Condition, Timeout - 10) end.

-spec id(replica()) -> ra:server_id().
id(Replica) -> {Replica, node()}.

-spec system(replica()) -> atom().
system(Replica) -> list_to_atom("node_" ++ atom_to_list(Replica)).

-spec log_writer(replica()) -> atom().
log_writer(Replica) -> process(Replica, wal).

%% Returns the registered name of a process of the replica's Ra system.
-spec process(replica(), atom()) -> atom().
process(Replica, Role) -> maps:get(Role, ra_system:derive_names(system(Replica))).
