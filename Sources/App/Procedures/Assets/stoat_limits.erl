-module(stoat_limits).
%% Keeps queues within their length limits. No policy can lift a limit that is an argument, so the
%% messages that do not fit wait in a holding queue.
-export([fitting/3, is_in_reach/1, guard/1, is_due/2, is_nearly_full/1]).

%% The first messages for which the queue has room. While its consumers make progress, some room is
%% left for publishes and dead letters that reach it directly. Waited is in milliseconds.
fitting({_, Name} = Queue, Messages, Waited) ->
    Found = stoat_broker:lookup(Queue),
    case {stoat_broker:length_limit(Found), stoat_keeper:may_overflow(Name)} of
        {none, _} -> Messages;
        {#{rejects := false}, true} -> Messages;
        {#{count := MaxCount, bytes := MaxBytes, rejects := Rejects}, MayOverflow} ->
            #{total := Count, bytes := Bytes} = stoat_broker:depth(Queue),
            IsStalled = Waited > 3000 orelse MayOverflow,
            Size = stoat_writer:size_in(Found, stoat_broker:version(node())),
            Within = fun(Reserve, Candidates) ->
                take(Candidates, room(MaxCount, Count, Reserve),
                     room(MaxBytes, Bytes, Reserve * 16384), Size)
            end,
            case Within(1000, Messages) of
                [_ | _] = Some -> Some;
                [] when IsStalled -> or_full(Within(0, Messages), Rejects, Messages, Name);
                [] when Count =:= 0 -> or_full(Within(0, [hd(Messages)]), false, Messages, Name);
                [] -> or_full([], false, Messages, Name)
            end
    end.

%% A queue that rejects may take a little more than its limit, and it is safe to try.
or_full([], true, [First | _], _) -> [First];
or_full([], false, _, Name) ->
    stoat_command:wait("the destination is full, so its consumers must make room; to let its "
                       "length limit apply instead, use --overflow ~ts", [Name]);
or_full(Some, _, _, _) -> Some.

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

%% A guard is a transfer that starts when a consumer leaves, or when half of the queue's room is
%% gone. Before that, it would compete with the consumers and change the order of messages.
guard(Queue) ->
    #{consumers => max(1, stoat_broker:consumers(Queue)),
      fullness => min(0.9, (1 + fullness(Queue)) / 2)}.

is_due(_, none) -> true;
is_due(Queue, #{consumers := Consumers, fullness := Fullness}) ->
    stoat_broker:consumers(Queue) < Consumers orelse fullness(Queue) >= Fullness.
