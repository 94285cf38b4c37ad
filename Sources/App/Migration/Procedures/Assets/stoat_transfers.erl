-module(stoat_transfers).
%% Starts, awaits and ends transfers. Each queue has at most one in a cluster.
%%
%% A route is #{from => {Side, Names}, to => {Side, Name}}. A view has the counts of some queues and
%% the counters of their cluster at one moment. Remote is the view of the old cluster, or none.
-export([view/1, start/2, finish/2, move/1, await_caught_up/2, await_empty/1]).
-export([halt_movers/1, stop/1, note_running/1]).
-import(stoat_command, [wait/2, label/1]).
-import(stoat_record, [fetch/1]).

%% A message that expires between two views must be in the difference of their counters, so the
%% counters are read before and after the queues.
view(Queues) ->
    Before = stoat_broker:counters(),
    Described = maps:from_list([{Queue, describe(Queue)}
                                || Queue <- Queues, stoat_broker:exists(Queue)]),
    #{earlier => Before, queues => Described, counters => stoat_broker:counters(),
      token => fetch(token), alarm => stoat_broker:alarm()}.

describe(Queue) ->
    Found = stoat_broker:lookup(Queue),
    (stoat_broker:depth(Queue))#{
        type => amqqueue:get_type(Found), delivery_limit => stoat_broker:delivery_limit(Found),
        has_ttl => is_integer(stoat_broker:setting(<<"message-ttl">>, Found))}.

