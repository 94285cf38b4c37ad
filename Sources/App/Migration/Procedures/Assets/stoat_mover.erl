-module(stoat_mover).
%% The process of one transfer. It consumes from its sources in their order, and acks a message once
%% the destination has confirmed it.
%%
%% A shovel cannot do this work. It requeues what the destination refuses, which uses up a delivery
%% limit; it overfills a queue that drops its head; and it replaces the exchange of a message.
-export([run/1, is_own_tag/1]).
-import(stoat_command, [text/2]).

%% `pending` are the sources that it does not consume yet, and `buffer` the unacked messages.
-record(mover, {transfer, channel, writer = none, pending, consumed = [], buffer = [],
                was_empty = false, polled_at, moved_at}).

is_own_tag(<<"migrate.sh:", _/binary>>) -> true;
is_own_tag(_) -> false.

now_ms() -> erlang:monotonic_time(millisecond).

%% The keeper starts it again for as long as the transfer is wanted.
run(#{id := Id, vhost := Vhost, from := {Side, Sources}} = Transfer) ->
    try
        await_turn(Transfer),
        Channel = stoat_connections:open_channel(Side, Vhost),
        monitor(process, Channel),
        try
            amqp_channel:call(Channel, {'basic.qos', 0, maps:get(prefetch, Transfer), false}),
            loop(consume_next(#mover{transfer = Transfer, channel = Channel, pending = Sources,
                                     polled_at = now_ms(), moved_at = now_ms()}))
        after catch amqp_channel:close(Channel)
        end
    catch
        throw:stopped -> ok;
        throw:{_, Reason} when is_binary(Reason) -> block(Id, Reason);
        _:Error -> block(Id, text("its transfer failed: ~ts", [stoat_command:explain(Error)]))
    end.

