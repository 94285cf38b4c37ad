-module(stoat_writer).
%% A process that adds messages to one queue and says which of them the queue has confirmed. It ends
%% after any other outcome, and its mover starts a new one.
%%
%% Within a cluster it hands messages to the queue as a channel does after routing. They therefore
%% keep their exchange, routing key and user ID, which a publish could not.
-export([start/2, write/2, size_in/2]).

start(Side, Queue) ->
    Mover = self(),
    spawn(fun() ->
        put(mover, {Mover, monitor(process, Mover)}),
        put(queue, Queue),
        try serve(Queue, open(Side, Queue))
        catch
            throw:{_, Reason} when is_binary(Reason) -> exit(Reason);
            _:Error -> exit(stoat_command:explain(Error))
        after
            [catch amqp_channel:close(Channel) || Channel <- [get(channel)], is_pid(Channel)]
        end
    end).

%% Returns the tags of the confirmed messages, and ok or the reason why there are no more.
write(Writer, Messages) ->
    Monitor = monitor(process, Writer),
    Writer ! {write, Messages},
    collect(Writer, Monitor, []).

collect(Writer, Monitor, Tags) ->
    receive
        {Writer, confirmed, More} -> collect(Writer, Monitor, More ++ Tags);
        {Writer, done} -> demonitor(Monitor, [flush]), {Tags, ok};
        {'DOWN', Monitor, _, _, Reason} when is_binary(Reason) -> {Tags, Reason};
        {'DOWN', Monitor, _, _, _} -> {Tags, <<"it is not available">>}
    end.

fail(Reason) -> throw({refused, Reason}).

tell_confirmed(Tags) -> element(1, get(mover)) ! {self(), confirmed, Tags}.

open(Side, {Vhost, _}) ->
    case Side =:= local andalso stoat_broker:version(node()) >= [3, 10] of
        true -> {queue, rabbit_queue_type:init()};
        false ->
            Channel = stoat_connections:open_channel(Side, Vhost),
            put(channel, Channel),
            monitor(process, Channel),
            amqp_channel:register_return_handler(Channel, self()),
            amqp_channel:call(Channel, {'confirm.select', false}),
            {channel, Channel}
    end.

serve(Queue, State) ->
    {Mover, Monitor} = get(mover),
    receive
        {write, Messages} ->
            Next = send(Queue, Messages, State),
            Mover ! {self(), done},
            serve(Queue, Next);
        {'$gen_cast', {queue_event, Name, Event}} ->
            {Next, _} = handle(Name, Event, element(2, State)),
            serve(Queue, {queue, Next});
        {'DOWN', Monitor, _, _, _} -> ok;
        {'DOWN', _, _, _, _} -> fail(<<"it has stopped">>);
        _ -> serve(Queue, State)
    end.

send(Queue, Messages, {queue, State}) ->
    Found = stoat_broker:lookup(Queue),
    {Actions, Sent} = lists:mapfoldl(fun(Message, Before) ->
        {ok, After, More} = deliver(Found, Message, Before),
        {More, After}
    end, State, Messages),
    {queue, await([Tag || #{tag := Tag} <- Messages], lists:append(Actions), Sent, ok)};
send({_, Name}, Messages, {channel, Channel}) ->
    IsMandatory = true,
    [catch amqp_channel:call(Channel, {'basic.publish', 0, <<>>, Name, IsMandatory, false},
                             {amqp_msg, Properties, Body})
     || #{properties := Properties, body := Body} <- Messages],
    Outcome = (catch amqp_channel:wait_for_confirms(Channel)),
    receive
        {{'basic.return', _, _, _, _}, _} -> fail(<<"it does not exist">>);
        {'DOWN', _, _, Channel, {shutdown, {server_initiated_close, _, Text}}} -> fail(Text)
    after 0 -> Outcome =:= true orelse fail(<<"it has not confirmed them">>)
    end,
    tell_confirmed([Tag || #{tag := Tag} <- Messages]),
    {channel, Channel}.

deliver(Found, #{tag := Tag} = Message, State) ->
    Internal = internal(Found, Message),
    case stoat_broker:has(rabbit_queue_type, deliver, 4) of
        true -> rabbit_queue_type:deliver([Found], Internal, #{correlation => Tag}, State);
        false ->
            Delivery = rabbit_basic:delivery(false, true, Internal, Tag),
            rabbit_queue_type:deliver([Found], Delivery, State)
    end.

internal(Found, #{exchange := Name, key := Key, properties := Properties, body := Body}) ->
    Exchange = rabbit_misc:r(amqqueue:get_vhost(Found), exchange, Name),
    Content = rabbit_basic:build_content(Properties, Body),
    Result = case stoat_broker:has(rabbit_queue_type, deliver, 4) of
        true -> mc_amqpl:message(Exchange, Key, Content);
        false -> rabbit_basic:message(Exchange, Key, Content)
    end,
    case Result of
        {ok, Internal} -> Internal;
        {error, Reason} -> fail(stoat_command:explain(Reason));
        Internal -> Internal
    end.

%% Returns a function for the bytes that a message adds to the queue's length.
size_in(Found, Version) ->
    case Version >= [4] andalso stoat_broker:type(Found) =:= <<"quorum">> of
        true -> fun(Message) -> lists:sum(tuple_to_list(mc:size(internal(Found, Message)))) end;
        false -> fun(#{body := Body}) -> byte_size(Body) end
    end.

await(Pending, [{settled, _, Tags} | Actions], State, Outcome) ->
    tell_confirmed(Tags -- (Tags -- Pending)),
    await(Pending -- Tags, Actions, State, Outcome);
await(Pending, [Action | Actions], State, Outcome) when element(1, Action) =:= rejected ->
    Tags = element(tuple_size(Action), Action),
    case stoat_limits:may_discard(get(queue)) of
        true -> await(Pending, [{settled, none, Tags} | Actions], State, Outcome);
        false -> await(Pending -- Tags, Actions, State, rejected)
    end;
await(Pending, [_ | Actions], State, Outcome) -> await(Pending, Actions, State, Outcome);
await([], [], State, ok) -> State;
await([], [], _, rejected) ->
    fail(stoat_command:text("it is full and rejects them; if no consumer will make room, use ~ts",
                            [stoat_limits:option(get(queue))]));
await(Pending, [], State, Outcome) ->
    receive
        {'$gen_cast', {queue_event, Name, Event}} ->
            {Next, Actions} = handle(Name, Event, State),
            await(Pending, Actions, Next, Outcome);
        %% Classic queues confirm like this until the feature flag stream_queue is enabled.
        {'$gen_cast', {confirm, _, _} = Event} ->
            {Next, Actions} = handle(stoat_broker:resource(get(queue)), Event, State),
            await(Pending, Actions, Next, Outcome);
        {'DOWN', _, _, _, _} -> fail(<<"it has stopped">>)
    after 15000 -> fail(<<"it has confirmed nothing for 15 s">>)
    end.

handle(Name, Event, State) ->
    case rabbit_queue_type:handle_event(Name, Event, State) of
        {ok, Next, Actions} -> {Next, Actions};
        _ -> fail(<<"it was deleted">>)
    end.
