-module(stoat_storm_restarts).
%% Restarts a node's replicas and its log writer. It does one at a time, because a replica cannot start
%% while the writer is down.
-export([start/0, replica/1, replica_after/2, writer/1, await_writer/0]).

%% In milliseconds. Ra's supervisor gives up if the writer exits more often.
-define(WRITER_PERIOD, 6000).
-define(WRITER_TRIES, 10).

-spec start() -> true.
start() -> register(?MODULE, spawn_link(fun() -> loop(stoat_storm:now()) end)).

%% Starts a replica from its files, as a boot does.
-spec replica(atom()) -> term().
replica(Name) ->
    ra:stop_server(quorum_queues, {Name, node()}),
    ra:restart_server(quorum_queues, {Name, node()}).

%% The same in the background, once its last process has exited, unless its queue was deleted meanwhile.
-spec replica_after(atom(), pid()) -> term().
replica_after(Name, Pid) -> ?MODULE ! {replica, Name, uid(Name), Pid}.

%% Stops the log writer for so many milliseconds, unless it has only just started.
-spec writer(pos_integer()) -> term().
writer(Time) -> ?MODULE ! {writer, Time}.

%% For a replica that its supervisor starts. A real writer is back before that supervisor gives up.
-spec await_writer() -> ok.
await_writer() -> await_writer(100).

await_writer(Tries) ->
    case whereis(ra_log_wal) of
        undefined when Tries > 0 -> timer:sleep(10), await_writer(Tries - 1);
        _ -> ok
    end.

loop(WriterDue) ->
    receive
        {replica, Name, Uid, Pid} ->
            monitor(process, Pid, [{tag, {exited, Name, Uid}}]),
            loop(WriterDue);
        {{exited, Name, Uid}, _, _, _, _} ->
            run(fun() -> uid(Name) =:= Uid andalso replica(Name) end),
            loop(WriterDue);
        {writer, Time} ->
            case stoat_storm:current() =/= none andalso stoat_storm:now() >= WriterDue of
                true ->
                    run(fun() -> restart_writer(whereis(ra_log_wal), Time) end),
                    loop(stoat_storm:now() + ?WRITER_PERIOD);
                false -> loop(WriterDue)
            end
    end.

uid(Name) -> ra_directory:uid_of(quorum_queues, Name).

%% An exit, as when another fault stops the node meanwhile, ends only this restart.
run(Restart) ->
    {_, Monitor} = spawn_monitor(Restart),
    receive {'DOWN', Monitor, _, _, _} -> ok end.

%% A kill would have the same effect, but for its report in the log.
restart_writer(undefined, _) -> ok;
restart_writer(Writer, Time) ->
    {parent, Supervisor} = process_info(Writer, parent),
    [begin
         stoat_storm:note(Name, restart_writer, Time, [node()]),
         stoat_storm_replica:order({Name, node()}, {writer_down, Time})
     end || Name <- stoat_storm:names()],
    ok = supervisor:terminate_child(Supervisor, ra_log_wal),
    timer:sleep(Time),
    start_writer(Supervisor, ?WRITER_TRIES).

%% Its recovery fails if a replica deletes a memory table meanwhile. Ra's supervisors then try again too.
start_writer(Supervisor, Tries) ->
    case supervisor:restart_child(Supervisor, ra_log_wal) of
        {error, Reason} when Reason =/= running, Tries > 1 -> start_writer(Supervisor, Tries - 1);
        _ -> ok
    end.
