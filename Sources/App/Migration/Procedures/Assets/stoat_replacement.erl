-module(stoat_replacement).
%% Replaces empty queues by queues of another type.
-export([replace/1]).
-import(stoat_command, [wait/2, label/1]).

%% Json defines the new queues, and Batch names them with the queues that dead-letter to them.
replace([Json | Batch]) ->
    Queues = stoat_holding:held(Batch),
    Entries = [{{Vhost, Name}, Entry}
               || #{<<"vhost">> := Vhost, <<"name">> := Name} = Entry
                      <- maps:get(<<"queues">>, rabbit_json:decode(Json)),
                  lists:member({Vhost, Name}, Queues)],
    %% An interruption may have left a queue deleted.
    [create(Entry) || {Queue, Entry} <- Entries, not stoat_broker:exists(Queue)],
    case lists:filter(fun is_pending/1, Entries) of
        [] -> ok;
        Pending ->
            stoat_broker:require_no_alarm(),
            IsNoisy = await_rest(Queues),
            [replace_one(Queue, Entry, IsNoisy) || {Queue, Entry} <- Pending]
    end,
    stoat_definitions:expect_queues([Entry || {_, Entry} <- Entries]).

is_pending({Queue, #{<<"arguments">> := #{<<"x-queue-type">> := Type}}}) ->
    stoat_broker:type(stoat_broker:lookup(Queue)) =/= Type.

create(Entry) -> stoat_broker:import(#{queues => [Entry]}).

%% Nothing is deleted until the whole batch has stayed empty for a while, and for longer after a
%% stray message. Returns whether the broker dropped unroutable messages meanwhile.
await_rest(Queues) ->
    [wait("~ts has a consumer", [label(Queue)])
     || Queue <- Queues, stoat_broker:consumers(Queue) > 0],
    stoat_clients:await_commits(Queues),
    case lists:filter(fun has_messages/1, Queues) of
        [] -> stoat_transfers:finish(Queues, none);
        _ -> put(has_strays, true), stoat_holding:move_out(Queues)
    end,
    Before = unroutable(hd(Queues)),
    timer:sleep(case get(has_strays) of true -> 3000; _ -> 500 end),
    lists:foreach(fun require_unused/1, Queues),
    growth(Before, unroutable(hd(Queues))) > 0.

has_messages(Queue) -> stoat_broker:total(Queue) > 0.

require_unused(Queue) ->
    stoat_holding:move_bindings(Queue, queue, incoming),
    #{total := Total, dead := Dead} = stoat_broker:depth(Queue),
    Total =:= Dead orelse
        wait("~ts still gets messages; stop the client that sends to it by name", [label(Queue)]).

replace_one(Queue, Entry, IsNoisy) ->
    require_unused(Queue),
    Before = unroutable(Queue),
    stoat_holding:delete_queue(Queue),
    create(Entry),
    case growth(Before, unroutable(Queue)) of
        0 -> ok;
        _ when IsNoisy ->
            stoat_command:note("the broker drops unroutable messages all the time, so one that was "
                               "sent to ~ts while it was replaced would not show", [label(Queue)]);
        Count ->
            stoat_account:unexplained("the broker dropped ~b unroutable messages while ~ts was "
                                      "replaced", [Count, label(Queue)])
    end,
    is_pending({Queue, Entry})
        andalso wait("a client declared ~ts again with its old type; stop it", [label(Queue)]).

%% The messages that the default exchange dropped, by channel. A node without detailed statistics
%% has one count for all exchanges.
unroutable({Vhost, _}) ->
    Default = rabbit_misc:r(Vhost, exchange, <<>>),
    maps:from_list(lists:append(
        [unroutable(Node, Level, Default)
         || {Node, Level} <- stoat_broker:on_all(application, get_env,
                                                 [rabbit, collect_statistics])])).

unroutable(Node, {ok, fine}, Exchange) ->
    Row = {{'$1', Exchange}, '_', '_', '_', '$2', '_'},
    [{Channel, Count}
     || [Channel, Count] <- stoat_broker:call(Node, ets, match, [channel_exchange_metrics, Row])];
unroutable(Node, _, _) ->
    [{{Node, Labels}, Count} || {Labels, #{messages_unroutable_dropped_total := Count}}
        <- maps:to_list(stoat_broker:call(Node, rabbit_global_counters, overview, []))].

growth(Before, After) ->
    lists:sum([Count - maps:get(Key, Before, 0) || {Key, Count} <- maps:to_list(After)]).
