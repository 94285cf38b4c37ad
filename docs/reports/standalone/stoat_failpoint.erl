-module(stoat_failpoint).
%% Suspends the processes that call a function, by Erlang's meta tracing. A caller stops when it is
%% next scheduled out: at its next I/O or receive, or at the end of its time slice.
%%
%% A function is {Module, Name, Arguments}, where '_' matches any argument or any arity. One process
%% per function does all the suspending, so its exit releases every caller, whatever ends it.
-export([arities/2, arm/2, await/1, crash/1, finish/1, release/1, start/3]).

%% How long the result is kept, in milliseconds.
-define(LINGER, 60000).
%% Ra's supervisors give up if a process is killed twice within this many seconds.
-define(RESTART_PERIOD, 6).

-record(trap, {function, options, first, name, held = #{}, count = 0, is_armed = true}).

%% The arities with which this node has a function.
arities(Module, Name) ->
    case code:ensure_loaded(Module) of
        {module, _} -> lists:sort([Arity || {F, Arity} <- Module:module_info(functions), F =:= Name]);
        _ -> []
    end.

%% Returns armed, unknown or busy. The times in Options are in milliseconds:
%%   timeout  how long to wait for the first call
%%   hold     how long each caller is held
%%   repeat   for how long after the first call further callers are held
%%   fatal    whether to ignore callers whose supervisor would not tolerate their death
%%   label    for the node's log
arm({Module, _, _} = Function, Options) ->
    code:ensure_loaded(Module),
    Caller = self(),
    Trap = #trap{function = Function, options = Options},
    {Pid, Monitor} = spawn_opt(fun() -> init(Caller, Trap) end, [monitor, {priority, max}]),
    receive
        {Pid, armed} -> demonitor(Monitor, [flush]), armed;
        {'DOWN', Monitor, _, _, Reason} -> Reason
    end.

%% Returns {Pid, RegisteredName} of the first caller once it is held, or none after the timeout.
await(Function) -> ask(Function, first).

%% Returns the number of holds once the last has ended, or none if a caller is still suspended.
finish(Function) -> ask(Function, count).

%% Kills the first caller, and returns whether it exited as killed.
crash(Function) ->
    case await(Function) of
        none -> false;
        {Pid, Name} ->
            Name =:= none orelse persistent_term:put(supervisor(Name), erlang:monotonic_time(second)),
            Monitor = monitor(process, Pid),
            exit(Pid, kill),
            release(Function),
            receive {'DOWN', Monitor, _, _, Reason} -> Reason =:= killed after 3000 -> false end
    end.

release(Function) ->
    trace(Function, false, meta),
    catch exit(whereis(name(Function)), kill),
    ok.

%% For scripts: arms a failpoint, and carries out its action in the background.
start(Function, Action, Options) ->
    armed = arm(Function, Options#{fatal => Action =:= crash}),
    spawn(fun() -> await(Function) =:= none orelse act(Action, Function) end).

act(hold, Function) -> finish(Function);
act(crash, Function) -> crash(Function);
%% The pause lets the log record the call.
act(kill, _) -> timer:sleep(200), os:cmd("kill -KILL " ++ os:getpid()).

ask(Function, Question) ->
    Monitor = monitor(process, name(Function)),
    catch name(Function) ! {Question, self(), Monitor},
    receive
        {Monitor, Answer} -> demonitor(Monitor, [flush]), Answer;
        {'DOWN', Monitor, _, _, _} -> none
    end.

name({Module, Name, _}) -> list_to_atom(lists:concat([?MODULE, " ", Module, ":", Name])).

trace({Module, Name, Arguments}, Specification, Flag) ->
    Arity = case Arguments of '_' -> '_'; _ -> length(Arguments) end,
    erlang:trace_pattern({Module, Name, Arity}, Specification, [Flag]).

init(Caller, #trap{function = {_, _, Arguments} = Function, options = Options} = Trap) ->
    %% Otherwise the log entry would go to the node of the command-line tool.
    group_leader(whereis(init), self()),
    try register(name(Function), self()) catch error:badarg -> exit(busy) end,
    trace(Function, [{Arguments, [], []}], {meta, self()}) > 0 orelse exit(unknown),
    Caller ! {self(), armed},
    wait(erlang:start_timer(maps:get(timeout, Options), self(), timeout), Trap),
    trace(Function, false, meta).

wait(Timer, Trap) ->
    receive
        {timeout, Timer, _} -> ok;
        {trace_ts, Pid, call, _, _} ->
            case hold(Pid, Trap) of
                #trap{count = 1} = Sprung -> spring(Pid, Sprung);
                _ -> wait(Timer, Trap)
            end
    end.

spring(Pid, #trap{function = {Module, Function, _}, options = Options} = Trap) ->
    erlang:send_after(maps:get(repeat, Options), self(), disarm),
    Label = maps:get(label, Options),
    spawn(logger, notice, ["~s holds ~w at ~w:~w", [Label, Pid, Module, Function]]),
    loop(Trap#trap{first = Pid, name = registered_name(Pid)}).

loop(#trap{held = Held, is_armed = IsArmed, options = #{repeat := Repeat}} = Trap) ->
    IsOver = not IsArmed andalso map_size(Held) =:= 0,
    receive
        {trace_ts, Pid, call, _, _} when IsArmed, Repeat > 0 -> loop(hold(Pid, Trap));
        {trace_ts, _, call, _, _} -> loop(Trap);
        disarm ->
            trace(Trap#trap.function, false, meta),
            loop(Trap#trap{is_armed = false});
        {resume, Pid} ->
            catch erlang:resume_process(Pid),
            loop(Trap#trap{held = maps:remove(Pid, Held)});
        {first, From, Tag} ->
            From ! {Tag, {Trap#trap.first, Trap#trap.name}},
            loop(Trap);
        {count, From, Tag} when IsOver ->
            {suspending, Suspended} = process_info(self(), suspending),
            IsReleased = [Pid || {Pid, _, _} <- Suspended, is_process_alive(Pid)] =:= [],
            unregister(name(Trap#trap.function)),
            From ! {Tag, if IsReleased -> Trap#trap.count; true -> none end}
    after if IsOver -> ?LINGER; true -> infinity end -> ok
    end.

hold(Pid, #trap{held = Held} = Trap) when Pid =:= self(); is_map_key(Pid, Held) -> Trap;
hold(Pid, #trap{held = Held, count = Count, options = #{hold := Time} = Options} = Trap) ->
    %% A synchronous request can fail although it suspends, if the process is in a file operation.
    catch erlang:suspend_process(Pid, [asynchronous]),
    %% Asking a process about itself before that would let it run on.
    case is_tool(process_info(Pid, group_leader)) orelse is_spared(Pid, Options) of
        true ->
            catch erlang:resume_process(Pid),
            Trap;
        false ->
            erlang:send_after(Time, self(), {resume, Pid}),
            Trap#trap{held = Held#{Pid => true}, count = Count + 1}
    end.

%% Whether the process has exited, or works for erl_call or a command-line tool.
is_tool(undefined) -> true;
is_tool({group_leader, Leader}) ->
    Leader =:= whereis(user) orelse not lists:member(node(Leader), [node() | nodes()]).

is_spared(Pid, #{fatal := true}) ->
    Now = erlang:monotonic_time(second),
    persistent_term:get(supervisor(registered_name(Pid)), Now - 60) >= Now - ?RESTART_PERIOD;
is_spared(_, _) -> false.

%% The key under which all of Stoat's faults note a kill.
supervisor(Name) when Name =:= ra_log_wal; Name =:= ra_log_segment_writer -> {stoat_killed, ra_log};
supervisor(Name) -> {stoat_killed, Name}.

registered_name(Pid) ->
    case process_info(Pid, registered_name) of {_, Name} -> Name; _ -> none end.