block(Id, Reason) -> stoat_keeper:update(Id, #{blocked => Reason}).

%% It takes no message that it would have to give back.
await_turn(#{id := Id} = Transfer) ->
    case obstacle(Transfer) of
        none -> stoat_keeper:update(Id, #{blocked => none, is_started => true});
        Reason ->
            block(Id, Reason),
            receive stop -> throw(stopped) after 50 -> await_turn(Transfer) end
    end.

obstacle(#{id := Id, vhost := Vhost, from := {_, [Source | _]}, to := {Side, Name}} = Transfer) ->
    #{is_started := IsStarted, interruptions := Interruptions} = stoat_keeper:local_status(Id),
    Limit = maps:get(delivery_limit, Transfer),
    IsNeeded = IsStarted orelse stoat_limits:is_due({Vhost, Source}, maps:get(guard, Transfer)),
    if
        not IsNeeded -> <<"its consumers still run">>;
        is_integer(Limit), Interruptions > Limit div 4 ->
            text("its transfer was interrupted ~b times, and each time counts towards the delivery "
                 "limit of ~b; run the script again to retry", [Interruptions, Limit]);
        true ->
            Side =:= local andalso stoat_broker:depth({Vhost, Name}),
            stoat_broker:alarm()
    end.

tag(Number) -> <<"migrate.sh:", (integer_to_binary(Number))/binary>>.

consume_next(#mover{channel = Channel, pending = [Name | Rest], consumed = Consumed} = Mover) ->
    Tag = tag(length(Consumed)),
    NoAck = false,
    Consume = {'basic.consume', 0, Name, Tag, false, NoAck, false, false, []},
    {'basic.consume_ok', _} = amqp_channel:subscribe(Channel, Consume, self()),
    Mover#mover{pending = Rest, consumed = [{Tag, Name} | Consumed], was_empty = false}.

loop(#mover{buffer = Buffer} = Mover) ->
    Taken = take(Mover, case Buffer of [] -> 100; _ -> 0 end),
    IsStopped = receive stop -> true after 0 -> false end,
    case IsStopped orelse stoat_broker:alarm() =/= none of
        true -> finish(Taken);
        false -> loop(poll(forward(Taken)))
    end.

%% Adds the deliveries that have arrived, or that arrive within Timeout, to the buffer.
take(#mover{channel = Channel, transfer = #{id := Id}, buffer = Buffer} = Mover, Timeout) ->
    receive
        {Delivery, {amqp_msg, _, _} = Content} ->
            Buffer =:= [] andalso stoat_keeper:update(Id, #{has_unacked => true}),
            take(Mover#mover{buffer = Buffer ++ [prepare(Delivery, Content, Mover)]}, 0);
        {'basic.cancel', _, _} -> throw({failed, <<"its source was deleted or has stopped">>});
        {'DOWN', _, _, Channel, Reason} -> error(Reason)
    after Timeout -> Mover
    end.

prepare(Delivery, Content, #mover{transfer = Transfer, consumed = Consumed}) ->
    #{id := Id, name := Name, token := Token, to := {_, Destination}} = Transfer,
    Message = stoat_message:from_delivery(Delivery, Content),
    stoat_message:has_expiration(Message)
        andalso stoat_keeper:update(Id, #{has_expiration => true}),
    case proplists:get_value(element(2, Delivery), Consumed) of
        Name when Destination =:= Name -> Message;
        Name -> stoat_message:wrap(Message, Token);
        _ -> stoat_message:unwrap(Message, Token, stoat_holding:name(incoming, Name))
    end.

%% Goes on to the next source when the last one has been empty twice, so that its deliveries have
%% had time to arrive.
poll(#mover{pending = []} = Mover) -> Mover;
poll(#mover{channel = Channel, consumed = [{_, Name} | _], polled_at = Last} = Mover) ->
    case now_ms() - Last < 100 of
        true -> Mover;
        false ->
            Passive = {'queue.declare', 0, Name, true, false, false, false, false, []},
            {'queue.declare_ok', _, Ready, _} = amqp_channel:call(Channel, Passive),
            case Ready =:= 0 andalso Mover#mover.was_empty of
                true -> consume_next(Mover);
                false -> Mover#mover{was_empty = Ready =:= 0, polled_at = now_ms()}
            end
    end.

forward(#mover{buffer = []} = Mover) -> Mover#mover{moved_at = now_ms()};
forward(#mover{transfer = #{id := Id, vhost := Vhost, to := {Side, Name}}} = Mover) ->
    Waited = now_ms() - Mover#mover.moved_at,
    Fitting = fun() ->
        case Side of
            local -> stoat_limits:fitting({Vhost, Name}, Mover#mover.buffer, Waited);
            %% A refusal closes the channel, and the confirms before it may be lost.
            remote when Mover#mover.writer =:= none -> lists:sublist(Mover#mover.buffer, 1);
            remote -> Mover#mover.buffer
        end
    end,
    try stoat_limits:in_turn({Vhost, Name}, fun() -> write(Fitting(), Mover) end) of
        #mover{writer = none} = Refused -> timer:sleep(500), Refused;
        Next -> Next
    catch throw:{_, Reason} ->
        block(Id, Reason),
        timer:sleep(min(200, 5 + Waited div 4)),
        Mover
    end.

write(Messages, #mover{writer = none, transfer = #{vhost := Vhost, to := {Side, Name}}} = Mover) ->
    write(Messages, Mover#mover{writer = stoat_writer:start(Side, {Vhost, Name})});
write(Messages, #mover{transfer = #{id := Id}, channel = Channel, buffer = Buffer} = Mover) ->
    {Tags, Outcome} = stoat_writer:write(Mover#mover.writer, Messages),
    Left = [Message || #{tag := Tag} = Message <- Buffer, not lists:member(Tag, Tags)],
    #{moved := Moved} = stoat_keeper:local_status(Id),
    stoat_keeper:update(Id, #{moved => Moved + length(Tags), has_unacked => Left =/= []}),
    [amqp_channel:cast(Channel, {'basic.ack', Tag, false}) || Tag <- lists:sort(Tags)],
    case Outcome of
        ok ->
            block(Id, none),
            Mover#mover{buffer = Left, moved_at = now_ms()};
        Reason ->
            block(Id, text("the destination does not take its messages: ~ts", [Reason])),
            Mover#mover{buffer = Left, writer = none}
    end.

%% A quorum queue requeues what is on its way to a cancelled consumer, and a closing channel can
%% lose its last acks. The pauses let both arrive.
finish(#mover{channel = Channel, consumed = Consumed} = Mover) ->
    timer:sleep(100),
    [amqp_channel:call(Channel, {'basic.cancel', Tag, false}) || {Tag, _} <- Consumed],
    flush(take(Mover, 0)),
    timer:sleep(200).

%% Closing the channel requeues the rest, so it waits while that would drop a message.
flush(#mover{transfer = #{delivery_limit := Limit}} = Mover) ->
    #mover{buffer = Left} = Next = take(forward(Mover), 0),
    IsAtLimit = lists:any(fun(Message) -> stoat_message:redeliveries(Message) >= Limit end, Left),
    (IsAtLimit orelse length(Left) < length(Mover#mover.buffer)) andalso flush(Next).
