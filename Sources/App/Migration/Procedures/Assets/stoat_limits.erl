-module(stoat_limits).
%% Keeps queues within their length limits. No policy can lift a limit that is an argument, so the
%% messages that do not fit wait in a holding queue.
-export([fitting/3, room_beside/2, may_discard/1, option/1, is_in_reach/1, guard/1, is_due/2]).
-export([in_turn/2, can_overflow/1, rejects/1, drops_in_burst/1, is_nearly_full/1, is_full/1]).

%% The first messages for which the queue has room. Waited is in milliseconds.
fitting(Queue, Messages, Waited) ->
    Found = stoat_broker:lookup(Queue),
    Size = stoat_writer:size_in(Found, stoat_broker:version(node())),
    Fitting = case {stoat_broker:length_limit(Found), stoat_keeper:may_overflow(Queue)} of
        {#{} = Limit, false} -> within(Queue, Limit, Messages, Size, Waited > 3000);
        _ -> Messages
    end,
    Expires = is_integer(stoat_broker:setting(<<"message-ttl">>, Found))
        orelse lists:any(fun stoat_message:has_expiration/1, Fitting),
    lists:foldl(fun(Target, Left) -> within_target(Target, Found, Left, Size) end, Fitting,
                [Target || Expires, Target <- maps:get(Queue, stoat_keeper:delay_queues(), []),
                           stoat_broker:exists(Target), not stoat_keeper:may_overflow(Target)]).

%% While its consumers make progress, some room is left for what reaches the queue directly.
within(Queue, #{count := MaxCount, bytes := MaxBytes} = Limit, Messages, Size, IsStalled) ->
    #{total := Count, bytes := Bytes} = stoat_broker:depth(Queue),
    {FreeCount, FreeBytes} = room_beside(Limit, delay_queues_of(Queue) ++ [Queue]),
    Leaving = fun(Reserve) ->
        take(Messages, min(FreeCount, room(MaxCount, Count, Reserve)),
             min(FreeBytes, room(MaxBytes, Bytes, Reserve * 16384)), Size)
    end,
    case {Leaving(1000), Leaving(0), Limit} of
        {[_ | _] = Some, _, _} -> Some;
        {_, [_ | _] = Some, _} when IsStalled -> Some;
        {_, [First | _], _} when Count =:= 0 -> [First];
        %% Such a queue may take a little more than its limit, and it is safe to try.
        {_, _, #{rejects := true}} when IsStalled -> [hd(Messages)];
        _ -> stoat_command:wait("the destination is full, so its consumers must make room; to let "
                                "its length limit drop messages, use ~ts", [option(Queue)])
    end.

delay_queues_of(Target) ->
    [Source || {Source, Targets} <- maps:to_list(stoat_keeper:delay_queues()),
               lists:member(Target, Targets), stoat_broker:exists(Source),
               is_integer(stoat_broker:setting(<<"message-ttl">>, stoat_broker:lookup(Source)))].

%% Delay queues share the room of their targets, so their movers take turns.
in_turn({Vhost, _} = Queue, Work) ->
    Delays = stoat_keeper:delay_queues(),
    Turn = {{turn, Vhost}, self()},
    IsShared = lists:member(Queue, maps:keys(Delays) ++ lists:append(maps:values(Delays))),
    case not IsShared orelse ets:insert_new(stoat_keeper, Turn) of
        true -> try Work() after ets:delete_object(stoat_keeper, Turn) end;
        false -> timer:sleep(5), in_turn(Queue, Work)
    end.

%% All that is in its delay queues must fit into the target at once, unless it would be sent again.
within_target(Target, Found, Messages, Size) ->
    Sources = lists:usort([stoat_broker:name(Found) | delay_queues_of(Target)]),
    case {stoat_broker:length_limit(stoat_broker:lookup(Target)),
          stoat_broker:values(<<"dead-letter-strategy">>, Found)} of
        {none, _} -> Messages;
        {#{rejects := true}, [<<"at-least-once">> | _]} -> Messages;
        {Limit, _} ->
            {Count, Bytes} = room_beside(Limit, Sources ++ [Target]),
            case take(Messages, Count, Bytes, Size) of
                [] -> stoat_command:wait("more of them would overflow ~ts when they expire; to "
                                         "allow that, use ~ts",
                                         [element(2, Target), option(Target)]);
                Some -> Some
            end
    end.

%% The messages and bytes that a limit leaves beside those of these queues.
room_beside(#{count := MaxCount, bytes := MaxBytes}, Queues) ->
    Depths = lists:map(fun stoat_broker:depth/1, Queues),
    {room(MaxCount, lists:sum([Total || #{total := Total} <- Depths]), 0),
     room(MaxBytes, lists:sum([Bytes || #{bytes := Bytes} <- Depths]), 0)}.

%% Whether what the queue rejects is dropped, because nobody will make room.
may_discard(Queue) ->
    stoat_keeper:may_overflow(Queue) andalso (catch stoat_broker:consumers(Queue)) =:= 0
        andalso (catch is_nearly_full(Queue)) =:= true.

option({Vhost, Name}) ->
    ["--overflow" | [[" '", string:replace(Word, "'", "'\\''", all), "'"]
                     || Word <- [Vhost, Name]]].

room(infinity, _, _) -> 1 bsl 62;
room(Limit, Used, Reserve) -> Limit - min(Limit div 2, Reserve) - Used.

take([Message | Rest], Count, Bytes, Size) when Count > 0 ->
    case Bytes - Size(Message) of
        Left when Left >= 0 -> [Message | take(Rest, Count - 1, Left, Size)];
        _ -> []
    end;
take(_, _, _, _) -> [].

%% Whether a pause of its consumers may fill the queue.
is_in_reach(Queue) ->
    case stoat_broker:length_limit(stoat_broker:lookup(Queue)) of
        none -> false;
        #{count := MaxCount, bytes := MaxBytes} ->
            #{total := Count, bytes := Bytes} = stoat_broker:depth(Queue),
            room(MaxCount, Count, 0) < 500000 orelse room(MaxBytes, Bytes, 0) < 1 bsl 31
    end.

can_overflow(Found) ->
    stoat_broker:length_limit(Found) =/= none andalso stoat_broker:type(Found) =/= <<"stream">>
        andalso stoat_broker:outlives_clients(Found).

rejects(Found) -> maps:get(rejects, stoat_broker:length_limit(Found)).

%% Whether the backlog of a short pause, arriving at once, may make the queue drop its head.
drops_in_burst(Found) ->
    case stoat_broker:length_limit(Found) of
        #{rejects := false, count := Count, bytes := Bytes} ->
            Count =< 10000 orelse Bytes =< 64 bsl 20;
        _ -> false
    end.

%% The share of its limit that the queue uses.
fullness(Queue) ->
    case stoat_broker:length_limit(stoat_broker:lookup(Queue)) of
        none -> 0;
        #{count := MaxCount, bytes := MaxBytes} ->
            #{total := Count, bytes := Bytes} = stoat_broker:depth(Queue),
            lists:max([Used / max(1, Limit)
                       || {Used, Limit} <- [{Count, MaxCount}, {Bytes, MaxBytes}],
                          is_integer(Limit)])
    end.

is_nearly_full(Queue) -> fullness(Queue) > 0.6.

%% Whether one more message, of twice the average size, would exceed the limit.
is_full(Queue) ->
    #{total := Total, bytes := Used} = stoat_broker:depth(Queue),
    {Count, Bytes} = room_beside(stoat_broker:length_limit(stoat_broker:lookup(Queue)), [Queue]),
    Count < 1 orelse Bytes < 2 * Used / max(1, Total).

%% A guard is a transfer that starts when a consumer leaves, or when half of the queue's room is
%% gone. Before that, it would compete with the consumers and change the order of messages.
guard(Queue) ->
    #{consumers => max(1, stoat_broker:consumers(Queue)),
      fullness => min(0.9, (1 + fullness(Queue)) / 2)}.

is_due(_, none) -> true;
is_due(Queue, #{consumers := Consumers, fullness := Fullness}) ->
    stoat_broker:consumers(Queue) < Consumers orelse fullness(Queue) >= Fullness.