local_queues(Routes) ->
    [{Vhost, Name} || {{Vhost, _}, #{from := {From, Sources}, to := {To, Destination}}} <- Routes,
                      Name <- [Source || From =:= local, Source <- Sources]
                          ++ [Destination || To =:= local]].

current(Queues) -> maps:to_list(maps:with(Queues, fetch(transfers))).

%% Routes are pairs of a queue and its route. Another transfer of such a queue is ended first.
start(Routes, Remote) ->
    New = [Pair || {Queue, Route} = Pair <- Routes, not is_running(Route, current([Queue]))],
    Replaced = [Queue || {Queue, _} <- current([Queue || {Queue, _} <- New])],
    finish(Replaced, none),
    New =:= [] orelse begin
        Views = #{local => view(local_queues(New)), remote => Remote},
        stoat_account:check_holding(maps:get(local, Views)),
        %% The remote view is older than the end of the replaced transfers.
        IsCurrent = fun(Queue) -> Remote =:= none orelse not lists:member(Queue, Replaced) end,
        stoat_record:add(transfers, [{Queue, transfer(Queue, Route, Views, IsCurrent(Queue))}
                                     || {Queue, Route} <- New]),
        stoat_keeper:sync()
    end,
    stoat_command:once(synced, fun stoat_keeper:sync/0).

is_running(#{from := From, to := To} = Route,
           [{_, #{from := From, to := To, guard := Guard, is_stopping := false}}]) ->
    maps:is_key(guard, Route) =:= (Guard =/= none);
is_running(_, _) -> false.

transfer({Vhost, Name}, #{from := {Side, Names}} = Route, Views, IsCurrent) ->
    #{queues := Queues} = maps:get(Side, Views),
    Sources = [maps:get({Vhost, Source}, Queues) || Source <- Names],
    AverageSize = lists:max([Bytes div max(1, Count)
                             || #{bytes := Bytes, total := Count} <- Sources]),
    #{token := Token} = case Views of
        #{remote := none, local := Local} -> Local;
        #{remote := Remote} -> Remote
    end,
    Transfer = maps:merge(
        #{id => crypto:strong_rand_bytes(8), vhost => Vhost, name => Name, token => Token,
          guard => none, is_stopping => false,
          prefetch => max(1, min(256, (8 bsl 20) div max(1, AverageSize))),
          delivery_limit => lists:min([Limit || #{delivery_limit := Limit} <- Sources])},
        Route),
    Transfer#{start => stoat_account:opening(Transfer, Views, IsCurrent)}.

stop(Arguments) -> finish(stoat_command:queues(Arguments), none).

%% Ends the transfers of these queues, wherever they are, and accounts for them.
finish(Queues, Remote) ->
    case current(Queues) of
        [] -> ok;
        Ending ->
            Statuses = halt_movers(Queues),
            Views = #{local => view(local_queues(Ending)), remote => Remote},
            stoat_account:settle([{Transfer, maps:get(Id, Statuses, #{})}
                                  || {_, #{id := Id} = Transfer} <- Ending], Views),
            stoat_keeper:sync()
    end.

%% Returns the statuses once the movers of these queues have ended.
halt_movers(Queues) ->
    Ending = current(Queues),
    stoat_record:add(transfers, [{Queue, Transfer#{is_stopping := true}}
                                 || {Queue, Transfer} <- Ending]),
    stoat_keeper:sync(),
    await_end(Ending, 200).

await_end(Ending, Polls) ->
    stoat_broker:require_healthy(),
    Statuses = stoat_keeper:statuses(),
    case [Queue || {Queue, #{id := Id}} <- Ending,
                   #{is_alive := true} <- [maps:get(Id, Statuses, #{})]] of
        [] -> Statuses;
        [Queue | _] when Polls =:= 0 ->
            wait("the transfer of ~ts has not ended~ts", [label(Queue), cause(Queue, Statuses)]);
        _ -> timer:sleep(50), await_end(Ending, Polls - 1)
    end.

status(Queue, Statuses) ->
    hd([maps:get(Id, Statuses, #{}) || {_, #{id := Id}} <- current([Queue])] ++ [#{}]).

cause(Queue, Statuses) ->
    [["; ", Reason] || #{blocked := Reason} <- [status(Queue, Statuses)], Reason =/= none].

%% Empties the local sources of these routes.
move(Routes) ->
    HasWork = fun({{Vhost, _}, #{from := {local, Names}}}) ->
        lists:any(fun(Name) ->
            stoat_broker:total({Vhost, Name}) + maps:get({Vhost, Name}, fetch(holding), 0) > 0
        end, Names)
    end,
    start(lists:filter(HasWork, Routes), none),
    await_empty([{Queue, Names} || {Queue, #{from := {local, Names}}} <- Routes]),
    finish([Queue || {Queue, _} <- Routes], none).

%% Takes pairs of a queue and the names of its sources. The second pass finds a dead letter that was
%% between two queues in the first.
await_empty([]) -> ok;
await_empty(Sources) ->
    Pass = fun() ->
        Left = [{Queue, Depth} || {{Vhost, _} = Queue, Names} <- Sources, Name <- Names,
                                  Depth <- [stoat_broker:depth({Vhost, Name})]],
        wait_for([{Queue, Total}
                  || {Queue, #{total := Total, dead := Dead}} <- Left, Total > Dead]),
        await_dead_letters([{Queue, Dead} || {Queue, #{dead := Dead}} <- Left, Dead > 0])
    end,
    Pass(),
    timer:sleep(300),
    Pass().

%% Names a blocked transfer before one that is merely busy.
wait_for([]) -> ok;
wait_for(Left) ->
    Statuses = stoat_keeper:statuses(),
    {Cause, Count, Queue} = lists:max([{cause(Queue, Statuses), Count, Queue}
                                       || {Queue, Count} <- Left]),
    wait("~ts has ~b messages to move~ts", [label(Queue), Count, Cause]).

%% With at-least-once dead-lettering, a queue keeps what its dead-letter exchange cannot deliver,
%% and no consumer can take it.
await_dead_letters(Held) ->
    Findings = [{{dead_letters, Queue, Count}, stoat_command:text(
                    "~ts holds ~b dead letters that cannot be moved, because no queue behind its "
                    "dead-letter exchange takes them; bind one, or they will be lost",
                    [label(Queue), Count])} || {Queue, Count} <- Held],
    [wait("~ts", [Text]) || {Key, Text} <- Findings, not lists:keymember(Key, 1, fetch(accepted)),
                            stoat_command:seconds_since(Held) < 4],
    stoat_progress:report(Findings).

%% Waits until the backlog has moved and at most Slack newer messages are left. Remote is a moment
%% old, so the script has to repeat the command with a new one.
await_caught_up(Queues, {Slack, Remote}) ->
    Slack > 0 andalso await_consumers(Queues),
    Statuses = stoat_keeper:statuses(),
    wait_for([{Queue, Left} || {Queue, Transfer} <- current(Queues),
                               Left <- [left(Transfer, Remote)],
                               not is_caught_up(Transfer, status(Queue, Statuses), Left, Slack)]).

%% A hook may return before the consumers run. Until they do, publishers must not reach the queue.
await_consumers(Queues) ->
    [wait("~ts has a length limit, and its consumers have not returned; to go on without them, "
          "use ~ts", [label(Queue), stoat_limits:option(Queue)])
     || Queue <- Queues, maps:is_key(Queue, fetch(consumed)), stoat_limits:is_in_reach(Queue),
        not maps:is_key(Queue, fetch(overflowing)), stoat_broker:consumers(Queue) =:= 0].

left(#{vhost := Vhost, from := {Side, Names}}, Remote) ->
    Depths = case Side of
        local -> [stoat_broker:depth({Vhost, Name}) || Name <- Names];
        remote -> maps:values(maps:with([{Vhost, Name} || Name <- Names], maps:get(queues, Remote)))
    end,
    lists:sum([Total - Dead || #{total := Total, dead := Dead} <- Depths]).

is_caught_up(#{vhost := Vhost, name := Name, start := #{ready := Backlog}},
             #{moved := Moved, blocked := Blocked, is_alive := true}, Left, Slack) ->
    Limit = stoat_broker:length_limit(stoat_broker:lookup({Vhost, Name})),
    MayOverflow = maps:is_key({Vhost, Name}, fetch(overflowing)),
    if
        Slack > 0, MayOverflow, Limit =/= none -> true;
        Blocked =/= none -> false;
        Left =:= 0 -> true;
        %% Expiry or a restart can keep the count below the backlog.
        Moved < Backlog -> Left =< Slack andalso Limit =:= none andalso Moved > Left;
        Limit =:= none -> Left =< Slack;
        true -> Left =< Slack andalso not stoat_limits:is_nearly_full({Vhost, Name})
    end;
is_caught_up(_, _, _, _) -> false.

note_running(_) ->
    [stoat_command:note("transfers keep running in the cluster (queues: ~b). If all its nodes "
                        "restart, run the script again to start them", [Count])
     || Count <- [map_size(fetch(transfers))], Count > 0],
    [stoat_command:note("new messages go to holding queues until you finish or undo the steps "
                        "(queues: ~b)", [Count])
     || Count <- [map_size(fetch(diverted))], Count > 0].
